#pragma once

#include "src/base/error_codes.h"

// The error codes for the agent's own files. src/manual/errors.md explains each one.

namespace muster::errors {

inline constexpr ErrorCode kDataFolderInUse{"data_folder_in_use", Kind::kAlreadyExists};
inline constexpr ErrorCode kPathNotTrusted{"path_not_trusted", Kind::kPermissionDenied};
inline constexpr ErrorCode kIdentityDamaged{"identity_damaged", Kind::kDataLoss};
inline constexpr ErrorCode kUnknownFormat{"unknown_format", Kind::kFailedPrecondition};
inline constexpr ErrorCode kForeignData{"foreign_data", Kind::kFailedPrecondition};
inline constexpr ErrorCode kFileLocked{"file_locked", Kind::kUnavailable};
inline constexpr ErrorCode kFileMoved{"file_moved", Kind::kDataLoss};
inline constexpr ErrorCode kSqliteError{"sqlite_error", Kind::kUnavailable};

}  // namespace muster::errors
