#pragma once

#include "src/base/error_codes.h"

// The error codes of datastores. src/manual/errors.md explains each one.

namespace muster::errors {

inline constexpr ErrorCode kBadDatastoreUrl{"bad_datastore_url", Kind::kInvalidArgument};
inline constexpr ErrorCode kNoDatastore{"no_datastore", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNoSuchRow{"no_such_row", Kind::kNotFound};
inline constexpr ErrorCode kLibraryMissing{"library_missing", Kind::kFailedPrecondition};

// Errors while connecting to a server.
inline constexpr ErrorCode kDatastoreRefuses{"datastore_refuses", Kind::kUnavailable};
inline constexpr ErrorCode kDatastoreUnreachable{"datastore_unreachable", Kind::kUnavailable};
inline constexpr ErrorCode kDatastoreSilent{"datastore_silent", Kind::kDeadlineExceeded};
inline constexpr ErrorCode kDatastoreHungUp{"datastore_hung_up", Kind::kUnavailable};
inline constexpr ErrorCode kWrongServer{"wrong_server", Kind::kFailedPrecondition};
inline constexpr ErrorCode kDatastoreTls{"datastore_tls", Kind::kUnavailable};
inline constexpr ErrorCode kServerCertificate{"server_certificate", Kind::kFailedPrecondition};
inline constexpr ErrorCode kClientCertificate{"client_certificate", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNoRedisMaster{"no_redis_master", Kind::kFailedPrecondition};

// Errors that a server returns.
inline constexpr ErrorCode kDatastoreLogin{"datastore_login", Kind::kUnauthenticated};
inline constexpr ErrorCode kRedisProtectedMode{"redis_protected_mode", Kind::kPermissionDenied};
inline constexpr ErrorCode kPgHbaRejects{"pg_hba_rejects", Kind::kUnauthenticated};
inline constexpr ErrorCode kDatastoreForbidden{"datastore_forbidden", Kind::kPermissionDenied};
inline constexpr ErrorCode kNoSuchDatabase{"no_such_database", Kind::kFailedPrecondition};
inline constexpr ErrorCode kDatastoreReadOnly{"datastore_read_only", Kind::kFailedPrecondition};
inline constexpr ErrorCode kDatastoreFull{"datastore_full", Kind::kResourceExhausted};
inline constexpr ErrorCode kTooManyClients{"too_many_clients", Kind::kResourceExhausted};
inline constexpr ErrorCode kDatastoreNotReady{"datastore_not_ready", Kind::kUnavailable};
inline constexpr ErrorCode kDatastoreError{"datastore_error", Kind::kFailedPrecondition};

}  // namespace muster::errors
