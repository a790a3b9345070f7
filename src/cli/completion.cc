#include <algorithm>
#include <functional>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "src/cli/command_line.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/help.h"

namespace muster::cli {
namespace {

struct CompletionOptions {
  std::string shell;               // bash, zsh, fish
  std::vector<std::string> words;  // the command line so far; empty: print the script
};

// What a word of the command line can become.
struct Suggestion {
  std::string word;
  std::string description;  // can be empty
};

// Values that the help text of a flag lists, by the name of the value.
constexpr std::pair<std::string_view, const char*> kValues[] = {
    {"FORMAT", "table wide json jsonl name address"},
    {"KIND", "nginx haproxy prometheus hosts"},
    {"LEVEL", "debug info warning error"},
    {"LIST", "alive alive! suspect away failed leaving left"},
    {"MODE", "on accept off"},
    {"ORDER", "status name address since rtt"},
    {"PROFILE", "local lan wan"},
    {"REACTION", "report exit"},
    {"SHELL", "bash zsh fish"},
    {"STATES", "up draining down"},
    {"STYLE", "text json"},
    {"WHEN", "auto always never"},
    {"WHO", "host token anyone"},
};

// Their first argument is the name of a member.
constexpr std::string_view kAskForMember[] = {"member", "members", "force-leave"};

constexpr char kBashScript[] = R"(# Completion of muster for bash, from 'muster completion bash'.
_muster() {
  mapfile -t COMPREPLY < <(
    muster completion bash -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _muster muster
)";

constexpr char kZshScript[] = R"(#compdef muster
# Completion of muster for zsh, from 'muster completion zsh'.
_muster() {
  local -a found
  found=("${(@f)$(muster completion zsh -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n $found ]]; then _describe muster found; else _files; fi
}
if [[ $funcstack[1] == _muster ]]; then _muster "$@"; else compdef _muster muster; fi
)";

constexpr char kFishScript[] = R"(# Completion of muster for fish, from 'muster completion fish'.
function __muster_complete
    set -l words (commandline -opc)
    set -l last (commandline -ct)
    set -l found (muster completion fish -- $words[2..] "$last" 2>/dev/null)
    if test (count $found) -gt 0
        printf '%s\n' $found
    else
        __fish_complete_path "$last"
    end
end
complete -c muster -f -a '(__muster_complete)'
)";

constexpr std::pair<std::string_view, const char*> kScripts[] = {
    {"bash", kBashScript}, {"zsh", kZshScript}, {"fish", kFishScript}};

class Completer {
 public:
  explicit Completer(const MemberNames& names) : names_(names) {}

  // What the last of `words` can become. The words are a command line without the program's name.
  // If there is no suggestion, the shell completes file names.
  std::vector<Suggestion> Complete(const std::vector<std::string>& words);

 private:
  void Pass(const std::string& word);
  const OptionDef* FindFlag(std::string_view flag) const;
  void Add(std::string word, std::string_view help);
  void AddFlags();
  void AddCommands();
  void AddValues(const std::string& value_name, const std::string& prefix);
  void AddArguments();

  const MemberNames& names_;
  GlobalOptions unused_;
  std::vector<OptionDef> flags_ = GlobalDefs(&unused_);  // those of `command_` come before these
  const std::vector<CommandDef> commands_ = CommandDefs();

  // What the words before the last one say.
  std::string named_;                    // "keys list", or "keys"
  const CommandDef* command_ = nullptr;  // null: its name is not complete
  const OptionDef* flag_ = nullptr;      // set: its value follows
  bool has_no_more_flags_ = false;       // after "--"

  std::string last_;
  std::vector<Suggestion> found_;
};

void Completer::Pass(const std::string& word) {
  if (flag_ != nullptr) {
    if (word != "=") flag_ = nullptr;  // bash makes three words of "--flag=value"
  } else if (word == "--") {
    has_no_more_flags_ = true;
  } else if (word.starts_with('-') && !has_no_more_flags_) {
    const OptionDef* const flag = FindFlag(word);
    if (flag != nullptr && !flag->value.empty()) flag_ = flag;
  } else if (command_ == nullptr && !(named_.empty() && word == "help")) {
    named_ += (named_.empty() ? "" : " ") + word;
    const auto it = std::find_if(commands_.begin(), commands_.end(),
                                 [this](const CommandDef& def) { return def.text.name == named_; });
    if (it == commands_.end()) return;
    command_ = &*it;
    flags_.insert(flags_.begin(), it->options.begin(), it->options.end());
    std::erase_if(flags_, std::mem_fn(&OptionDef::is_positional));
  }
}

const OptionDef* Completer::FindFlag(std::string_view flag) const {
  for (const OptionDef& def : flags_) {
    if (def.flag() == flag || def.flags.substr(0, 2) == flag) return &def;
  }
  return nullptr;
}

// The description is the help text up to its first semicolon.
void Completer::Add(std::string word, std::string_view help) {
  if (!word.starts_with(last_)) return;
  found_.push_back({std::move(word), std::string(help.substr(0, help.find(';')))});
}

void Completer::AddFlags() {
  for (const OptionDef& def : flags_) Add(def.flag(), def.help);
  Add("--help", "show the help text");
}

void Completer::AddCommands() {
  for (const CommandDef& def : commands_) {
    if (def.group() == named_) {
      Add(def.word(), def.text.summary);
    } else if (named_.empty() && (found_.empty() || found_.back().word != def.group())) {
      Add(def.group(), "has commands of its own");
    }
  }
}

void Completer::AddValues(const std::string& value_name, const std::string& prefix) {
  for (const auto& [name, values] : kValues) {
    if (name != value_name) continue;
    for (const auto value : absl::StrSplit(values, ' ')) Add(prefix + std::string(value), "");
  }
}

void Completer::AddArguments() {
  if (std::count(std::begin(kAskForMember), std::end(kAskForMember), named_) > 0) {
    for (std::string& name : names_()) Add(std::move(name), "");
  }
  for (const OptionDef& def : command_->options) {
    if (def.is_positional()) AddValues(def.flags, "");
  }
  if (named_ == "man") {
    named_.clear();
    AddCommands();
  }
  if (found_.empty() && last_.empty() && !has_no_more_flags_) AddFlags();
}

std::vector<Suggestion> Completer::Complete(const std::vector<std::string>& words) {
  for (auto it = words.begin(); it + 1 != words.end(); ++it) Pass(*it);
  last_ = flag_ != nullptr && words.back() == "=" ? "" : words.back();
  const size_t equals = last_.find('=');
  if (flag_ != nullptr) {
    AddValues(flag_->value, "");
  } else if (last_.starts_with('-') && !has_no_more_flags_) {
    const OptionDef* const flag =
        equals == std::string::npos ? nullptr : FindFlag(last_.substr(0, equals));
    if (flag != nullptr) {
      AddValues(flag->value, last_.substr(0, equals + 1));
    } else {
      AddFlags();
    }
  } else if (command_ == nullptr) {
    AddCommands();
  } else {
    AddArguments();
  }
  return std::move(found_);
}

// A line of what the shell's script reads.
std::string LineFor(std::string_view shell, const Suggestion& suggestion) {
  if (shell == "bash" || suggestion.description.empty()) return suggestion.word;
  if (shell == "fish") return suggestion.word + "\t" + suggestion.description;
  return absl::StrReplaceAll(suggestion.word, {{":", "\\:"}}) + ":" + suggestion.description;
}

// Prints the script for a shell. It calls this command again at each completion, so it never gets
// out of date. With words, prints their suggestions as this shell's script expects them.
Outcome RunCompletion(Outside& outside, const CompletionOptions& options) {
  const auto* const script =
      std::find_if(std::begin(kScripts), std::end(kScripts),
                   [&options](const auto& entry) { return entry.first == options.shell; });
  if (script == std::end(kScripts)) {
    return Failure{ExitCode::kUsage, "unknown shell '" + options.shell + "'",
                   DidYouMean(options.shell, {"bash", "zsh", "fish"}),
                   "muster completion bash, zsh or fish"};
  }
  if (options.words.empty()) {
    outside.output.Data(script->second);
    return ExitCode::kOk;
  }
  for (const Suggestion& each : Completer(outside.member_names).Complete(options.words)) {
    outside.output.DataLine(LineFor(options.shell, each));
  }
  return ExitCode::kOk;
}

const CommandText kCompletionText = {"completion", "SHELL",
                                     "print the completion for bash, zsh or fish",
                                     R"(  muster completion bash > /etc/bash_completion.d/muster
  source <(muster completion bash)                  for this shell; zsh does the same
  muster completion fish > ~/.config/fish/completions/muster.fish
)",
                                     R"(The Debian package installs it for all three shells.

With '--' and the words of a command line, it prints what the last word can become.
)"};

}  // namespace

CommandDef CompletionCommand() {
  const auto values = std::make_shared<CompletionOptions>();
  return {kCompletionText,
          values,
          {Required("SHELL", &values->shell), {"WORD", "", "", &values->words}},
          RunCompletion};
}

}  // namespace muster::cli
