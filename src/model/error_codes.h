#pragma once

#include "src/base/error_codes.h"

// The error codes for invalid input. src/manual/errors.md explains each one.

namespace muster::errors {

inline constexpr ErrorCode kBadJson{"bad_json", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadField{"bad_field", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadService{"bad_service", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadCheck{"bad_check", Kind::kInvalidArgument};

}  // namespace muster::errors
