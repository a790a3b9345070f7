#pragma once

#include "src/base/error_codes.h"
#include "src/member/common/error_codes.h"  // IWYU pragma: export

// The causes that only the agent knows. src/manual/errors.md explains each one.

namespace muster::errors {

// Its start and its end.
inline constexpr ErrorCode kBadProgram{"bad_program", Kind::kInvalidArgument};
inline constexpr ErrorCode kRestartUnderWay{"restart_under_way", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNewProgramFails{"new_program_fails", Kind::kFailedPrecondition};

// What users ask of it.
inline constexpr ErrorCode kTooManyCursors{"too_many_cursors", Kind::kFailedPrecondition};

}  // namespace muster::errors
