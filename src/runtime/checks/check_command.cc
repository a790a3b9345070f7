#include "src/runtime/checks/check_command.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "absl/strings/ascii.h"
#include "src/runtime/programs/program_check.h"

namespace muster::runtime {
namespace {

constexpr std::string_view kShellsOwn[] = {
    ".",    ":",        "alias",  "case",  "cd",     "command", "echo", "eval",
    "exit", "export",   "false",  "for",   "hash",   "if",      "kill", "printf",
    "pwd",  "readonly", "read",   "set",   "source", "test",    "time", "trap",
    "true", "type",     "ulimit", "umask", "unset",  "until",   "wait", "while"};

// Shorter words of the output are hidden only on an exact match, because they often occur inside an
// argument by chance.
constexpr size_t kPartBytesMin = 4;

// Removes the first shell word from `*text`, and returns it with its quotes. The result is empty if
// the text is empty or begins with an operator.
std::string_view TakeShellWord(std::string_view* text) {
  text->remove_prefix(std::min(text->find_first_not_of(" \t"), text->size()));
  size_t end = 0;
  while ((end = text->find_first_of(" \t\n;|&<>'\"", end)) != std::string_view::npos) {
    const char quote = (*text)[end];
    if (quote != '\'' && quote != '"') break;
    end = std::min(text->find(quote, end + 1), text->size()) + 1;
  }
  const std::string_view word = text->substr(0, end);
  text->remove_prefix(word.size());
  return word;
}

bool SetsVariable(std::string_view word) {
  const size_t equals = word.find('=');
  return equals != std::string_view::npos && word.find('/') > equals;
}

bool IsWordByte(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return absl::ascii_isalnum(byte) || byte >= 0x80;
}

// Splits the text into words and the separators between them.
std::vector<std::string_view> PiecesOfText(std::string_view text) {
  std::vector<std::string_view> pieces;
  while (!text.empty()) {
    size_t size = 1;
    while (size < text.size() && IsWordByte(text[size]) == IsWordByte(text[0])) ++size;
    pieces.push_back(text.substr(0, size));
    text.remove_prefix(size);
  }
  return pieces;
}

// Returns the command without its program name twice: as written, and with its quoting removed.
std::string ArgumentsOfCommand(std::string_view command) {
  std::string written(command);
  if (const std::string_view program = ProgramOfCommand(command); !program.empty()) {
    written.erase(static_cast<size_t>(program.data() - command.data()), program.size());
  }
  std::string unquoted = written;
  std::erase_if(unquoted, [](char c) { return c == '\'' || c == '"' || c == '\\'; });
  return written + " " + unquoted;
}

}  // namespace

std::string_view ProgramOfCommand(std::string_view command) {
  std::string_view word = TakeShellWord(&command);
  bool has_variable = false;
  while (word == "exec" || SetsVariable(word)) {
    // With an escape or a substitution, the assignment may extend beyond this word.
    if (word.find_first_of("\\`({") != std::string_view::npos) return {};
    has_variable = has_variable || word != "exec";
    word = TakeShellWord(&command);
  }
  // After an assignment, the word may be the rest of an unquoted password that contains a space.
  if (has_variable && !word.starts_with('/')) return {};
  const bool is_plain = word.find_first_of("$`*?[~\\'\"(){}!#") == std::string_view::npos;
  const bool is_redirection = command.starts_with('>') || command.starts_with('<');
  if (!is_plain || is_redirection || std::ranges::count(kShellsOwn, word) > 0) return {};
  return word;
}

Error FindFaultOfCommand(std::string_view command) {
  const std::string program(ProgramOfCommand(command));
  return program.empty() ? Error() : FindCommandFault(program).value_or(Error());
}

std::string WithoutArguments(std::string_view output, std::string_view command) {
  const std::string arguments = ArgumentsOfCommand(command);
  const std::vector<std::string_view> words = PiecesOfText(arguments);
  std::string shown;
  size_t gap = std::string::npos;  // the offset in `shown` of the current "...", if there is one
  for (const std::string_view piece : PiecesOfText(output)) {
    const bool is_word = IsWordByte(piece[0]);
    // Match substrings too, because a program may print only the password from -pPASSWORD.
    const bool is_argument =
        is_word && (piece.size() < kPartBytesMin ? std::ranges::count(words, piece) > 0
                                                 : arguments.contains(piece));
    if (is_argument) {
      gap = std::min(gap, shown.size());
      shown.resize(gap);
      shown += "...";
      continue;
    }
    shown += piece;
    if (is_word || piece.find_first_of(" \t\n") != std::string_view::npos) gap = std::string::npos;
  }
  return shown;
}

}  // namespace muster::runtime
