#include "src/runtime/programs/environment.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "src/base/strings.h"

namespace muster::runtime {
namespace {

constexpr char kDatastoreVariable[] = "MUSTER_DATASTORE";

// Matches only the whole name, because MUSTER_DATASTORE_FILE is a different variable.
bool NamesDatastore(std::string_view text) {
  const auto is_in_name = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '_'; };
  const size_t size = std::string_view(kDatastoreVariable).size();
  for (size_t at = 0; (at = text.find(kDatastoreVariable, at)) != std::string_view::npos;
       at += size) {
    const bool begins = at == 0 || !is_in_name(static_cast<unsigned char>(text[at - 1]));
    const bool ends =
        at + size == text.size() || !is_in_name(static_cast<unsigned char>(text[at + size]));
    if (begins && ends) return true;
  }
  return false;
}

}  // namespace

std::vector<std::string> WholeEnvironment() {
  std::vector<std::string> variables;
  for (char** variable = environ; variable != nullptr && *variable != nullptr; ++variable) {
    variables.emplace_back(*variable);
  }
  return variables;
}

bool WithholdsDatastore(const std::vector<std::string>& words) {
  const char* const url = std::getenv(kDatastoreVariable);
  return url != nullptr && HoldsPassword(url) && std::ranges::none_of(words, NamesDatastore);
}

std::vector<std::string> EnvironmentOfCommand(const std::vector<std::string>& words) {
  std::vector<std::string> variables = WholeEnvironment();
  if (!WithholdsDatastore(words)) return variables;
  std::erase_if(variables, [](std::string_view variable) {
    return variable.substr(0, variable.find('=')) == kDatastoreVariable;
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
    // A name with a percent escape could decode to any of these words.
    for (const char* const word : {"password", "passwd", "pwd", "secret", "token", "%"}) {
      if (absl::StrContains(part.substr(0, equals), word)) return true;
    }
  }
  return false;
}

}  // namespace muster::runtime
