#include "src/store/datastore/redis_url.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/store/datastore/url_text.h"

namespace muster::store {
namespace {

constexpr size_t kHostBytesMax = 255;
constexpr uint16_t kRedisPort = 6379;
constexpr uint16_t kSentinelPort = 26379;
constexpr std::string_view kRedisForm = "write redis[s]://[user[:password]@]host[:port][/db]";
constexpr std::string_view kSentinelForm =
    "write redis[s]+sentinel://[user[:password]@]host[:port],host[:port]/master[/db]";

// Returns `text` up to the first `separator`, and leaves the rest after it in `text`.
std::string_view TakeUntil(char separator, std::string_view* text) {
  const std::string_view part = text->substr(0, text->find(separator));
  text->remove_prefix(std::min(part.size() + 1, text->size()));
  return part;
}

absl::Status DecodeInto(std::string_view text, std::string* decoded) {
  std::optional<std::string> result = PercentDecode(text);
  if (!result) {
    return InvalidUrl("the datastore URL has a '%' without two hex digits after it, or has %00",
                      kHowToEscape);
  }
  *decoded = *std::move(result);
  return absl::OkStatus();
}

// `text` is user[:password], without the '@'.
absl::Status ParseUserInfo(std::string_view text, RedisLogin* login) {
  if (text.find_first_of("/?#@") != std::string_view::npos) {
    return InvalidUrl("the datastore URL has a '/', '?', '#' or '@' before the last '@'",
                      kHowToEscape);
  }
  login->may_be_user = !text.empty() && !text.contains(':');
  if (!login->may_be_user) MUSTER_RETURN_IF_ERROR(DecodeInto(TakeUntil(':', &text), &login->user));
  return DecodeInto(text, &login->password);
}

// `text` is hosts[/master][/db].
absl::Status ParseRedisPlace(std::string_view text, bool has_sentinels, RedisUrl* url) {
  std::string_view hosts = TakeUntil('/', &text);
  const auto count = static_cast<size_t>(std::count(hosts.begin(), hosts.end(), ',')) + 1;
  if (count > RedisUrl::kSentinelsMax) {
    return InvalidUrl(has_sentinels ? absl::StrCat("the datastore URL has ", count, " sentinels")
                                    : absl::StrCat("the datastore URL has ", count, " nodes"),
                      absl::StrCat("list at most ", RedisUrl::kSentinelsMax));
  }
  for (size_t i = 0; i < count; ++i) {
    MUSTER_ASSIGN_OR_RETURN(
        RedisHost host,
        RedisHost::Parse(TakeUntil(',', &hosts), has_sentinels ? kSentinelPort : kRedisPort));
    url->hosts.push_back(std::move(host));
  }
  if (has_sentinels) {
    MUSTER_RETURN_IF_ERROR(DecodeInto(TakeUntil('/', &text), &url->master));
    if (url->master.empty())
      return InvalidUrl("the datastore URL has no master name", kSentinelForm);
  }
  const std::optional<int> database = text.empty() ? 0 : ParseNumber(text, 0, 1'000'000);
  if (!database && count > 1 && !has_sentinels) {
    return InvalidUrl("the datastore URL has a master name, but its scheme is not for sentinels",
                      kSentinelForm);
  }
  if (!database) {
    return InvalidUrl("the datastore URL has a database that is not a number",
                      "end with /0, or leave it out");
  }
  url->database = *database;
  return absl::OkStatus();
}

// The name of each parameter, and its field in `url`.
template <typename Url>
auto RedisParameters(Url* url) {
  return std::array{std::pair{"sslmode", &url->tls.mode},
                    std::pair{"sslrootcert", &url->tls.authorities},
                    std::pair{"sslcert", &url->tls.certificate},
                    std::pair{"sslkey", &url->tls.key},
                    std::pair{"sslpassword", &url->tls.key_password},
                    std::pair{"sentinel_username", &url->sentinel_login.user},
                    std::pair{"sentinel_password", &url->sentinel_login.password}};
}

absl::Status ParseRedisParameters(std::string_view text, RedisUrl* url) {
  const auto known = RedisParameters(url);
  const std::string_view query = text;
  for (size_t index = 0; !text.empty(); ++index) {
    std::string_view value = TakeUntil('&', &text);
    const std::string_view name = TakeUntil('=', &value);
    const auto* const found = std::find_if(known.begin(), known.end(),
                                           [name](const auto& each) { return name == each.first; });
    if (found == known.end()) {
      std::string names;
      for (const auto& each : known) absl::StrAppend(&names, names.empty() ? "" : ", ", each.first);
      return InvalidUrl(
          "the datastore URL has an unknown parameter " + ShownParameter(query, index),
          absl::StrCat("use ", names, "; in a value, write %26 for '&'"));
    }
    if (value.empty() || !found->second->empty()) {
      return InvalidUrl(
          absl::StrCat("the datastore URL has ", found->first, " twice or without a value"),
          absl::StrCat("write ", found->first, "=VALUE once"));
    }
    MUSTER_RETURN_IF_ERROR(DecodeInto(value, found->second));
  }
  return absl::OkStatus();
}

// Rejects parameters that would have no effect, because the user may be relying on them.
absl::Status CheckRedisParameters(const RedisUrl& url) {
  const TlsSettings& tls = url.tls;
  if (url.master.empty() && url.sentinel_login != RedisLogin()) {
    return InvalidUrl("the datastore URL has a login for sentinels, but no sentinels",
                      kSentinelForm);
  }
  if (!url.has_tls && tls != TlsSettings()) {
    return InvalidUrl("the datastore URL has TLS parameters, but its scheme does not use TLS",
                      "change redis to rediss, or remove the parameters");
  }
  if (!tls.checks_name() && tls.mode != "verify-ca" && tls.mode != "require") {
    return InvalidUrl(
        "the datastore URL has an sslmode that is not verify-full, verify-ca or require",
        "leave it out for verify-full; without TLS, change rediss to redis");
  }
  if (tls.mode == "verify-ca" && !tls.has_own_authorities()) {
    return InvalidUrl(
        "the datastore URL has sslmode=verify-ca, which would accept the certificate of any web "
        "site",
        "also specify your own CA certificate: sslrootcert=FILE");
  }
  if (tls.mode == "require" && tls.authorities == "system") {
    return InvalidUrl(
        "the datastore URL has sslrootcert=system, but sslmode=require does not verify "
        "certificates",
        "remove one of them");
  }
  if (tls.certificate.empty() && !(tls.key.empty() && tls.key_password.empty())) {
    return InvalidUrl("the datastore URL has sslkey or sslpassword, but no client certificate",
                      "add sslcert=FILE");
  }
  return absl::OkStatus();
}

std::string WriteRedisUrl(const RedisUrl& url, bool hides) {
  const auto secret = [hides](const std::string& text) {
    return hides && !text.empty() ? std::string(kHiddenSecret) : PercentEncode(text);
  };
  std::string text =
      absl::StrCat(url.has_tls ? "rediss" : "redis", url.master.empty() ? "" : "+sentinel", "://");
  if (!url.login.user.empty() || !url.login.password.empty()) {
    absl::StrAppend(&text, PercentEncode(url.login.user), url.login.may_be_user ? "" : ":",
                    secret(url.login.password), "@");
  }
  for (const RedisHost& host : url.hosts) {
    absl::StrAppend(&text, host.Shown(), &host == &url.hosts.back() ? "/" : ",");
  }
  absl::StrAppend(&text, PercentEncode(url.master), url.master.empty() ? "" : "/", url.database);
  const char* separator = "?";
  for (const auto& [name, value] : RedisParameters(&url)) {
    if (value->empty()) continue;
    absl::StrAppend(&text, std::exchange(separator, "&"), name, "=",
                    std::string_view(name).ends_with("password")
                        ? secret(*value)
                        : absl::StrReplaceAll(PercentEncode(*value), {{"%2F", "/"}}));
  }
  return text;
}

}  // namespace

absl::StatusOr<RedisHost> RedisHost::Parse(std::string_view text, uint16_t default_port) {
  const std::string_view form = default_port == kSentinelPort ? kSentinelForm : kRedisForm;
  std::string_view host, port;
  MUSTER_RETURN_IF_ERROR(SplitHostPort(text, form, &host, &port));
  const bool is_ipv6 = host.contains(':');
  const auto is_allowed = [is_ipv6](char c) {
    return IsHostByte(c) || (is_ipv6 && (c == ':' || c == '%'));
  };
  if (host.empty() || host.size() > kHostBytesMax ||
      !std::all_of(host.begin(), host.end(), is_allowed)) {
    return InvalidUrl("the datastore URL has no host name or address", form);
  }
  return RedisHost{std::string(host),
                   static_cast<uint16_t>(ParseNumber(port, 1, 65535).value_or(default_port))};
}

std::string RedisHost::Shown() const {
  const bool is_ipv6 = name.contains(':');
  return absl::StrCat(is_ipv6 ? "[" : "", name, is_ipv6 ? "]" : "", ":", port);
}

bool RedisUrl::Claims(std::string_view text) {
  return text.starts_with("redis://") || text.starts_with("rediss://") ||
         text.starts_with("redis+sentinel://") || text.starts_with("rediss+sentinel://");
}

absl::StatusOr<RedisUrl> RedisUrl::Parse(std::string_view text, const PathResolver& resolve) {
  if (!Claims(text)) return InvalidUrl("the datastore URL is not for Redis", kRedisForm);
  const std::string_view scheme = TakeUntil(':', &text);
  text.remove_prefix(2);
  RedisUrl url;
  url.has_tls = scheme.starts_with("rediss");
  if (const size_t at = text.rfind('@'); at != std::string_view::npos) {
    MUSTER_RETURN_IF_ERROR(ParseUserInfo(text.substr(0, at), &url.login));
    text.remove_prefix(at + 1);
  }
  if (text.contains('#')) return InvalidUrl("the datastore URL has a '#'", kHowToEscape);
  MUSTER_RETURN_IF_ERROR(
      ParseRedisPlace(TakeUntil('?', &text), scheme.ends_with("+sentinel"), &url));
  MUSTER_RETURN_IF_ERROR(ParseRedisParameters(text, &url));
  MUSTER_RETURN_IF_ERROR(CheckRedisParameters(url));
  if (resolve == nullptr) return url;
  if (url.tls.has_own_authorities()) url.tls.authorities = resolve(url.tls.authorities);
  for (std::string* path : {&url.tls.certificate, &url.tls.key}) {
    if (!path->empty()) *path = resolve(*path);
  }
  return url;
}

std::string RedisUrl::Text() const { return WriteRedisUrl(*this, false); }

std::string RedisUrl::Shown() const { return WriteRedisUrl(*this, true); }

}  // namespace muster::store
