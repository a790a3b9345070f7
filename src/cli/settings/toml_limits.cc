#include "src/cli/settings/toml_limits.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"

namespace muster::cli {
namespace {

constexpr size_t kTomlLevelsMax = 32;
constexpr size_t kTomlTablesMax = 100'000;  // the maximum number of events in a scenario
constexpr size_t kTomlValuesMax = 2'000'000;

// The offset of the last character of the string that begins at `at`.
size_t EndOfString(std::string_view text, size_t at) {
  const char quote = text[at];
  const std::string_view three = quote == '"' ? R"(""")" : "'''";
  const bool is_multiline = text.substr(at).starts_with(three);
  for (at += is_multiline ? three.size() : 1; at < text.size(); ++at) {
    if (text[at] == '\\' && quote == '"') {
      ++at;
    } else if (!is_multiline && (text[at] == quote || text[at] == '\n')) {
      return at;
    } else if (is_multiline && text.substr(at).starts_with(three)) {
      // The string's content can end with quotes, right before the closing three.
      return std::min(text.find_first_not_of(quote, at), text.size()) - 1;
    }
  }
  return text.size() - 1;
}

// Running counts for the TOML text that has been scanned so far.
struct TomlCounts {
  size_t brackets = 0;  // open brackets and braces
  size_t dots = 0;      // dots in the current key or value
  size_t tables = 0;    // table headers, plus dots in keys
  size_t values = 0;
  bool is_value = false;  // true after the first '=' of a statement

  // Counts a character that is outside strings and comments.
  void Take(char c) {
    if (c == '.') {
      ++dots;
    } else if (c == '[' || c == '{') {
      if (is_value) ++values;
      if (!is_value && brackets == 0) ++tables;
      ++brackets;
    } else if (c == ']' || c == '}') {
      if (!is_value) tables += dots;
      if (brackets > 0) --brackets;
      dots = 0;
    } else if (c == '=' || c == ',') {
      if (c == '=') tables += dots;
      is_value = true;
      ++values;
      dots = 0;
    } else if (c == '\n') {
      is_value = is_value && brackets > 0;
      dots = 0;
    }
  }
};

}  // namespace

std::optional<Failure> CheckTomlLimits(std::string_view text, const std::string& path) {
  TomlCounts counts;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '#') {
      at = std::min(text.find('\n', at), text.size()) - 1;
    } else if (text[at] == '"' || text[at] == '\'') {
      at = EndOfString(text, at);
    } else {
      counts.Take(text[at]);
    }
    const auto refuse = [&](size_t limit, const char* of, const char* remedy) {
      const auto line = std::ranges::count(text.substr(0, at), '\n') + 1;
      return Failure{errors::kFileTooLarge, "this file exceeds a limit: " + path,
                     absl::StrCat("line ", line, ": it has more than ", limit, " ", of), remedy};
    };
    if (counts.brackets + counts.dots > kTomlLevelsMax) {
      return refuse(kTomlLevelsMax, "levels of nesting",
                    "remove the extra '[' and '{', and the extra dots in keys");
    }
    if (counts.tables > kTomlTablesMax) {
      return refuse(kTomlTablesMax, "tables",
                    "remove some tables; each dot in a key counts as one");
    }
    if (counts.values > kTomlValuesMax)
      return refuse(kTomlValuesMax, "values", "shorten its lists");
  }
  return std::nullopt;
}

}  // namespace muster::cli
