#pragma once

#include "src/base/error_codes.h"
#include "src/model/error_codes.h"

// The error codes for rejected service operations. src/manual/errors.md explains each one.

namespace muster::errors {

inline constexpr ErrorCode kServiceHeld{"service_held", Kind::kAlreadyExists};
inline constexpr ErrorCode kServiceInConfig{"service_in_config", Kind::kAlreadyExists};
inline constexpr ErrorCode kTooManyServices{"too_many_services", Kind::kFailedPrecondition};

}  // namespace muster::errors
