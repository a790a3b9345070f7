#pragma once

#include "src/base/time.h"

namespace muster {

// How long a test waits for a condition that must come true. It only catches a hang, so it is
// longer than any delay that a busy machine causes.
inline constexpr Duration kTestDeadline = Duration::Seconds(120);

}  // namespace muster
