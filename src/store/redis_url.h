#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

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

// Like UrlSource, but returns a parsed URL.
using RedisUrlSource = std::function<absl::StatusOr<RedisUrl>()>;

}  // namespace muster::store
