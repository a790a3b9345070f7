#pragma once

#include <hiredis/hiredis.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/time.h"
#include "src/store/presence_store.h"
#include "src/store/threaded_store.h"

namespace muster::store {

// A parsed redis:// URL. It contains secrets: log or return only Shown().
struct RedisUrl {
  std::string host;  // name or IP, without brackets
  uint16_t port = 6379;
  std::string user;      // percent-decoded; empty: none
  std::string password;  // percent-decoded; empty: none
  // "redis://WORD@host". redis-cli takes the word for the password, other clients for the user. It
  // stands in `password`, and both readings are tried.
  bool may_be_user = false;
  int database = 0;

  // Parses "redis://[user[:password]@]host[:port][/db]". Errors are those of BackEnd::parse.
  // "rediss://" is an error.
  static absl::StatusOr<RedisUrl> Parse(std::string_view text);

  // The URL with "***" in place of the password.
  std::string Shown() const;
};

struct FreeRedisReply {
  void operator()(redisReply* reply) const { freeReplyObject(reply); }
};
using RedisReply = std::unique_ptr<redisReply, FreeRedisReply>;

inline std::string_view TextOf(const redisReply& reply) {
  return reply.str == nullptr ? std::string_view() : std::string_view(reply.str, reply.len);
}

// hiredis's parser with a limit on memory. Without the limit, a bad server could fill the memory:
// hiredis allocates as much as the server announces, and buffers a line that never ends.
class RedisReader {
 public:
  // The limit for one reply, including its parsed objects. No reply that we ask for is larger.
  static constexpr size_t kReplyBytesMax = 1024 * 1024;

  RedisReader();
  RedisReader(const RedisReader&) = delete;
  RedisReader& operator=(const RedisReader&) = delete;
  ~RedisReader();

  // After an error of Feed or Next, destroy the reader. The error is kFailedPrecondition: the
  // server is not Redis, or sends unexpected data.
  absl::Status Feed(std::string_view bytes);
  // Returns the next complete reply, or null if there is none yet.
  absl::StatusOr<RedisReply> Next();
  // Whether there is no data after the last reply.
  bool empty() const { return reader_->pos == reader_->len; }

 private:
  template <auto kCreate, typename... Arguments>
  static void* Create(size_t bytes, const redisReadTask* task, Arguments... arguments);

  redisReplyObjectFunctions functions_;
  const redisReplyObjectFunctions* plain_;  // the functions of hiredis
  redisReader* reader_;
  size_t taken_ = 0;  // bytes of the objects in the current reply
};

// A connection to a Redis server, with blocking calls. Run() connects and logs in if there is no
// connection. hiredis connects, sends the commands and parses the replies. StoreThread does the
// waiting, because hiredis has a time limit for each read, but none for a whole reply.
class RedisConnection {
 public:
  // An idle connection is closed after this time. An agent that refreshes twice a minute keeps its
  // connection. Other agents close theirs, because thousands of idle clients load a server, and
  // firewalls drop idle connections silently.
  static constexpr Duration kIdleMax = Duration::Seconds(90);

  // Calls `source` before each new connection.
  RedisConnection(StoreThread* thread, UrlSource source)
      : thread_(thread), source_(std::move(source)) {}

  // Returns the reply. An error reply (REDIS_REPLY_ERROR) becomes a status. If a kept connection is
  // lost, or is no longer logged in, Run() sends the command again over a new one. So commands must
  // be safe to repeat.
  absl::StatusOr<RedisReply> Run(const std::vector<std::string>& command);
  void Disconnect();
  int socket() const { return context_ == nullptr ? -1 : context_->fd; }

 private:
  struct FreeContext {
    void operator()(redisContext* context) const { redisFree(context); }
  };
  absl::Status Dial();
  absl::Status Connect(const std::string& ip, TimePoint until);
  absl::Status Greet();
  absl::StatusOr<RedisReply> Ask(const std::vector<std::string>& command);
  absl::StatusOr<RedisReply> Receive();

  StoreThread* thread_;
  UrlSource source_;
  RedisUrl url_;                                        // of the last connection
  std::unique_ptr<redisContext, FreeContext> context_;  // null: not connected
  std::unique_ptr<RedisReader> reader_;
};

// Converts an error reply of Redis 3 to 7, also from within a script, to a code of
// presence_store.h. The text is printable, and quotes at most 200 bytes of the reply, with "***" in
// place of `secret`. kNotFound means that the server does not have the script of an EVALSHA.
absl::Status RedisError(std::string_view reply, std::string_view secret);

// The same for an error reply to AUTH. It quotes only words that Redis uses in errors, because a
// server may repeat the password in its reply.
absl::Status RedisAuthError(std::string_view reply);

}  // namespace muster::store
