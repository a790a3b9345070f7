#include "tests/unit/cli/remedies.h"

#include <optional>
#include <variant>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "src/cli/command_line.h"

namespace muster::cli {
namespace {

// Splits the first command in `text` into words, as a shell would.
std::vector<std::string> WordsOfRemedy(const std::string& text) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (const char c : text) {
    if (quote == 0 && std::string(";|&<>()").contains(c)) break;
    if (quote == 0 ? c == '\'' || c == '"' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else if (quote == 0 && c == ' ') {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  std::erase(words, "");
  return words;
}

void ExpectParses(const std::string& arguments, const std::string& said) {
  const std::string filled = absl::StrReplaceAll(
      arguments, {{"NAME:PORT", "web:80"}, {"DURATION", "5s"}, {"COMMAND", "members"}});
  const Parsed parsed =
      ParseCommandLine({WordsOfRemedy(filled), [](const std::string&) { return std::nullopt; },
                        [](const std::string&) { return "/dev/null"; }});
  std::optional<Failure> failure;
  if (const auto* const line = std::get_if<CommandLine>(&parsed)) failure = CheckOptions(*line);
  if (const auto* const refusal = std::get_if<Failure>(&parsed)) failure = *refusal;
  if (failure)
    ADD_FAILURE() << "the remedy 'muster " << arguments << "' of\n"
                  << said << FormatFailure(*failure);
}

}  // namespace

// A suggested command is recognized if it is quoted, or follows a colon.
void ExpectRemediesParse(const std::string& said) {
  const std::string program = "muster ";
  for (const absl::string_view part : absl::StrSplit(said, '\n')) {
    const std::string line = absl::StrReplaceAll(part, {{"sudo ", ""}});
    if (!line.starts_with("  try: ")) continue;
    for (size_t at = line.find(program); at != std::string::npos; at = line.find(program, at + 1)) {
      const std::string rest = line.substr(at + program.size());
      if (line[at - 1] == '\'') ExpectParses(rest.substr(0, rest.find('\'')), said);
      if (line[at - 2] == ':') ExpectParses(rest, said);
    }
  }
}

}  // namespace muster::cli
