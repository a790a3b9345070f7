#pragma once

#include "src/base/error_codes.h"

// The error codes that only the commands use. src/manual/errors.md explains each one.

namespace muster::errors {

// Errors in the user's input.
inline constexpr ErrorCode kBadUsage{"bad_usage", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadConfigFile{"bad_config_file", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadTemplate{"bad_template", Kind::kInvalidArgument};
inline constexpr ErrorCode kBadScenario{"bad_scenario", Kind::kInvalidArgument};
inline constexpr ErrorCode kSimulationTooLarge{"simulation_too_large", Kind::kInvalidArgument};

// Errors in finding or using the agent.
inline constexpr ErrorCode kNoAgent{"no_agent", Kind::kUnavailable};
inline constexpr ErrorCode kSeveralAgents{"several_agents", Kind::kInvalidArgument};
inline constexpr ErrorCode kStrangeAnswer{"strange_answer", Kind::kUnknown};
inline constexpr ErrorCode kStreamClosed{"stream_closed", Kind::kUnavailable};
inline constexpr ErrorCode kEventsLost{"events_lost", Kind::kUnavailable};
inline constexpr ErrorCode kAgentEnded{"agent_ended", Kind::kUnknown};
inline constexpr ErrorCode kAgentHasProblem{"agent_has_problem", Kind::kNotFound};

// Errors in the outcome of a command.
inline constexpr ErrorCode kNotAsExpected{"not_as_expected", Kind::kNotFound};
inline constexpr ErrorCode kNoReceipts{"no_receipts", Kind::kDeadlineExceeded};
inline constexpr ErrorCode kNotAllAnswered{"not_all_answered", Kind::kUnknown};
inline constexpr ErrorCode kKeysUnfinished{"keys_unfinished", Kind::kUnknown};
inline constexpr ErrorCode kLeakedKeyWorks{"leaked_key_works", Kind::kNotFound};
inline constexpr ErrorCode kCommandFailed{"command_failed", Kind::kUnknown};
inline constexpr ErrorCode kFeedFile{"feed_file", Kind::kUnknown};
inline constexpr ErrorCode kHaproxyUnreachable{"haproxy_unreachable", Kind::kUnknown};
inline constexpr ErrorCode kHaproxyRefuses{"haproxy_refuses", Kind::kUnknown};

}  // namespace muster::errors
