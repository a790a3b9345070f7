#pragma once

#include "src/base/error_codes.h"
#include "src/member/common/error_codes.h"  // IWYU pragma: export

// The error codes that only the agent uses. src/manual/errors.md explains each one.

namespace muster::errors {

// Errors during startup and shutdown.
inline constexpr ErrorCode kBadProgram{"bad_program", Kind::kInvalidArgument};
inline constexpr ErrorCode kRestartUnderWay{"restart_under_way", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNewProgramFails{"new_program_fails", Kind::kFailedPrecondition};

// Errors in operations that users request.
inline constexpr ErrorCode kTooManyCursors{"too_many_cursors", Kind::kFailedPrecondition};

}  // namespace muster::errors
