#include "src/agent/start/preparation.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/agent/common/config.h"
#include "src/agent/common/error_codes.h"
#include "src/agent/start/config_warnings.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/user_text.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/checks/check_target.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/programs/program_check.h"
#include "src/store/datastore/presence_factory.h"

namespace muster::agent {
namespace {

constexpr size_t kConfigFileBytesMax = size_t{1} << 20;
constexpr size_t kUrlFileBytesMax = 4096;
constexpr size_t kTokenFileBytesMax = 64 * 1024;

// Adds to the first line where the value was set, unless it was a flag: "bad value for --tolerance:
// '5' (file /etc/muster/muster.toml, line 3)".
absl::Status Located(const absl::Status& problem, const Config& config) {
  Error error = Error::Of(problem);
  const auto origin = config.origins.find(error.setting);
  if (origin == config.origins.end() || origin->second == "flag") return problem;
  absl::StrAppend(&error.what, " (", origin->second, ")");
  return error;
}

bool HoldsText(const std::string& path, const std::string& text) {
  return absl::StrContains(member::ReadSmallFile(path, kConfigFileBytesMax).value_or(""), text);
}

// The group of the socket may list hosts. That must not give it a secret.
std::string WarnOfReaders(const std::string& path, const Settings& settings) {
  std::string warning = member::WarnOfOpenSecret(path).Line();
  struct stat info {};
  if (!warning.empty() || stat(path.c_str(), &info) != 0) return warning;
  if (info.st_gid != settings.group_id || (info.st_mode & S_IRGRP) == 0) return "";
  return absl::StrCat("the group ", settings.socket_group, " can read the secret in ", path,
                      "; make the agent's user the owner of the file, then run: chmod 600 ", path);
}

// The datastore's URL can hold a password. Then a warning if others can read the file with it.
std::string WarnOfOpenUrl(const Config& config, const Settings& settings) {
  if (!settings.datastore_file.empty()) return WarnOfReaders(settings.datastore_file, settings);
  const std::string file = member::FromUserFolder(config.config_file);
  const bool is_there =
      settings.datastore.has_secret() && !file.empty() && HoldsText(file, config.datastore);
  return is_there ? WarnOfReaders(file, settings) : "";
}

// Any fault of a file that a setting names is a mistake in the settings.
Error FileMistake(const absl::Status& cause, std::string what, const char* flag,
                  const std::string& path) {
  Error error = Error::Of(cause);
  if (error.Is(errors::kFileForbidden)) {
    const std::string user = member::NameOfUser(geteuid());
    absl::StrAppend(&error.fact, " for the agent's user, ", user);
    error.remedy =
        absl::StrCat("keep it in a directory that this user can access, and run: sudo chown ", user,
                     " ", ShellWord(path));
  }
  return error.During(std::move(what)).WithKind(errors::Kind::kInvalidArgument).WithSetting(flag);
}

absl::StatusOr<std::string> ReadFileOf(const char* flag, const std::string& path, bool is_secret) {
  const auto mistake = [&](const absl::Status& cause) {
    return FileMistake(cause, absl::StrCat("cannot use ", flag, " ", path), flag, path);
  };
  if (const Error open = member::WarnOfOpenSecret(path); is_secret && !open.ok())
    return mistake(open);
  const absl::StatusOr<std::string> text = member::ReadSmallFile(path, kTokenFileBytesMax);
  if (!text.ok()) return mistake(text.status());
  const absl::StatusOr<std::string_view> plain = UserText(*text);
  if (!plain.ok()) return mistake(plain.status());
  return std::string(*plain);
}

}  // namespace

std::vector<absl::Status> FindBrokenPrograms(const Config& config) {
  std::vector<absl::Status> broken;
  const auto check = [&broken](const char* table, const std::string& place,
                               const std::string& path) {
    if (!path.starts_with('/')) return;
    if (const std::optional<Error> fault = runtime::FindProgramFault(path)) {
      broken.push_back(Error(errors::kBadProgram,
                             absl::StrCat("the program of [[", table, "]] ", place, " cannot run"),
                             fault->fact, fault->remedy));
    }
  };
  for (size_t i = 0; i < config.handlers.size(); ++i) {
    if (!config.handlers[i].run.empty())
      check("handler", config.handlers[i].place.Short(i), config.handlers[i].run[0]);
  }
  constexpr std::string_view kExec = "exec:";
  for (size_t i = 0; i < config.services.size(); ++i) {
    for (const std::string& text : runtime::SplitChecks(config.services[i].check)) {
      if (!text.starts_with(kExec)) continue;
      const std::string word =
          text.substr(0, text.find_first_of(" \t\n;|&<>")).substr(kExec.size());
      // What the shell makes of other words, only the shell knows.
      if (word.find_first_of("$`*?[~\\'\"") == word.npos)
        check("service", config.services[i].place.Short(i), word);
    }
  }
  return broken;
}

Preparation Prepare(const Config& config, const member::HostFacts& host) {
  Preparation prepared{
      CheckSettings(config, host), {}, {}, FindBrokenPrograms(config), config.warnings};
  const Settings& settings = prepared.settings;
  prepared.Note(FindDatastore(settings).status());
  prepared.Take(member::ReadKeys(settings.keys), &prepared.keys);
  prepared.Take(ReadHttpAccess(settings.http), &prepared.access);
  for (absl::Status& problem : prepared.problems) problem = Located(problem, config);
  absl::Status& no_address = prepared.settings.no_address;
  if (!no_address.ok()) no_address = Located(no_address, config);
  if (!prepared.problems.empty()) return prepared;
  for (std::string& warning : FindIneffectiveSettings(config, settings)) {
    prepared.warnings.push_back(std::move(warning));
  }
  for (std::string& warning : HttpAccessWarnings(settings.http, prepared.access)) {
    prepared.warnings.push_back(std::move(warning));
  }
  const std::string open_url = WarnOfOpenUrl(config, settings);
  if (!open_url.empty()) prepared.warnings.push_back(open_url);
  return prepared;
}

absl::StatusOr<store::DatastoreUrl> ReadDatastoreFile(const std::string& path) {
  const auto mistake = [&path](const Error& cause) {
    return FileMistake(cause.OrTry("write one URL"), "cannot read the datastore URL from " + path,
                       "", path);
  };
  const absl::StatusOr<std::string> read = member::ReadSmallFile(path, kUrlFileBytesMax);
  if (const Error cause = Error::Of(read.status()); !cause.ok()) {
    if (cause.Is(errors::kFileTooLarge))
      return mistake(cause.WithRemedy("put only the URL in this file"));
    if (!cause.Is(errors::kNoSuchFile)) return mistake(cause);
    return mistake(
        cause.WithRemedy("write the URL to this file and make it readable by the agent's user, or "
                         "use --datastore URL"));
  }
  const absl::StatusOr<std::string_view> text = OnlyValue(*read);
  if (!text.ok()) return mistake(Error::Of(text.status()));
  absl::StatusOr<store::DatastoreUrl> url = store::ParseDatastoreUrl(*text, member::FromUserFolder);
  if (!url.ok()) return mistake(Error::Of(url.status()));
  return url;
}

absl::StatusOr<store::DatastoreUrl> FindDatastore(const Settings& settings) {
  if (settings.datastore_file.empty()) return settings.datastore;
  return ReadDatastoreFile(settings.datastore_file);
}

absl::Status CheckDatastoreParameters(const Settings& settings) {
  const absl::StatusOr<store::DatastoreUrl> url = FindDatastore(settings);
  if (!url.ok()) return absl::OkStatus();  // Prepare() reports it
  const Error error = Error::Of(store::CheckDatastoreUrl(*url));
  return error.ok() ? error : error.During("bad datastore URL");
}

store::UrlSource DatastoreSource(const Settings& settings) {
  if (settings.datastore_file.empty()) return nullptr;
  return [path = settings.datastore_file]() -> absl::StatusOr<store::DatastoreUrl> {
    absl::StatusOr<store::DatastoreUrl> url = ReadDatastoreFile(path);
    if (url.ok()) return url;
    // While the agent runs, this is the state of the datastore, not a usage error.
    return Error::Of(url.status()).WithKind(errors::Kind::kFailedPrecondition);
  };
}

absl::StatusOr<api::HttpAccess> ReadHttpAccess(const HttpSettings& settings) {
  api::HttpAccess access;
  access.free_reads = settings.free_reads;
  access.hosts = settings.hosts;
  if (!settings.tokens_file.empty()) {
    MUSTER_ASSIGN_OR_RETURN(const std::string text,
                            ReadFileOf("--http-tokens", settings.tokens_file, true));
    absl::StatusOr<api::Tokens> tokens = api::Tokens::Parse(text);
    if (!tokens.ok()) {
      return Error::Of(tokens.status())
          .During("cannot use --http-tokens " + settings.tokens_file)
          .WithSetting("--http-tokens");
    }
    access.tokens = *std::move(tokens);
  }
  if (settings.certificate_file.empty()) return access;
  MUSTER_ASSIGN_OR_RETURN(const std::string chain,
                          ReadFileOf("--tls-cert", settings.certificate_file, false));
  MUSTER_ASSIGN_OR_RETURN(const std::string key, ReadFileOf("--tls-key", settings.key_file, true));
  absl::StatusOr<std::shared_ptr<const api::Certificate>> certificate =
      api::Certificate::Parse(chain, key);
  if (!certificate.ok()) {
    return Error::Of(certificate.status())
        .During(absl::StrCat("cannot use --tls-cert ", settings.certificate_file,
                             " with --tls-key ", settings.key_file))
        .WithSetting("--tls-cert");
  }
  access.certificate = *std::move(certificate);
  return access;
}

std::vector<std::string> HttpAccessWarnings(const HttpSettings& settings,
                                            const api::HttpAccess& access) {
  std::vector<std::string> warnings;
  if (!settings.tokens_file.empty() && access.tokens.empty()) {
    warnings.push_back(settings.tokens_file +
                       " contains no tokens, so no client can make changes over TCP");
  }
  const auto is_exposed = [](const Address& at) { return at.is_set() && !at.is_loopback(); };
  if (!access.tokens.empty() && access.certificate == nullptr &&
      (is_exposed(settings.address) || is_exposed(settings.consul_address))) {
    warnings.emplace_back(
        "tokens are sent unencrypted, so anyone on the network path can read and use them; add "
        "--tls-cert and --tls-key");
  }
  if (access.certificate != nullptr) {
    const std::string fault =
        access.certificate->validity().Fault(runtime::UnixMicrosNow() / 1'000'000);
    if (!fault.empty()) {
      warnings.push_back(absl::StrCat(settings.certificate_file, " ", fault,
                                      "; replace it and its key, then run 'muster reload'"));
    }
  }
  return warnings;
}

}  // namespace muster::agent
