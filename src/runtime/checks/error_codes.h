#pragma once

#include "src/base/error_codes.h"

// The error codes of health checks. src/manual/errors.md explains each one.

namespace muster::errors {

inline constexpr ErrorCode kNoListener{"no_listener", Kind::kUnavailable};
inline constexpr ErrorCode kListensElsewhere{"listens_elsewhere", Kind::kUnavailable};
inline constexpr ErrorCode kCheckFailed{"check_failed", Kind::kUnavailable};

}  // namespace muster::errors
