#pragma once

#include "src/base/error_codes.h"

// The causes that only the agent knows. src/manual/trouble.md explains each one.

namespace muster::errors {

// Its start and its end.
inline constexpr ErrorCode kBadProgram{"bad_program", Kind::kInvalidArgument};
inline constexpr ErrorCode kNoAddress{"no_address", Kind::kFailedPrecondition};
inline constexpr ErrorCode kRestartUnderWay{"restart_under_way", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNewProgramFails{"new_program_fails", Kind::kFailedPrecondition};

// What users ask of it.
inline constexpr ErrorCode kTooManyCursors{"too_many_cursors", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNoSuchTag{"no_such_tag", Kind::kNotFound};
inline constexpr ErrorCode kMembersMissing{"members_missing", Kind::kFailedPrecondition};
inline constexpr ErrorCode kKeyNotEverywhere{"key_not_everywhere", Kind::kFailedPrecondition};
inline constexpr ErrorCode kKeyFileChanged{"key_file_changed", Kind::kAborted};
inline constexpr ErrorCode kWouldLoseMembers{"would_lose_members", Kind::kFailedPrecondition};

}  // namespace muster::errors
