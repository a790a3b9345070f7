#include "src/agent/start/preparation.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/agent/common/config.h"
#include "src/agent/common/start_failure.h"
#include "src/agent/start/datastore_source.h"
#include "src/agent/start/http_settings.h"
#include "src/base/strings.h"
#include "src/base/time.h"
#include "src/runtime/programs/program_check.h"
#include "src/store/presence_store.h"

namespace muster::agent {
namespace {

// Adds to the first line where the value was set, unless it was a flag: "bad value for --tolerance:
// '5' (file /etc/muster/muster.toml, line 3)".
absl::Status Located(const absl::Status& problem, const Config& config) {
  const std::string_view message = ToStd(problem.message());
  const size_t end = std::min(message.find('\n'), message.size());
  const size_t begin = message.substr(0, end).find("--");
  if (begin == std::string_view::npos) return problem;
  constexpr std::string_view kFlagLetters = "abcdefghijklmnopqrstuvwxyz-";
  const size_t after = std::min(message.find_first_not_of(kFlagLetters, begin), end);
  const auto origin = config.origins.find(std::string(message.substr(begin, after - begin)));
  if (origin == config.origins.end() || origin->second == "flag") return problem;
  return absl::Status(problem.code(),
                      absl::StrCat(ToAbsl(message.substr(0, end)), " (", origin->second, ")",
                                   ToAbsl(message.substr(end))));
}

bool HoldsText(const std::string& path, const std::string& text) {
  std::ifstream file(path);
  const std::string all(std::istreambuf_iterator<char>(file), {});
  return absl::StrContains(all, text);
}

// The group of the socket may list hosts. That must not give it a secret.
std::string WarnOfReaders(const std::string& path, const Settings& settings) {
  std::string warning = WarnOfOpenSecret(path);
  struct stat info {};
  if (!warning.empty() || stat(path.c_str(), &info) != 0) return warning;
  if (info.st_gid != settings.group_id || (info.st_mode & S_IRGRP) == 0) return "";
  return absl::StrCat("the group ", settings.socket_group, " can read the secret in ", path,
                      "; let the agent's user own the file, then run: chmod 600 ", path);
}

// The datastore's URL can hold a password. Then a warning if others can read the file with it.
std::string WarnOfOpenUrl(const Config& config, const Settings& settings) {
  if (!settings.datastore_file.empty()) return WarnOfReaders(settings.datastore_file, settings);
  const std::string file = FromUserFolder(config.config_file);
  const bool is_there =
      settings.datastore.has_secret() && !file.empty() && HoldsText(file, config.datastore);
  return is_there ? WarnOfReaders(file, settings) : "";
}

std::vector<absl::Status> FindBrokenPrograms(const Config& config) {
  std::vector<absl::Status> broken;
  const auto check = [&broken](const char* table, size_t index, const std::string& path) {
    if (!path.starts_with('/')) return;
    if (const std::optional<runtime::ProgramFault> fault = runtime::FindProgramFault(path)) {
      broken.push_back(UsageError(
          absl::StrCat("the program of [[", table, "]] number ", index + 1, " cannot run"),
          fault->fact, fault->remedy));
    }
  };
  for (size_t i = 0; i < config.handlers.size(); ++i) {
    if (!config.handlers[i].run.empty()) check("handler", i, config.handlers[i].run[0]);
  }
  constexpr std::string_view kExec = "exec:";
  for (size_t i = 0; i < config.services.size(); ++i) {
    const std::string& text = config.services[i].check;
    if (!text.starts_with(kExec)) continue;
    const std::string word = text.substr(0, text.find_first_of(" \t\n;|&<>")).substr(kExec.size());
    // What the shell makes of other words, only the shell knows.
    if (word.find_first_of("$`*?[~\\'\"") == word.npos) check("service", i, word);
  }
  return broken;
}

}  // namespace

Preparation Prepare(const Config& config, const HostFacts& host) {
  CheckedSettings checked = CheckSettings(config, host);
  Preparation prepared{std::move(checked.settings),
                       {},
                       {},
                       std::move(checked.problems),
                       FindBrokenPrograms(config),
                       config.warnings};
  const auto take = [&prepared](auto result, auto* value) {
    if (result.ok()) {
      *value = *std::move(result);
    } else {
      prepared.problems.push_back(result.status());
    }
  };
  const Settings& settings = prepared.settings;
  store::DatastoreUrl url;
  take(FindDatastore(settings), &url);
  take(ReadKeys(settings.keys), &prepared.keys);
  take(ReadHttpAccess(settings.http), &prepared.access);
  for (absl::Status& problem : prepared.problems) problem = Located(problem, config);
  if (!prepared.problems.empty()) return prepared;
  for (std::string& warning : HttpAccessWarnings(settings.http, prepared.access)) {
    prepared.warnings.push_back(std::move(warning));
  }
  const std::string open_url = WarnOfOpenUrl(config, settings);
  if (!open_url.empty()) prepared.warnings.push_back(open_url);
  return prepared;
}

namespace {

// "4s" or "250ms"; ParseDuration reads it.
std::string TextOf(Duration d) {
  return d.millis() % 1000 == 0 ? absl::StrCat(d.seconds(), "s") : absl::StrCat(d.millis(), "ms");
}

std::string TextOfSize(size_t bytes) {
  constexpr size_t kMiB = size_t{1024} * 1024;
  return bytes % kMiB == 0 ? absl::StrCat(bytes / kMiB, "MiB") : absl::StrCat(bytes / 1024, "KiB");
}

void Default(std::string* field, const std::string& value) {
  if (field->empty()) *field = value;
}

}  // namespace

Config EffectiveConfig(const Config& config, const Settings& settings) {
  Config full = config;
  full.name = settings.name;
  full.bind = settings.bind.ToString();
  if (!settings.address_rule || config.advertise.empty())
    full.advertise = settings.advertise.ToString();
  Default(&full.forget_after, "24h");
  Default(&full.tolerance, TextOf(settings.options.tolerance));
  Default(&full.restart_grace, full.tolerance);
  full.data_dir = settings.data_dir;
  full.datastore = settings.datastore_file.empty() ? settings.datastore.shown : "";
  full.datastore_file = settings.datastore_file;
  const bool has_keys = access(settings.keys.file.c_str(), F_OK) == 0;
  full.key_file = has_keys || !settings.keys.is_default_file ? settings.keys.file : "";
  Default(&full.encryption, has_keys ? "on" : "off");
  Default(&full.event_history, absl::StrCat(settings.event_limits.events_max));
  Default(&full.event_history_bytes, TextOfSize(settings.event_limits.bytes_max));
  full.socket = settings.socket_path;
  if (settings.http.address.is_set()) {
    full.http = settings.http.address.ToString();
    Default(&full.http_read, "host");
    full.http_tokens = settings.http.tokens_file;
    full.tls_cert = settings.http.certificate_file;
    full.tls_key = settings.http.key_file;
  }
  Default(&full.max_members, absl::StrCat(settings.options.members_max));
  Default(&full.min_members, absl::StrCat(settings.min_members));
  Default(&full.on_isolation, "report");
  Default(&full.log_format, "text");
  full.log_file = settings.log_file;
  return full;
}

}  // namespace muster::agent
