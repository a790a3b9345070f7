#include "src/cli/settings/toml.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <utility>

#include "src/base/strings.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/settings/toml_limits.h"

namespace muster::cli {
namespace {

bool HasAny(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::any_of(parts.begin(), parts.end(),
                     [text](std::string_view part) { return text.contains(part); });
}

std::string_view LineAt(std::string_view text, size_t number) {
  for (; number > 1 && !text.empty(); --number) {
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  }
  return Trim(text.substr(0, text.find('\n')));
}

// Returns a fix for a wrong encoding, line ending or file format, or "" if none applies.
std::string RemedyOfForm(std::string_view text, std::string_view line, const std::string& example) {
  if (!IsUtf8(text)) return "save the file as UTF-8; it has another encoding, such as Latin-1";
  if (!text.contains('\n') && text.contains('\r')) {
    return "save the file with LF or CRLF line endings";
  }
  if (line.starts_with("```") || line.starts_with("~~~")) {
    return "remove this line; it is a Markdown code fence";
  }
  if (line.starts_with(';') || line.starts_with("//")) return "begin a comment with '#'";
  if (line.starts_with('{')) return "this looks like JSON; write TOML, for example " + example;
  if (line.ends_with(" {") && line.find_first_of(":=") == std::string::npos) {
    return "this looks like HCL; write TOML, and see from-consul.md in the manual";
  }
  const size_t sign = line.find_first_of(":=\"'[");
  if (line == "---" || line.starts_with("- ") || (sign != std::string::npos && line[sign] == ':')) {
    return "this looks like YAML; write TOML, for example " + example;
  }
  if (line.ends_with("= True") || line.ends_with("= False") || line.ends_with("= yes") ||
      line.ends_with("= no")) {
    return "write true or false, in lower case and without quotes";
  }
  if (line.starts_with("--")) return "write a flag without its dashes, for example " + example;
  if (HasAny(line, {"\u201c", "\u201d", "\u201e", "\u2018", "\u2019", "\u00ab"})) {
    return "replace the curly quotes with straight ones: \"";
  }
  if (HasAny(line, {"\u00a0", "\u202f", "\u200b", "\ufeff"})) {
    return "type this line again; it has an invisible character, such as a no-break space";
  }
  return "";
}

std::string RemedyOfSyntax(std::string_view says, const std::string& example) {
  if (HasAny(says, {"redefine", "cannot insert"})) return "keep only one of the two";
  if (HasAny(says, {"escape sequence", "unicode scalar"})) {
    return "write each backslash twice, or put the string in single quotes";
  }
  if (HasAny(says, {"after CR", "after \\r"})) return "save the file with LF or CRLF line endings";
  if (HasAny(says, {"parsing string", "parsing literal string"})) {
    return "end the string with a quote on the same line";
  }
  if (HasAny(says, {"table header"})) return "write the name of a table as [NAME], or as [[NAME]]";
  if (HasAny(says, {"parsing array"}) && HasAny(says, {"comma", "end-of-file"})) {
    return "put commas between the values of a list, and end it with ']'";
  }
  if (HasAny(says, {"parsing inline table"})) {
    return "put commas between the entries of a table, and end it with '}'";
  }
  if (HasAny(says, {"expected '='"})) return "write KEY = VALUE, for example " + example;
  return "put strings in double quotes, for example " + example;
}

}  // namespace

Result<toml::table> ParseToml(std::string_view text, const std::string& path,
                              const std::string& example) {
  if (std::optional<Failure> failure = CheckTomlLimits(text, path)) return *std::move(failure);
  toml::parse_result parsed = toml::parse(text, std::string_view(path));
  if (parsed) return std::move(parsed).table();
  const size_t line = parsed.error().source().begin.line;
  const std::string says(parsed.error().description());
  std::string remedy = RemedyOfForm(text, LineAt(text, line), example);
  if (remedy.empty()) remedy = RemedyOfSyntax(says, example);
  return Failure{errors::kBadConfigFile, "this file is not valid TOML: " + path,
                 "line " + std::to_string(line) + ": " + says, remedy};
}

}  // namespace muster::cli
