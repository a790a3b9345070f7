#pragma once

#include "src/base/error_codes.h"
#include "src/model/error_codes.h"  // IWYU pragma: export

// The error codes of the API and its client. src/manual/errors.md explains each one.

namespace muster::errors {

// Errors for a request that is invalid or exceeds a limit.
inline constexpr ErrorCode kBadHttp{"bad_http", Kind::kInvalidArgument};
inline constexpr ErrorCode kAmbiguousService{"ambiguous_service", Kind::kFailedPrecondition};
inline constexpr ErrorCode kBadParameter{"bad_parameter", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadPattern{"bad_pattern", Kind::kInvalidArgument};
inline constexpr ErrorCode kRequestTooLarge{"request_too_large", Kind::kOutOfRange};
inline constexpr ErrorCode kUnknownPath{"unknown_path", Kind::kNotFound};
inline constexpr ErrorCode kWrongMethod{"wrong_method", Kind::kUnimplemented};
inline constexpr ErrorCode kTooManyRequests{"too_many_requests", Kind::kResourceExhausted};
inline constexpr ErrorCode kTooMuchWork{"too_much_work", Kind::kUnavailable};

// Errors for a caller that is not authenticated or not authorized.
inline constexpr ErrorCode kBadToken{"bad_token", Kind::kPermissionDenied};
inline constexpr ErrorCode kNeedsRight{"needs_right", Kind::kPermissionDenied};
inline constexpr ErrorCode kForeignOrigin{"foreign_origin", Kind::kPermissionDenied};
inline constexpr ErrorCode kBadHostHeader{"bad_host_header", Kind::kPermissionDenied};

// Errors about the resource that the request refers to.
inline constexpr ErrorCode kAmbiguousMember{"ambiguous_member", Kind::kFailedPrecondition};
inline constexpr ErrorCode kMemberNotBack{"member_not_back", Kind::kNotFound};
inline constexpr ErrorCode kNoSuchEvent{"no_such_event", Kind::kNotFound};
inline constexpr ErrorCode kNoSuchQuery{"no_such_query", Kind::kNotFound};
inline constexpr ErrorCode kNoSuchCursor{"no_such_cursor", Kind::kNotFound};
inline constexpr ErrorCode kCursorInUse{"cursor_in_use", Kind::kFailedPrecondition};
inline constexpr ErrorCode kListInDoubt{"list_in_doubt", Kind::kUnavailable};

// Errors in setting up the API server's tokens, TLS or socket.
inline constexpr ErrorCode kBadTokenFile{"bad_token_file", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadCertificate{"bad_certificate", Kind::kInvalidArgument};
inline constexpr ErrorCode kTlsLibraryMissing{"tls_library_missing", Kind::kFailedPrecondition};
inline constexpr ErrorCode kSocketInUse{"socket_in_use", Kind::kAlreadyExists};

// Errors that the API client detects.
inline constexpr ErrorCode kAgentUnreachable{"agent_unreachable", Kind::kUnavailable};
inline constexpr ErrorCode kAgentHungUp{"agent_hung_up", Kind::kUnavailable};
inline constexpr ErrorCode kNotAnAgent{"not_an_agent", Kind::kUnavailable};
inline constexpr ErrorCode kAgentTls{"agent_tls", Kind::kUnavailable};
inline constexpr ErrorCode kAgentCertificate{"agent_certificate", Kind::kUnauthenticated};
inline constexpr ErrorCode kSocketForbidden{"socket_forbidden", Kind::kPermissionDenied};
inline constexpr ErrorCode kAgentSilent{"agent_silent", Kind::kDeadlineExceeded};
inline constexpr ErrorCode kInterrupted{"interrupted", Kind::kCancelled};

}  // namespace muster::errors
