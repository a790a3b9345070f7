#include "src/cli/retype.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "src/base/strings.h"

namespace muster::cli {
namespace {

// Their requests need the right `operate`, which the group of the socket does not have.
constexpr std::string_view kOperatingCommands[] = {
    "join",     "leave",       "force-leave", "away",         "tags set",       "tags rm",
    "reload",   "restart",     "ping",        "reachability", "presence purge", "keys add",
    "keys use", "keys remove", "keys rotate", "keys replace"};
// Their arguments can be a key, a payload, or those of another program.
constexpr std::string_view kDiscreetCommands[] = {
    "keys add", "keys use", "keys remove", "keys replace", "send", "query", "run"};

// A word with a blank is a command for a shell, which can hold a token.
bool MayBeSecret(const std::string& word) {
  return IsSecretUrl(word) || word.find(' ') != std::string::npos;
}

}  // namespace

std::string ShellCommandLine(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) line += (line.empty() ? "" : " ") + ShellWord(word);
  return line;
}

bool IsSecretUrl(const std::string& word) {
  const size_t scheme = word.find("://");
  return scheme != std::string::npos && word.find_first_of("@?", scheme) != std::string::npos;
}

Sudo SudoFor(const CommandDef& command, const std::vector<OptionDef>& globals,
             const Sources& sources) {
  const std::string_view name = command.text.name;
  // An agent must read its files as the user that it runs as.
  if (name == "agent") return {};
  std::vector<std::string> words = {"sudo"};
  // sudo clears the environment.
  for (const std::vector<OptionDef>* const defs : {&globals, &command.options}) {
    for (const OptionDef& def : *defs) {
      if (def.layers == Layers::kNone) continue;
      const std::string value = sources.env(def.env()).value_or("");
      if (value.empty()) continue;
      if (words.size() == 1) words.emplace_back("env");
      words.push_back(def.env() + "=" + value);
    }
  }
  words.push_back(sources.program);
  words.insert(words.end(), sources.args.begin(), sources.args.end());
  const bool is_discreet =
      std::ranges::count(kDiscreetCommands, name) > 0 || std::ranges::any_of(words, MayBeSecret);
  return {is_discreet ? kSameWithSudo : ShellCommandLine(words),
          std::ranges::count(kOperatingCommands, name) == 0};
}

}  // namespace muster::cli
