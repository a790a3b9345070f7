#include "src/store/datastore/redis_errors.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/strings.h"
#include "src/store/datastore/error_codes.h"
#include "src/store/datastore/url_text.h"

namespace muster::store {
namespace {

constexpr size_t kTextBytesMax = 200;

struct RedisErrorRule {
  std::string_view sign;
  ErrorCode cause;
  const char* remedy = "";
  std::optional<absl::StatusCode> kind = {};  // if unset, the kind of `cause` is used
};

constexpr char kAddLogin[] =
    "add the login to the URL: redis://USER:PASSWORD@HOST, or redis://:PASSWORD@HOST";
constexpr char kUseMaster[] =
    "this is a replica: unless a failover is in progress, use its master in the URL; find the "
    "master with: redis-cli INFO replication";
constexpr char kRedisWillRecover[] = "wait, because the agent retries automatically";
constexpr char kBadRedirect[] =
    "this is a Redis Cluster whose redirects do not lead to the keys: check that its nodes agree, "
    "and that each announces an address or a host name: redis-cli --cluster check HOST:PORT";
constexpr char kSlotMigrates[] =
    "wait for the slot migration to finish; if it was interrupted, complete it: redis-cli "
    "--cluster fix HOST:PORT";

// Errors that are identified by their first word.
constexpr RedisErrorRule kWords[] = {
    {"NOAUTH", errors::kDatastoreLogin, kAddLogin},
    {"WRONGPASS", errors::kDatastoreLogin, "correct the user and the password in the URL"},
    {"NOPERM", errors::kDatastoreForbidden},
    {"DENIED", errors::kRedisProtectedMode},
    {"OOM", errors::kDatastoreFull,
     "remove data from Redis, or raise its limit: redis-cli CONFIG SET maxmemory SIZE"},
    {"READONLY", errors::kDatastoreReadOnly, kUseMaster},
    {"MISCONF", errors::kDatastoreReadOnly,
     "Redis cannot save to its disk, and its log has the cause: free space there, or give it write "
     "access to its directory"},
    {"NOREPLICAS", errors::kDatastoreReadOnly,
     "start the server's replicas, or lower min-replicas-to-write in redis.conf"},
    {"MOVED", errors::kWrongServer, kBadRedirect},
    {"ASK", errors::kWrongServer, kBadRedirect},
    {"NOSCRIPT", errors::kDatastoreError, "", absl::StatusCode::kNotFound},
    {"LOADING", errors::kDatastoreNotReady, kRedisWillRecover},
    {"BUSY", errors::kDatastoreNotReady,
     "wait for the other client's script to finish, or stop it: redis-cli SCRIPT KILL"},
    {"MASTERDOWN", errors::kDatastoreNotReady, kUseMaster},
    {"TRYAGAIN", errors::kDatastoreNotReady, kSlotMigrates},
    {"CLUSTERDOWN", errors::kDatastoreNotReady,
     "start the failed nodes of the Redis Cluster; find them with: redis-cli CLUSTER NODES"},
};

// Errors that begin with ERR, and are identified by a substring.
constexpr RedisErrorRule kTexts[] = {
    {"invalid password", errors::kDatastoreLogin, "correct the password in the URL"},
    {"operation not permitted", errors::kDatastoreLogin, kAddLogin},
    {"ACL failure in script", errors::kDatastoreForbidden},
    {"user executing the script can't", errors::kDatastoreForbidden},
    // Redis returns this if a script deletes a key in a migrating slot, and then accesses it again.
    {"attempted to access a non local key", errors::kDatastoreNotReady, kSlotMigrates},
    // The suggested fix avoids CONFIG SET, because that command needs a free connection, too.
    {"max number of clients", errors::kTooManyClients,
     "stop other clients of the server, or raise maxclients in its config file and restart it",
     absl::StatusCode::kUnavailable},
    {"DB index is out of range", errors::kNoSuchDatabase,
     "use the database /0 in the URL, or raise databases in redis.conf"},
    {"SELECT is not allowed in cluster mode", errors::kNoSuchDatabase,
     "use the database /0 in the URL"},
    {"ERR unknown command", errors::kWrongServer,
     "a sentinel needs redis+sentinel://HOST/MASTER; a server must offer Lua scripts (EVAL)"},
};

// Null if the error is not known.
const RedisErrorRule* FindRedisErrorRule(std::string_view reply) {
  const std::string_view first = reply.substr(0, reply.find(' '));
  for (const RedisErrorRule& word : kWords) {
    if (first == word.sign) return &word;
  }
  for (const RedisErrorRule& text : kTexts) {
    if (reply.contains(text.sign)) return &text;
  }
  // Redis 6 quotes an error within a script: "ERR Error running script (...): -OOM ...".
  for (const RedisErrorRule& word : kWords) {
    if (reply.contains(absl::StrCat("-", ToAbsl(word.sign), " "))) {
      return &word;
    }
  }
  return nullptr;
}

std::string Printable(std::string_view reply, std::string_view secret) {
  std::string text(reply);
  // Replace the secret before the text is cut. Otherwise a part of it could remain.
  if (!secret.empty()) text = absl::StrReplaceAll(text, {{ToAbsl(secret), "***"}});
  if (text.size() > kTextBytesMax) text = text.substr(0, kTextBytesMax) + "...";
  for (char& c : text) {
    if (!absl::ascii_isprint(static_cast<unsigned char>(c))) c = '?';
  }
  return text;
}

// The suggested command only adds permissions, because other applications may share the user. It
// adds the key pattern only if that is missing: Redis rejects a pattern for a user with all keys.
std::string RightsRemedy(std::string_view reply, std::string_view user) {
  const bool is_plain = !user.empty() && std::ranges::all_of(user, IsHostByte);
  return absl::StrCat(
      "grant the user the missing permissions: redis-cli ACL SETUSER ",
      is_plain ? ToAbsl(user) : "USER",
      absl::StrContains(ToAbsl(reply), " access ")
          ? " '~muster:presence:*'"
          : " +select +eval +evalsha +scan +time +type +hset +hget +hmget +hstrlen +pexpire +pttl "
            "+del +zadd +zrem +zremrangebyscore +zrevrangebyscore +zcount +zscore +asking");
}

Error ErrorFromRule(const RedisErrorRule& meaning, const std::string& fact) {
  if (meaning.cause.name == errors::kRedisProtectedMode.name) {
    // The server's own text is long, and first advises to turn the protection off.
    return {meaning.cause,
            "the server is in protected mode: it rejects other hosts while its user 'default' has "
            "no password",
            "on the server, run: redis-cli CONFIG SET requirepass PASSWORD; set requirepass in "
            "redis.conf too; all clients without a user of their own then need this password"};
  }
  return Error(meaning.cause, fact, meaning.remedy)
      .WithKind(meaning.kind.value_or(meaning.cause.kind));
}

const char* LoginRemedy(absl::string_view reply) {
  if (absl::StrContains(reply, "without any password configured") ||
      absl::StrContains(reply, "no password is set")) {
    return "the server's user 'default' has no password: remove the password from the URL, or add "
           "the user that it belongs to";
  }
  if (absl::StrContains(reply, "wrong number of arguments")) {
    return "Redis 5 has no users: write redis://:PASSWORD@HOST";
  }
  return "correct the datastore URL, with special characters as %XX; or create or enable the user "
         "on the server";
}

}  // namespace

Error RedisError(std::string_view reply, std::string_view secret, std::string_view user) {
  const RedisErrorRule* const meaning = FindRedisErrorRule(reply);
  const std::string fact = "the server responded: " + Printable(reply, secret);
  if (meaning == nullptr) return {errors::kDatastoreError, fact};
  const Error error = ErrorFromRule(*meaning, fact);
  return error.Is(errors::kDatastoreForbidden) ? error.WithRemedy(RightsRemedy(reply, user))
                                               : error;
}

Error RedisAuthError(std::string_view reply) {
  if (const RedisErrorRule* const meaning = FindRedisErrorRule(reply)) {
    const Error error = ErrorFromRule(
        *meaning, absl::StrCat("the server does not accept logins now: ", ToAbsl(meaning->sign)));
    // If the server is loading, has too many clients or is in protected mode, report that instead,
    // because the credentials may be correct.
    if (error.kind == absl::StatusCode::kUnavailable ||
        error.kind == absl::StatusCode::kPermissionDenied)
      return error;
  }
  return {errors::kDatastoreLogin, "the server rejected the user or the password",
          LoginRemedy(ToAbsl(reply))};
}

bool IsRedisMigrationError(std::string_view reply) {
  const RedisErrorRule* const meaning = FindRedisErrorRule(reply);
  return meaning != nullptr && std::string_view(meaning->remedy) == kSlotMigrates;
}

Error AsSentinelError(const Error& error) {
  if (error.Is(errors::kRedisProtectedMode)) {
    return error.WithRemedy(
        "set requirepass in sentinel.conf, restart the sentinel, and add sentinel_password=... to "
        "the URL");
  }
  if (error.Is(errors::kDatastoreForbidden)) {
    return error.WithRemedy(
        "grant the sentinel's user the permission +sentinel|get-master-addr-by-name");
  }
  if (error.Is(errors::kWrongServer)) {
    return error.WithRemedy("specify the port of a sentinel; for a Redis server, use redis://HOST");
  }
  return error;
}

}  // namespace muster::store
