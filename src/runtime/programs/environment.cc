#include "src/runtime/programs/environment.h"

#include <unistd.h>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "src/base/strings.h"

namespace muster::runtime {

std::vector<std::string> WholeEnvironment() {
  std::vector<std::string> variables;
  for (char** variable = environ; variable != nullptr && *variable != nullptr; ++variable) {
    variables.emplace_back(*variable);
  }
  return variables;
}

std::vector<std::string> EnvironmentOfCommands() {
  constexpr std::string_view kDatastore = "MUSTER_DATASTORE=";
  std::vector<std::string> variables = WholeEnvironment();
  std::erase_if(variables, [kDatastore](std::string_view variable) {
    return variable.starts_with(kDatastore) && HoldsPassword(variable.substr(kDatastore.size()));
  });
  return variables;
}

bool HoldsPassword(std::string_view url) {
  const std::string text = absl::AsciiStrToLower(ToAbsl(url));
  if (const size_t at = text.rfind('@'); at != std::string::npos && !text.starts_with("sqlite:")) {
    // For Redis, a lone word before the '@' can be the password, too.
    if (!text.starts_with("postgres") || text.find(':', text.find(':') + 1) < at) return true;
  }
  for (const absl::string_view part : absl::StrSplit(text, absl::ByAnyChar("?& "))) {
    const size_t equals = part.find('=');
    if (equals == absl::string_view::npos) continue;
    // With an escape, the name could be any.
    for (const char* const word : {"password", "passwd", "pwd", "secret", "token", "%"}) {
      if (absl::StrContains(part.substr(0, equals), word)) return true;
    }
  }
  return false;
}

}  // namespace muster::runtime
