#pragma once

#include <string_view>

#include "src/base/error.h"

namespace muster::runtime {

// Whether this process runs in a restricted unit of systemd, such as tools/debian/muster.service.
bool IsInSandbox();

// The limit of that unit to which the command or the output of a failed program points, with the
// line that lifts it. No error: there is none. The error quotes nothing of `text`.
Error FindSandboxLimit(std::string_view text);

}  // namespace muster::runtime
