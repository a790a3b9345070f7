#include "src/cli/completion.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "src/cli/command_line.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

// Values that the help text of a flag lists, by the name of the value.
constexpr std::pair<std::string_view, std::string_view> kValues[] = {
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
  explicit Completer(const MemberNames& names)
      : names_(names), globals_(GlobalDefs(&unused_)), commands_(CommandDefs()) {}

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
  const std::vector<OptionDef> globals_;
  const std::vector<CommandDef> commands_;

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
    if (it != commands_.end()) command_ = &*it;
  }
}

const OptionDef* Completer::FindFlag(std::string_view flag) const {
  const auto is_it = [flag](const OptionDef& def) {
    return !def.is_positional() && (def.flag() == flag || def.flags.substr(0, 2) == flag);
  };
  if (command_ != nullptr) {
    const auto it = std::find_if(command_->options.begin(), command_->options.end(), is_it);
    if (it != command_->options.end()) return &*it;
  }
  const auto it = std::find_if(globals_.begin(), globals_.end(), is_it);
  return it == globals_.end() ? nullptr : &*it;
}

// The description is the help text up to its first semicolon.
void Completer::Add(std::string word, std::string_view help) {
  if (!word.starts_with(last_)) return;
  found_.push_back({std::move(word), std::string(help.substr(0, help.find(';')))});
}

void Completer::AddFlags() {
  const auto add = [this](const std::vector<OptionDef>& defs) {
    for (const OptionDef& def : defs) {
      if (!def.is_positional()) Add(def.flag(), def.help);
    }
  };
  if (command_ != nullptr) add(command_->options);
  add(globals_);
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
    for (std::string_view rest = values; !rest.empty();) {
      const size_t end = std::min(rest.find(' '), rest.size());
      Add(prefix + std::string(rest.substr(0, end)), "");
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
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
  if (words.empty()) return {};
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
  std::string word;
  for (const char c : suggestion.word) word += c == ':' ? "\\:" : std::string(1, c);
  return word + ":" + suggestion.description;
}

}  // namespace

std::vector<Suggestion> Suggest(const std::vector<std::string>& words, const MemberNames& names) {
  return Completer(names).Complete(words);
}

ExitCode RunCompletion(Output& output, const CompletionOptions& options, const MemberNames& names) {
  const auto* const script =
      std::find_if(std::begin(kScripts), std::end(kScripts),
                   [&options](const auto& entry) { return entry.first == options.shell; });
  if (script == std::end(kScripts)) {
    return output.Fail({ExitCode::kUsage, "unknown shell '" + options.shell + "'",
                        DidYouMean(options.shell, {"bash", "zsh", "fish"}),
                        "muster completion bash, zsh or fish"});
  }
  if (options.words.empty()) {
    output.Data(script->second);
    return ExitCode::kOk;
  }
  std::string lines;
  for (const Suggestion& each : Suggest(options.words, names)) {
    lines += LineFor(options.shell, each) + "\n";
  }
  output.Data(lines);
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

CommandDef CompletionCommand() {
  const auto values = std::make_shared<CompletionOptions>();
  return {kCompletionText,
          values,
          {Required("SHELL", &values->shell), {"WORD", "", "", &values->words}},
          [](Outside& outside, const CompletionOptions& options) {
            return RunCompletion(outside.output, options, outside.member_names);
          }};
}

}  // namespace muster::cli
