#include "src/cli/retype.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "src/base/strings.h"

namespace muster::cli {
namespace {

// Commands that need the `operate` permission, which membership in the socket's group does not
// grant.
constexpr std::string_view kOperatingCommands[] = {
    "join",     "leave",       "force-leave", "away",         "tags set",       "tags rm",
    "reload",   "restart",     "ping",        "reachability", "presence purge", "keys add",
    "keys use", "keys remove", "keys rotate", "keys replace"};
// Commands whose arguments are never repeated in a hint, because they may contain an encryption
// key, a payload, or another program's arguments.
constexpr std::string_view kDiscreetCommands[] = {
    "keys add", "keys use", "keys remove", "keys replace", "send", "query", "run"};

// An argument that contains a space may be a shell command, which can contain a token.
bool MayBeSecret(const std::string& word) { return IsSecretUrl(word) || word.contains(' '); }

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
  // Do not suggest sudo for the agent, which must read its files as its own user.
  if (name == "agent") return {};
  std::vector<std::string> words = {"sudo"};
  // Pass the settings from environment variables explicitly, because sudo clears the environment.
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
