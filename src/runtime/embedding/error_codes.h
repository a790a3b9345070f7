#pragma once

#include "src/base/error_codes.h"

// The error codes that only the library uses. src/manual/errors.md explains each one.

namespace muster::errors {

inline constexpr ErrorCode kMemberStopped{"member_stopped", Kind::kCancelled};
inline constexpr ErrorCode kMemberBroken{"member_broken", Kind::kCancelled};
inline constexpr ErrorCode kOtherProtobuf{"other_protobuf", Kind::kFailedPrecondition};
inline constexpr ErrorCode kStdioClosed{"stdio_closed", Kind::kFailedPrecondition};

}  // namespace muster::errors
