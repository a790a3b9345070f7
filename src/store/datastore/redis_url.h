#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/datastore/tls_session.h"

namespace muster::store {

struct RedisHost {
  std::string name;  // a host name, or an IP without brackets
  uint16_t port = 0;

  // Parses host[:port] or [ipv6][:port]. Errors never quote `text`, which may contain a password.
  static absl::StatusOr<RedisHost> Parse(std::string_view text, uint16_t default_port);
  std::string Shown() const;

  friend bool operator==(const RedisHost&, const RedisHost&) = default;
};

struct RedisLogin {
  std::string user;      // empty if the URL has no user name
  std::string password;  // empty if the URL has no password
  // True if the URL has the ambiguous form "redis://WORD@host". redis-cli treats WORD as the
  // password, but other clients treat it as the user name. WORD is stored in `password`, and the
  // login tries it in both roles.
  bool may_be_user = false;

  friend bool operator==(const RedisLogin&, const RedisLogin&) = default;
};

// A parsed URL, with all texts percent-decoded. It contains secrets: log or return only Shown().
//
//   redis[s]://[user[:password]@]host[:port][,host[:port]...][/db][?parameters]
//   redis[s]+sentinel://[user[:password]@]host[:port][,host[:port]...]/master[/db][?parameters]
struct RedisUrl {
  static constexpr size_t kSentinelsMax = 16;  // the most sentinels or cluster nodes in a URL

  std::vector<RedisHost> hosts;  // the server, nodes of a Redis Cluster, or the sentinels
  std::string master;            // the master's name in Sentinel; empty without sentinels
  RedisLogin login;
  RedisLogin sentinel_login;
  int database = 0;
  bool has_tls = false;  // whether connections to the server and the sentinels use TLS
  TlsSettings tls;

  // Whether `text` starts with redis[s]:// or redis[s]+sentinel://.
  static bool Claims(std::string_view text);
  // Parses a Redis URL. Errors never quote the URL, which may contain a password. `resolve` makes
  // file paths absolute.
  static absl::StatusOr<RedisUrl> Parse(std::string_view text,
                                        const PathResolver& resolve = nullptr);

  // Formats the URL, including its passwords, so that Parse() can read it back.
  std::string Text() const;
  // Formats the URL for display, with "***" in place of each password.
  std::string Shown() const;

  friend bool operator==(const RedisUrl&, const RedisUrl&) = default;
};

}  // namespace muster::store
