// The scripts for the shells, and suggestions in the form that each script reads. Names from the
// cluster are data: zsh and fish quote them when they insert them, and for bash this file does.

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/help.h"
#include "src/cli/suggestions.h"

namespace muster::cli {
namespace {

struct CompletionOptions {
  std::string shell;               // bash, zsh, fish
  std::vector<std::string> words;  // the command line so far
  std::string line;                // the same as bash has it, up to the cursor
  std::string breaks;              // COMP_WORDBREAKS
};

// In all scripts, an empty line means: there is no suggestion, and file names make no sense.

constexpr char kBashScript[] = R"(# Completion of muster for bash, from 'muster completion bash'.
_muster() {
  mapfile -t COMPREPLY < <(muster completion bash --line="${COMP_LINE:0:COMP_POINT}" \
    --breaks=" ${COMP_WORDBREAKS-}" 2>/dev/null)
  if [[ ${#COMPREPLY[@]} == 1 && -z ${COMPREPLY[0]} ]]; then
    COMPREPLY=()
    compopt +o default 2>/dev/null
  elif [[ ${COMPREPLY[0]-} == *= ]]; then
    compopt -o nospace 2>/dev/null
  fi
  return 0
}
complete -o default -F _muster muster
)";

constexpr char kZshScript[] = R"(#compdef muster
# Completion of muster for zsh, from 'muster completion zsh'.
_muster() {
  local -a found open whole
  local last=$PREFIX
  [[ -n $compstate[quote] ]] || last=${(Q)PREFIX}
  muster completion zsh -- "${(@Q)words[2,CURRENT-1]}" "$last" 2>/dev/null |
    while IFS= read -r last; do found+=("$last"); done
  (( $#found )) || { _files; return }
  open=(${(M)found:#*=})
  whole=(${found:|open})
  _describe muster whole -- open -S ''
}
if [[ $funcstack[1] == _muster ]]; then _muster "$@"; else compdef _muster muster; fi
)";

constexpr char kFishScript[] = R"(# Completion of muster for fish, from 'muster completion fish'.
function __muster_complete
    set -l words (commandline -opc)
    set -l typed (commandline -ct)
    set -l last (string unescape -- "$typed")
    set -l found (muster completion fish -- $words[2..] "$last" 2>/dev/null)
    if test (count $found) -gt 0
        string match -v -- '' $found
    else
        __fish_complete_path "$typed"
    end
end
complete -c muster -f -a '(__muster_complete)'
)";

constexpr std::pair<std::string_view, const char*> kScripts[] = {
    {"bash", kBashScript}, {"zsh", kZshScript}, {"fish", kFishScript}};

// A command line as bash reads it. Nothing in it is expanded.
struct BashLine {
  std::vector<std::string> words = {""};  // without quotes and backslashes
  char quote = '\0';                      // the one that is still open
  // Bash replaces only the end of the last word: after the open quote, or else after the last of
  // COMP_WORDBREAKS. So many bytes of the word stay.
  size_t kept = 0;
};

BashLine ReadBashLine(std::string_view text, std::string_view breaks) {
  BashLine line;
  size_t before_quote = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    std::string& word = line.words.back();
    const bool escapes = c == '\\' && line.quote != '\'' && i + 1 < text.size() &&
                         (line.quote == '\0' ||
                          std::string_view("$`\"\\").find(text[i + 1]) != std::string_view::npos);
    if (escapes) {
      word += text[++i];
    } else if (line.quote != '\0' && c == line.quote) {
      line.quote = '\0';
    } else if (line.quote != '\0') {
      word += c;
    } else if (c == '\'' || c == '"') {
      line.quote = c;
      before_quote = word.size();
    } else if (absl::ascii_isspace(static_cast<unsigned char>(c))) {
      if (!word.empty()) line.words.emplace_back();
      line.kept = 0;
    } else if (c != '\\') {
      word += c;
      // '@' is a part of what bash replaces.
      if (breaks.find(c) != std::string_view::npos) line.kept = word.size() - (c == '@' ? 1 : 0);
    }
  }
  if (line.quote != '\0') line.kept = before_quote;
  return line;
}

// Bash inserts a suggestion as it is, and then closes an open quote.
std::string QuotedForBash(const std::string& text, char quote) {
  std::string quoted;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const auto is_in = [c](std::string_view set) { return set.find(c) != std::string_view::npos; };
    if (quote != '\0' && (c == '\'' ? quote == c : c == '!' && quote == '"')) {
      quoted += {quote, '\\', c, quote};
      continue;
    }
    const bool is_plain = byte > 0x7f || absl::ascii_isalnum(byte) || is_in("-_./:=,%+");
    if (quote == '\0' ? !is_plain : quote == '"' && is_in("$`\"\\")) quoted += '\\';
    quoted += c;
  }
  // Bash takes a quote at the start for the one that opens, and at the end for the one that closes.
  if (quote != '\0' && quoted.starts_with(quote)) quoted.insert(0, 1, quote);
  if (quote != '\0' && quoted.ends_with(quote)) quoted += quote;
  return quoted;
}

// A line of what the shell's script reads.
std::string LineFor(std::string_view shell, const Suggestion& suggestion, const BashLine& line) {
  if (shell == "bash") return QuotedForBash(suggestion.word.substr(line.kept), line.quote);
  const std::string& help = suggestion.description;
  if (shell == "fish") return suggestion.word + (help.empty() ? "" : "\t" + help);
  return absl::StrReplaceAll(suggestion.word, {{":", "\\:"}, {"\\", "\\\\"}}) +
         (help.empty() ? "" : ":" + help);
}

// Prints the script for a shell. It calls this command again at each completion, so it never gets
// out of date. With words, prints their suggestions as this shell's script expects them.
Outcome RunCompletion(Outside& outside, const CompletionOptions& options) {
  const auto* const script =
      std::find_if(std::begin(kScripts), std::end(kScripts),
                   [&options](const auto& entry) { return entry.first == options.shell; });
  if (script == std::end(kScripts)) {
    return Failure{errors::kBadUsage, "unknown shell '" + options.shell + "'",
                   DidYouMean(options.shell, {"bash", "zsh", "fish"}),
                   "muster completion bash, zsh or fish"};
  }
  if (options.words.empty() && options.line.empty()) {
    outside.output.Data(script->second);
    return ExitCode::kOk;
  }
  BashLine line = {options.words};
  if (!options.line.empty()) {
    line = ReadBashLine(options.line, options.breaks);
    line.words.erase(line.words.begin());  // the program
    if (line.words.empty()) return ExitCode::kOk;
  }
  const Suggestions suggestions = Suggest(line.words, outside.peek);
  for (const Suggestion& each : suggestions.found) {
    outside.output.DataLine(LineFor(options.shell, each, line));
  }
  // A script for bash that passes words would insert the empty line.
  const bool knows_empty_line = options.shell != "bash" || !options.line.empty();
  if (suggestions.found.empty() && !suggestions.takes_file && knows_empty_line) {
    outside.output.DataLine("");
  }
  return ExitCode::kOk;
}

const CommandText kCompletionText = {"completion", "SHELL",
                                     "print the completion script for bash, zsh or fish",
                                     R"(  muster completion bash > /etc/bash_completion.d/muster
  source <(muster completion bash)                  for the current shell; also works for zsh
  muster completion fish > ~/.config/fish/completions/muster.fish
)",
                                     R"(The Debian package installs completion for all three shells.

The script completes commands, flags and their values. If an agent responds within half a second, it
also completes members, services, tags, cursors and retained events.

If you pass '--' followed by the words of a command line, this command prints the completions for
the last word.
)"};

}  // namespace

CommandDef CompletionCommand() {
  const auto values = std::make_shared<CompletionOptions>();
  return {
      kCompletionText,
      values,
      {Required("SHELL", &values->shell),
       {"WORD", "", "", &values->words},
       {"--line", "TEXT", "for the bash script: the command line up to the cursor", &values->line},
       {"--breaks", "TEXT", "for the bash script: the characters that separate words",
        &values->breaks}},
      RunCompletion};
}

}  // namespace muster::cli
