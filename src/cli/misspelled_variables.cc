#include "src/cli/misspelled_variables.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr std::string_view kVariablePrefix = "MUSTER_";
constexpr size_t kVariableWarningsMax = 5;
// Suffixes that users often add to a setting's name by mistake, as in MUSTER_BIND_ADDR.
constexpr const char* kUsualSuffixes[] = {"_ADDR", "_ADDRESS", "_DIR",  "_FILE", "_KEY",
                                          "_NAME", "_PATH",    "_PORT", "_URL"};

// Returns the setting that `name` resembles, or "". All names are without the MUSTER_ prefix.
std::string ResembledSetting(const std::string& name, const std::vector<std::string>& settings) {
  for (const std::string& setting : settings) {
    if (setting == name || setting.starts_with(name + "_")) return setting;
    for (const char* const suffix : kUsualSuffixes) {
      if (name == setting + suffix) return setting;
    }
  }
  // Skip very short names, such as the BIN of MUSTER_BIN, which resemble a setting by chance.
  return name.size() < 4 ? "" : Nearest(name, settings);
}

}  // namespace

std::vector<std::string> WarnOfMisspelledVariables(const std::vector<std::string>& environment,
                                                   const std::set<std::string>& known,
                                                   const std::vector<UnsetVariable>& unset) {
  std::vector<std::string> settings;
  settings.reserve(unset.size());
  for (const auto& each : unset) settings.push_back(each.name.substr(kVariablePrefix.size()));
  std::vector<std::string> warnings;
  for (const std::string& entry : environment) {
    const std::string name = entry.substr(0, entry.find('='));
    const bool is_empty = entry.size() <= name.size() + 1;
    if (!name.starts_with(kVariablePrefix) || known.contains(name) || is_empty) continue;
    // For a service named muster-dns, Kubernetes sets MUSTER_DNS_PORT=udp://IP:PORT.
    if (name.ends_with("_PORT") && entry.contains("://")) continue;
    const std::string setting =
        ResembledSetting(absl::AsciiStrToUpper(name.substr(kVariablePrefix.size())), settings);
    if (setting.empty() || warnings.size() == kVariableWarningsMax) continue;
    const auto index = std::find(settings.begin(), settings.end(), setting) - settings.begin();
    const UnsetVariable& meant = unset[static_cast<size_t>(index)];
    // The user's own template has written this variable into the config file.
    if (absl::StrContains(meant.value_in_file, entry.substr(name.size() + 1))) continue;
    warnings.push_back(absl::StrCat("the variable ", name,
                                    " is not a setting, so it is ignored; did you mean ",
                                    meant.name, "?"));
  }
  return warnings;
}

}  // namespace muster::cli
