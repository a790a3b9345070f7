#pragma once

#include "src/base/error.h"

// The error codes that several layers share. src/manual/errors.md explains each one.

namespace muster::errors {

using Kind = absl::StatusCode;

// Generic codes, for errors that have no more specific one.
inline constexpr ErrorCode kBadValue{"bad_value", Kind::kInvalidArgument};
inline constexpr ErrorCode kNotFound{"not_found", Kind::kNotFound};
inline constexpr ErrorCode kConflict{"conflict", Kind::kFailedPrecondition};
inline constexpr ErrorCode kForbidden{"forbidden", Kind::kPermissionDenied};
inline constexpr ErrorCode kBusy{"busy", Kind::kResourceExhausted};
inline constexpr ErrorCode kUnavailable{"unavailable", Kind::kUnavailable};
inline constexpr ErrorCode kTimedOut{"timed_out", Kind::kDeadlineExceeded};
inline constexpr ErrorCode kDamaged{"damaged", Kind::kDataLoss};
inline constexpr ErrorCode kFailed{"failed", Kind::kUnknown};

// Errors from the operating system.
inline constexpr ErrorCode kNoDescriptors{"no_descriptors", Kind::kUnavailable};
inline constexpr ErrorCode kNoMemory{"no_memory", Kind::kUnavailable};
inline constexpr ErrorCode kSystemError{"system_error", Kind::kUnavailable};
inline constexpr ErrorCode kDiskFull{"disk_full", Kind::kUnavailable};
inline constexpr ErrorCode kDiskReadOnly{"disk_read_only", Kind::kUnavailable};
inline constexpr ErrorCode kDiskError{"disk_error", Kind::kUnavailable};
inline constexpr ErrorCode kDiskHangs{"disk_hangs", Kind::kDeadlineExceeded};
inline constexpr ErrorCode kFileForbidden{"file_forbidden", Kind::kPermissionDenied};
inline constexpr ErrorCode kNoSuchFile{"no_such_file", Kind::kNotFound};
inline constexpr ErrorCode kBadPath{"bad_path", Kind::kFailedPrecondition};
inline constexpr ErrorCode kFileTooLarge{"file_too_large", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadEncoding{"bad_encoding", Kind::kInvalidArgument};
inline constexpr ErrorCode kSecretExposed{"secret_exposed", Kind::kPermissionDenied};

// Errors about network addresses.
inline constexpr ErrorCode kBadAddress{"bad_address", Kind::kInvalidArgument};
inline constexpr ErrorCode kPortInUse{"port_in_use", Kind::kAlreadyExists};
inline constexpr ErrorCode kPortForbidden{"port_forbidden", Kind::kPermissionDenied};
inline constexpr ErrorCode kAddressNotLocal{"address_not_local", Kind::kInvalidArgument};
inline constexpr ErrorCode kNoIpv6{"no_ipv6", Kind::kUnavailable};
inline constexpr ErrorCode kNameUnknown{"name_unknown", Kind::kUnavailable};
inline constexpr ErrorCode kNameServerSilent{"name_server_silent", Kind::kUnavailable};
inline constexpr ErrorCode kOtherIpVersion{"other_ip_version", Kind::kUnavailable};

// Errors while joining a cluster.
inline constexpr ErrorCode kPeerRefuses{"peer_refuses", Kind::kUnavailable};
inline constexpr ErrorCode kPeerUnreachable{"peer_unreachable", Kind::kUnavailable};
inline constexpr ErrorCode kPeerSilent{"peer_silent", Kind::kUnavailable};
inline constexpr ErrorCode kPeerHungUp{"peer_hung_up", Kind::kUnavailable};
inline constexpr ErrorCode kPeerNotMuster{"peer_not_muster", Kind::kUnavailable};
inline constexpr ErrorCode kPeerNewer{"peer_newer", Kind::kUnavailable};
inline constexpr ErrorCode kPeerBusy{"peer_busy", Kind::kUnavailable};
inline constexpr ErrorCode kPeerReplaced{"peer_replaced", Kind::kUnavailable};
inline constexpr ErrorCode kOwnAddress{"own_address", Kind::kUnavailable};
inline constexpr ErrorCode kOtherCluster{"other_cluster", Kind::kUnavailable};
inline constexpr ErrorCode kNameTaken{"name_taken", Kind::kUnavailable};
inline constexpr ErrorCode kAddressTaken{"address_taken", Kind::kUnavailable};
inline constexpr ErrorCode kIdTaken{"id_taken", Kind::kUnavailable};
inline constexpr ErrorCode kPeerNotReachable{"peer_not_reachable", Kind::kUnavailable};
inline constexpr ErrorCode kNotReachable{"not_reachable", Kind::kUnavailable};
inline constexpr ErrorCode kClusterFull{"cluster_full", Kind::kUnavailable};
inline constexpr ErrorCode kJoinCommandFailed{"join_command_failed", Kind::kUnavailable};
inline constexpr ErrorCode kJoinCommandOutput{"join_command_output", Kind::kUnavailable};

// Errors about encryption keys.
inline constexpr ErrorCode kKeyMissing{"key_missing", Kind::kUnavailable};
inline constexpr ErrorCode kKeyDiffers{"key_differs", Kind::kUnavailable};
inline constexpr ErrorCode kPeerNotSealed{"peer_not_sealed", Kind::kUnavailable};
inline constexpr ErrorCode kEncryptionOff{"encryption_off", Kind::kFailedPrecondition};
inline constexpr ErrorCode kBadKey{"bad_key", Kind::kInvalidArgument};
inline constexpr ErrorCode kNoSuchKey{"no_such_key", Kind::kNotFound};
inline constexpr ErrorCode kKeyInUse{"key_in_use", Kind::kFailedPrecondition};
inline constexpr ErrorCode kTooManyKeys{"too_many_keys", Kind::kResourceExhausted};

// Errors caused by the state of this agent or of another member.
inline constexpr ErrorCode kAgentStopping{"agent_stopping", Kind::kUnavailable};
inline constexpr ErrorCode kAgentLeaving{"agent_leaving", Kind::kFailedPrecondition};
inline constexpr ErrorCode kOnProbation{"on_probation", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNoSuchMember{"no_such_member", Kind::kNotFound};
inline constexpr ErrorCode kMemberIsUp{"member_is_up", Kind::kFailedPrecondition};
inline constexpr ErrorCode kIsThisAgent{"is_this_agent", Kind::kFailedPrecondition};
inline constexpr ErrorCode kNoIncarnation{"no_incarnation", Kind::kResourceExhausted};
inline constexpr ErrorCode kEvicted{"evicted", Kind::kPermissionDenied};
inline constexpr ErrorCode kIsolated{"isolated", Kind::kUnavailable};

// Errors about user events.
inline constexpr ErrorCode kBadEvent{"bad_event", Kind::kInvalidArgument};
inline constexpr ErrorCode kPayloadTooLarge{"payload_too_large", Kind::kOutOfRange};
inline constexpr ErrorCode kRetainedFull{"retained_full", Kind::kFailedPrecondition};
inline constexpr ErrorCode kMemberTooOld{"member_too_old", Kind::kFailedPrecondition};
inline constexpr ErrorCode kSendingTooFast{"sending_too_fast", Kind::kResourceExhausted};

// Errors that the command line and the API share.
inline constexpr ErrorCode kBadSetting{"bad_setting", Kind::kInvalidArgument};
inline constexpr ErrorCode kNeedsSudo{"needs_sudo", Kind::kPermissionDenied};
inline constexpr ErrorCode kNoSuchService{"no_such_service", Kind::kNotFound};

}  // namespace muster::errors
