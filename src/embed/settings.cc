#include "src/embed/settings.h"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/core/node.h"
#include "src/member/common/config.h"
#include "src/member/common/start_failure.h"
#include "src/member/common/user_files.h"
#include "src/model/names.h"
#include "src/runtime/peer_target.h"
#include "src/seal/cluster_key.h"

namespace muster::embed {
namespace {

struct Config : member::Config {
  std::string log_level = "warning";
  std::string key, key_secret;
  std::string events = "*";
};

struct Option {
  const char* key;
  std::string Config::*value = nullptr;
  std::vector<std::string> Config::*list = nullptr;
};

constexpr Option kOptions[] = {
    {"name", &Config::name},
    {"cluster", &Config::cluster},
    {"bind", &Config::bind},
    {"advertise", &Config::advertise},
    {"join", nullptr, &Config::join},
    {"profile", &Config::profile},
    {"tolerance", &Config::tolerance},
    {"restart-grace", &Config::restart_grace},
    {"forget-after", &Config::forget_after},
    {"max-members", &Config::max_members},
    {"tag", nullptr, &Config::tags},
    {"zone", &Config::zone},
    {"data-dir", &Config::data_dir},
    {"key-file", &Config::key_file},
    {"key", &Config::key},
    {"key-secret", &Config::key_secret},
    {"encryption", &Config::encryption},
    {"log-level", &Config::log_level},
    {"events", &Config::events},
};

Error UnknownSetting(const std::string& key) {
  // Do not quote a long key, which may be a misplaced secret.
  const std::string what = key.size() <= 24 && !MayBeToken(key)
                               ? "unknown setting '" + key + "'"
                               : absl::StrCat("unknown setting of ", key.size(), " bytes");
  const auto add_key = [](std::string* out, const Option& option) { *out += option.key; };
  return member::UsageError(what, "the library supports " + absl::StrJoin(kOptions, ", ", add_key),
                            "use one of these; if you need other settings, run 'muster agent'");
}

absl::StatusOr<Config> ReadConfig(const std::vector<std::string>& texts) {
  Config config;
  std::map<std::string, int> given;
  for (size_t i = 0; i < texts.size(); ++i) {
    absl::string_view text = texts[i];
    const bool is_flag = absl::ConsumePrefix(&text, "--");
    const size_t end = std::min(text.find_first_of(is_flag ? "= " : "="), text.size());
    const std::string key(text.substr(0, end));
    const Option* const option =
        std::find_if(std::begin(kOptions), std::end(kOptions),
                     [&key](const Option& each) { return each.key == key; });
    if (option == std::end(kOptions)) return UnknownSetting(key);
    std::string value(text.substr(std::min(end + 1, text.size())));
    if (is_flag && end == text.size() && i + 1 < texts.size()) value = texts[++i];
    if (value.empty() || texts[i].size() > Settings::kTextBytesMax) {
      return member::UsageError(value.empty() ? "the setting '" + key + "' has no value"
                                              : "the setting '" + key + "' is too long",
                                absl::StrCat("a setting must have the form KEY=VALUE and at most ",
                                             Settings::kTextBytesMax, " bytes"),
                                "correct it, or leave it out");
    }
    if (option->list != nullptr) {
      (config.*option->list).push_back(std::move(value));
    } else if (++given[key] == 1) {
      config.*option->value = std::move(value);
    } else {
      return member::UsageError(absl::StrCat("the setting '", key, "' is given twice"),
                                "only 'join' and 'tag' can be repeated", "keep one value");
    }
  }
  return config;
}

// Rejects settings that are valid for the agent, but not for the library.
absl::Status CheckForLibrary(const Config& config) {
  if (config.name.empty()) {
    return member::UsageError("the member has no name",
                              "the host name is not used, because several members can share a host",
                              "add the setting name=NAME, with a name that no other member has");
  }
  if (std::ranges::count(
          std::array{config.key.empty(), config.key_secret.empty(), config.key_file.empty()},
          false) > 1) {
    return member::UsageError("the encryption key is set more than once",
                              "'key', 'key-secret' and 'key-file' are mutually exclusive",
                              "keep one of them");
  }
  MUSTER_RETURN_IF_ERROR(
      member::CheckSecretFile("key-secret", config.key_secret, config.key_secret));
  for (const std::string& peer : config.join) {
    if (!runtime::PeerTarget::IsCommand(peer)) continue;
    return member::BadSetting("--join", WithoutSecrets(peer), "the library does not run commands",
                              "run it yourself, and pass each peer to muster_join()");
  }
  return absl::OkStatus();
}

// Paths are made absolute, because the application may change its working directory later.
std::string Absolute(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  return error ? path : whole.lexically_normal().string();
}

bool MatchesAnyType(const std::string& glob) {
  std::vector<const char*> types;
  for (const model::EventType& type : model::kEventTypes) {
    if (type.in_library) types.push_back(type.name);
  }
  // The internal events of the core are never delivered, but their names have always been accepted.
  for (auto i = static_cast<int>(core::EventType::kMemberJoined);
       i <= static_cast<int>(core::EventType::kClusterMerged); ++i) {
    types.push_back(core::EventTypeName(static_cast<core::EventType>(i)));
  }
  return std::ranges::any_of(types,
                             [&](const char* type) { return fnmatch(glob.c_str(), type, 0) == 0; });
}

}  // namespace

absl::StatusOr<Settings> ReadSettings(const std::vector<std::string>& texts,
                                      const member::HostFacts& host) {
  MUSTER_RETURN_IF_ERROR(member::CheckCount("values in", "the settings", texts.size(),
                                            member::kListEntriesMax, "end the list with NULL"));
  MUSTER_ASSIGN_OR_RETURN(Config config, ReadConfig(texts));
  MUSTER_RETURN_IF_ERROR(CheckForLibrary(config));
  // The agent's validation rejects port 0, so it is given the address without a port.
  const bool takes_free_port = config.bind.ends_with(":0") &&
                               Address::Parse(config.bind.substr(0, config.bind.size() - 2)).ok() &&
                               !Address::Parse(config.bind).ok();
  if (takes_free_port) config.bind.resize(config.bind.size() - 2);
  if (takes_free_port && Address::Parse(config.advertise, 0).value_or(Address()).port() != 0) {
    return member::BadSetting("--advertise", config.advertise,
                              "'bind' is set to pick any free port",
                              "omit the port here, or specify one in 'bind'");
  }
  MUSTER_RETURN_IF_ERROR(member::CheckSecretFile("--key-file", config.key_file, config.key_file));
  config.key_file = Absolute(config.key_file);

  Settings settings;
  const std::vector<absl::Status> problems = member::CheckSettings(config, host, &settings);
  if (!problems.empty()) return problems.front();
  MUSTER_RETURN_IF_ERROR(settings.no_address);
  if (takes_free_port) {
    settings.bind = settings.bind.WithPort(0);
    settings.advertise = settings.advertise.WithPort(0);
  }
  settings.keeps_last_tags = false;
  settings.serves_host = false;
  settings.data_dir = Absolute(config.data_dir);
  MUSTER_ASSIGN_OR_RETURN(settings.keys, member::ResolveKeys(config, settings.data_dir));
  MUSTER_ASSIGN_OR_RETURN(settings.log_level, member::ParseLogLevel(config.log_level));
  MUSTER_ASSIGN_OR_RETURN(settings.events, EventTypeFilter::Parse(config.events));
  settings.keys.is_in_memory = !config.key.empty() || !config.key_secret.empty();
  settings.given_keys = {std::move(config.key), config.key_secret};
  return settings;
}

absl::StatusOr<EventTypeFilter> EventTypeFilter::Parse(const std::string& text) {
  EventTypeFilter choice;
  choice.globs_.clear();
  if (text == "none") return choice;
  for (const absl::string_view part : absl::StrSplit(text, ',')) {
    const std::string& glob = choice.globs_.emplace_back(absl::StripAsciiWhitespace(part));
    if (MatchesAnyType(glob)) continue;
    return member::BadSetting(
        "events", glob, "it matches no event type",
        "write types such as events=member.*,service.*,user,log; or events=none");
  }
  // A reader of user events also gets the gaps that report lost ones.
  if (choice.Wants("user")) choice.globs_.emplace_back("gap");
  return choice;
}

bool EventTypeFilter::Wants(const char* type) const {
  return std::ranges::any_of(
      globs_, [type](const std::string& glob) { return fnmatch(glob.c_str(), type, 0) == 0; });
}

absl::StatusOr<member::StartKeys> TakeKeys(const member::KeySettings& settings, GivenKeys* given) {
  constexpr size_t kSecretBytesMax = size_t{16} * 1024;
  if (!settings.is_in_memory) return member::ReadKeys(settings);
  const auto mistake = [given](const absl::Status& cause) {
    return Error::Of(cause)
        .During(given->path.empty() ? "cannot use the setting 'key'"
                                    : "cannot use the key-secret " + given->path)
        .WithKind(errors::Kind::kInvalidArgument);
  };
  if (!given->path.empty()) {
    absl::StatusOr<std::string> text = member::ReadSmallFile(given->path, kSecretBytesMax);
    if (!text.ok()) return mistake(text.status());
    given->text = *std::move(text);
  }
  absl::StatusOr<seal::KeyRing> ring = seal::KeyRing::FromText(given->text);
  seal::Wipe(&given->text);
  if (!ring.ok()) return mistake(ring.status());
  if (ring->empty()) {
    return mistake(Error(errors::kBadKey, "it contains no key",
                         "write one key per line, as 'muster keygen' prints it"));
  }
  return member::StartKeys{*std::move(ring), settings.encryption.value_or(seal::Encryption::kOn)};
}

}  // namespace muster::embed
