#pragma once

#include "src/base/error_codes.h"

// The error codes of the member layer. src/manual/errors.md explains each one.

namespace muster::errors {

inline constexpr ErrorCode kNoAddress{"no_address", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNoSuchTag{"no_such_tag", Kind::kNotFound};
inline constexpr ErrorCode kMembersMissing{"members_missing", Kind::kFailedPrecondition};
inline constexpr ErrorCode kKeyNotEverywhere{"key_not_everywhere", Kind::kFailedPrecondition};
inline constexpr ErrorCode kKeyFileChanged{"key_file_changed", Kind::kAborted};
inline constexpr ErrorCode kWouldLoseMembers{"would_lose_members", Kind::kFailedPrecondition};

}  // namespace muster::errors
