#include "src/agent/start/http_settings.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/agent/common/config.h"
#include "src/agent/common/host_facts.h"
#include "src/agent/common/start_failure.h"
#include "src/base/strings.h"
#include "src/base/user_text.h"
#include "src/runtime/loop/clock.h"

namespace muster::agent {
namespace {

constexpr size_t kTokenFileBytesMax = 64 * 1024;

absl::StatusOr<Address> ParseHttpAddress(const std::string& value) {
  const std::string what = absl::StrCat("bad value for --http: '", value, "'");
  constexpr std::string_view kLocal = "localhost:";
  const absl::StatusOr<Address> address = Address::Parse(
      value.starts_with(kLocal) ? "127.0.0.1:" + value.substr(kLocal.size()) : value, 0);
  if (!address.ok()) return Explained(what, address.status(), "write IP:PORT");
  if (address->port() != 0) return *address;
  return UsageError(what, "it has no port", "write IP:PORT, for example 127.0.0.1:7980");
}

absl::Status ParseFreeReads(const std::string& value, api::FreeReads* free_reads) {
  if (value.empty() || value == "host") {
    *free_reads = api::FreeReads::kHost;
  } else if (value == "token") {
    *free_reads = api::FreeReads::kNobody;
  } else if (value == "anyone") {
    *free_reads = api::FreeReads::kAnyone;
  } else {
    return UsageError(absl::StrCat("bad value for --http-read: '", value, "'"),
                      "there is no such group of readers",
                      "use host (this host only), token (who sends a token) or anyone");
  }
  return absl::OkStatus();
}

// Options that have no effect without another one.
absl::Status CheckCompany(const Config& config) {
  const std::pair<const char*, const std::string*> options[] = {
      {"--http-read", &config.http_read},
      {"--http-tokens", &config.http_tokens},
      {"--tls-cert", &config.tls_cert},
      {"--tls-key", &config.tls_key}};
  for (const auto& [flag, value] : options) {
    if (value->empty() || !config.http.empty()) continue;
    return UsageError(absl::StrCat(flag, " has no effect without --http"),
                      "the API listens only on its unix socket", "add --http IP:PORT");
  }
  if (config.tls_cert.empty() != config.tls_key.empty()) {
    return UsageError("--tls-cert and --tls-key need each other", "only one of them is given",
                      "give both, or none for plain HTTP");
  }
  if (config.http_read == "token" && config.http_tokens.empty()) {
    return UsageError("--http-read token needs --http-tokens", "without tokens, nobody could read",
                      "add --http-tokens FILE");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ReadFileOf(const char* flag, const std::string& path, bool is_secret) {
  const std::string what = absl::StrCat("cannot use ", flag, " ", path);
  const std::string warning = is_secret ? WarnOfOpenSecret(path) : "";
  if (!warning.empty()) return Explained(what, absl::InvalidArgumentError(warning), "");
  absl::StatusOr<std::string> text = ReadSmallFile(path, kTokenFileBytesMax);
  if (text.ok()) {
    const absl::StatusOr<std::string_view> plain = UserText(*text);
    if (!plain.ok()) return Explained(what, plain.status(), "");
    return std::string(*plain);
  }
  if (text.status().message() == std::strerror(EACCES)) {
    const std::string user = NameOfUser(geteuid());
    return UsageError(
        what, absl::StrCat(text.status().message(), " for the agent's user, ", user),
        absl::StrCat("keep it in a folder that this user may enter, and run: sudo chown ", user,
                     " ", path));
  }
  return UsageError(what, ToStd(text.status().message()), "check the path and its permissions");
}

}  // namespace

absl::StatusOr<HttpSettings> ResolveHttp(const Config& config) {
  HttpSettings settings;
  if (const absl::Status company = CheckCompany(config); !company.ok()) return company;
  if (config.http.empty()) return settings;
  const absl::StatusOr<Address> address = ParseHttpAddress(config.http);
  if (!address.ok()) return address.status();
  settings.address = *address;
  if (const absl::Status read = ParseFreeReads(config.http_read, &settings.free_reads);
      !read.ok()) {
    return read;
  }
  settings.tokens_file = FromUserFolder(config.http_tokens);
  settings.certificate_file = FromUserFolder(config.tls_cert);
  settings.key_file = FromUserFolder(config.tls_key);
  return settings;
}

absl::StatusOr<api::HttpAccess> ReadHttpAccess(const HttpSettings& settings) {
  api::HttpAccess access;
  access.free_reads = settings.free_reads;
  if (!settings.tokens_file.empty()) {
    const absl::StatusOr<std::string> text =
        ReadFileOf("--http-tokens", settings.tokens_file, true);
    if (!text.ok()) return text.status();
    absl::StatusOr<api::Tokens> tokens = api::Tokens::Parse(*text);
    if (!tokens.ok()) {
      return Explained(absl::StrCat("cannot use --http-tokens ", settings.tokens_file),
                       tokens.status(), "");
    }
    access.tokens = *std::move(tokens);
  }
  if (settings.certificate_file.empty()) return access;
  const absl::StatusOr<std::string> chain =
      ReadFileOf("--tls-cert", settings.certificate_file, false);
  if (!chain.ok()) return chain.status();
  const absl::StatusOr<std::string> key = ReadFileOf("--tls-key", settings.key_file, true);
  if (!key.ok()) return key.status();
  absl::StatusOr<std::shared_ptr<const api::Certificate>> certificate =
      api::Certificate::Parse(*chain, *key);
  if (!certificate.ok()) {
    return Explained(absl::StrCat("cannot use --tls-cert ", settings.certificate_file,
                                  " with --tls-key ", settings.key_file),
                     certificate.status(), "");
  }
  access.certificate = *std::move(certificate);
  return access;
}

std::vector<std::string> HttpAccessWarnings(const HttpSettings& settings,
                                            const api::HttpAccess& access) {
  std::vector<std::string> warnings;
  if (!settings.tokens_file.empty() && access.tokens.empty()) {
    warnings.push_back(settings.tokens_file +
                       " has no tokens, so nobody can change anything over TCP");
  }
  if (!access.tokens.empty() && access.certificate == nullptr && !settings.address.is_loopback()) {
    warnings.emplace_back(
        "tokens cross the network unencrypted: others on the way can read and use them; add "
        "--tls-cert and --tls-key");
  }
  if (access.certificate != nullptr) {
    const std::string fault =
        access.certificate->validity().Fault(runtime::UnixMicrosNow() / 1'000'000);
    if (!fault.empty()) {
      warnings.push_back(absl::StrCat(settings.certificate_file, " ", fault,
                                      "; replace it and its key, then send SIGHUP"));
    }
  }
  return warnings;
}

}  // namespace muster::agent
