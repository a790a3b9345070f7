#pragma once

#include "src/base/error_codes.h"

// The causes that only the handlers of requests know. src/manual/trouble.md explains each one.

namespace muster::errors {

inline constexpr ErrorCode kNoSuchQuery{"no_such_query", Kind::kNotFound};

}  // namespace muster::errors
