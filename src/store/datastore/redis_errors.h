#pragma once

#include <string_view>

#include "src/base/error.h"

namespace muster::store {

// All parsing of Redis error replies is done by the functions in this file.

// Converts an error reply of Redis 3 to 8, including one from a script, into an Error. The message
// is printable, and quotes at most 200 bytes of the reply, with "***" in place of `secret`. `user`,
// if known, appears in the suggested fix. kNotFound means that the server does not have the script
// of an EVALSHA.
Error RedisError(std::string_view reply, std::string_view secret, std::string_view user = "");

// Converts an error reply to AUTH into an Error. The message never quotes the reply, apart from
// known phrases such as "LOADING", because a server may repeat the password in its reply.
Error RedisAuthError(std::string_view reply);

// Whether an error reply means that Redis Cluster is moving the hash slot of the command's keys to
// another node.
bool IsRedisMigrationError(std::string_view reply);

// Adapts the suggested fix in a RedisError() or RedisAuthError() to a Redis Sentinel.
Error AsSentinelError(const Error& error);

}  // namespace muster::store
