// The commands and the global flags, and how they are read. Only this file includes CLI11. It gives
// CLI11 the options of all commands, adds values from the environment and the config file, and
// turns CLI11's errors into Failures.

#include "src/cli/command_line.h"

#include <sys/stat.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/strings.h"
#include "src/base/version.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/feed/feed.h"
#include "src/cli/help.h"
#include "src/cli/misspelled_variables.h"
#include "src/cli/retype.h"
#include "src/cli/run/supervisor.h"
#include "src/cli/settings/agent_options.h"
#include "src/cli/settings/config_file.h"
#include "src/cli/settings/config_folder.h"
#include "src/cli/settings/sim.h"
#include "src/cli/wrong_words.h"
#include "src/runtime/peer_target.h"

namespace muster::cli {
namespace {

template <typename Enum>
Setter Choice(std::map<std::string, Enum> choices, Enum* out) {
  return [choices = std::move(choices), out](const std::string& text) -> std::string {
    const auto it = choices.find(text);
    if (it != choices.end()) {
      *out = it->second;
      return {};
    }
    std::string names;
    for (const auto& [name, value] : choices) names += (names.empty() ? "" : ", ") + name;
    return "'" + text + "' is not one of " + names;
  };
}

Setter FormatSetter(OutputOptions* out) {
  const Setter set = Choice<Format>({{"table", Format::kTable},
                                     {"wide", Format::kWide},
                                     {"json", Format::kJson},
                                     {"jsonl", Format::kJsonl},
                                     {"name", Format::kName},
                                     {"address", Format::kName}},
                                    &out->format);
  return [set, out](const std::string& text) {
    out->addresses = text == "address";
    return set(text);
  };
}

// The values of a list in its variable. A command of --join has commas of its own, so it takes the
// rest of the text.
std::vector<std::string> SplitVariable(const OptionDef& def, std::string_view text) {
  for (size_t at = 0; def.flags == "--join" && at < text.size();) {
    const size_t end = std::min(text.find(',', at), text.size());
    if (runtime::PeerTarget::IsCommand(text.substr(at, end - at))) {
      std::vector<std::string> values = SplitAtCommas(text.substr(0, at));
      values.emplace_back(text.substr(at));
      return values;
    }
    at = end + 1;
  }
  return SplitAtCommas(text);
}

// Since version 2.4, CLI11 refuses ':' and '=' in the name of a positional argument.
std::string NameForParser(const OptionDef& def) {
  return absl::StrReplaceAll(def.flags, {{":", "_"}, {"=", "_"}});
}

// A list from a flag or variable replaces the list in the config file. Returns a warning if entries
// of `item` are lost in this way. A tag that only gets another value is not lost.
std::optional<std::string> WarnOfHiddenEntries(const OptionDef& def, const ConfigItem& item,
                                               const agent::Config& config,
                                               const std::string& path) {
  const auto origin = config.origins.find(def.flag());
  if (origin == config.origins.end() || origin->second.starts_with("file")) return std::nullopt;
  const bool is_tag = item.key == "tag";
  const auto name_of = [is_tag](const std::string& entry) {
    return is_tag ? entry.substr(0, entry.find('=')) : entry;
  };
  std::set<std::string> hidden;
  for (const std::string& entry : item.values) hidden.insert(name_of(entry));
  for (const std::string& entry : *std::get<std::vector<std::string>*>(def.target)) {
    hidden.erase(name_of(entry));
  }
  if (is_tag && !config.zone.empty()) hidden.erase("zone");
  if (hidden.empty()) return std::nullopt;
  const std::string source = origin->second == "flag" ? def.flag() : def.env();
  // Entries are only counted, because a command in `join` can contain a secret.
  const std::string lost = is_tag ? "these tags are ignored: " + absl::StrJoin(hidden, ", ")
                           : hidden.size() == 1
                               ? "1 entry is ignored"
                               : absl::StrCat(hidden.size(), " entries are ignored");
  return absl::StrCat(source, " replaces all of ", is_tag ? "the tags" : "'" + item.key + "'",
                      " in the config file (line ", item.line, " of ", path, "), so ", lost,
                      "; give all values either in the file or with ", source);
}

class Parser {
 public:
  explicit Parser(const Sources& sources);
  Parsed Parse();
  // Whether the arguments alone are a good command line, or ask for a text.
  bool Accepts();

 private:
  // An option and its definition. The pointers stay valid as long as the Parser.
  struct Bound {
    const OptionDef* def;
    CLI::Option* option;
    const CommandDef* command;  // null: a global option
    bool is_from_file = false;
  };

  CLI::App* AddCommand(const CommandDef& command);
  void Bind(CLI::App* app, const OptionDef& def, const CommandDef* command);
  // Whether the selected command has this option.
  bool Applies(const Bound& bound) const {
    return bound.command == nullptr || bound.command == Selected();
  }
  const CommandDef* Selected() const;
  std::string SelectedGroup() const;
  std::string HelpCommand() const;
  Failure UnknownCommand(const std::string& word) const;
  std::vector<std::string> KnownFlags() const;
  std::vector<std::string> Arguments() const;
  bool IsHelpAMistake() const;
  std::optional<Failure> EmptyValue() const;
  std::optional<Failure> Unknown() const;
  std::optional<Failure> TakeProgram(std::vector<std::string>* program) const;
  Failure FailureOf(const CLI::Error& error) const;
  Failure Corrected(const Failure& failure) const;
  void NoteFlags();
  std::vector<std::string> RepeatedFlags() const;
  std::vector<std::string> MisspelledVariables() const;
  void ApplyEnvironment();
  std::vector<Failure> ApplyFile();
  std::optional<Failure> ApplyItem(const ConfigItem& item, const std::string& path);

  const Sources& sources_;
  GlobalOptions global_;
  const std::vector<OptionDef> globals_;
  const std::vector<CommandDef> commands_;
  CLI::App app_;
  std::vector<CLI::App*> apps_;  // in the order of commands_
  std::vector<Bound> bound_;
  SettingsOptions* settings_ = nullptr;  // of the selected command, if it has them
};

Parser::Parser(const Sources& sources)
    : sources_(sources),
      globals_(GlobalDefs(&global_)),
      commands_(CommandDefs()),
      app_("", "muster") {
  app_.require_subcommand(1);
  app_.set_help_flag("-h,--help");
  app_.set_version_flag("--version", std::string("muster ") + kVersion);
  for (const OptionDef& def : globals_) Bind(&app_, def, nullptr);
  for (const CommandDef& command : commands_) {
    apps_.push_back(AddCommand(command));
    for (const OptionDef& def : command.options) Bind(apps_.back(), def, &command);
  }
}

CLI::App* Parser::AddCommand(const CommandDef& command) {
  CLI::App* parent = &app_;
  if (const std::string group = command.group(); !group.empty()) {
    const std::vector<CLI::App*> found =
        app_.get_subcommands([&group](const CLI::App* app) { return app->get_name() == group; });
    parent = found.empty() ? app_.add_subcommand(group) : found[0];
    if (found.empty()) {
      parent->require_subcommand(1);
      parent->fallthrough();
    }
  }
  CLI::App* const app = parent->add_subcommand(command.word());
  app->fallthrough();  // global flags can also stand after the command
  return app;
}

void Parser::Bind(CLI::App* app, const OptionDef& def, const CommandDef* command) {
  CLI::Option* option = nullptr;
  if (auto* const flag = std::get_if<bool*>(&def.target)) {
    option = app->add_flag(def.flags, **flag);
  } else if (auto* const list = std::get_if<std::vector<std::string>*>(&def.target)) {
    option = app->add_option(NameForParser(def), **list);
    if (!def.is_positional()) option->allow_extra_args(false);
  } else {
    const auto set = [&def](const std::string& text) {
      if (def.required && text.empty()) throw CLI::RequiredError(def.flag());
      if (auto* const target = std::get_if<std::string*>(&def.target)) {
        **target = text;
        return;
      }
      const std::string problem = std::get<Setter>(def.target)(text);
      if (!problem.empty()) throw CLI::ValidationError(def.flag(), problem);
    };
    option = app->add_option_function<std::string>(NameForParser(def), set);
    option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    if (def.adds_up) option->join(',');
  }
  option->required(def.required);
  bound_.push_back({&def, option, command});
}

// The command on the command line, null if there is none.
const CommandDef* Parser::Selected() const {
  for (size_t i = 0; i < commands_.size(); ++i) {
    if (apps_[i]->parsed()) return &commands_[i];
  }
  return nullptr;
}

// The group on the command line, empty if there is none.
std::string Parser::SelectedGroup() const {
  for (const CommandDef& command : commands_) {
    const std::string group = command.group();
    if (!group.empty() && app_.get_subcommand(group)->parsed()) return group;
  }
  return "";
}

std::string Parser::HelpCommand() const {
  const CommandDef* const command = Selected();
  const std::string named = command == nullptr ? SelectedGroup() : command->text.name;
  return named.empty() ? "muster --help" : "muster " + named + " --help";
}

// The long flags of the selected command, and the global ones.
std::vector<std::string> Parser::KnownFlags() const {
  std::vector<std::string> flags = {"--help", "--version"};
  const auto add = [&](const std::vector<OptionDef>& defs) {
    for (const OptionDef& def : defs) {
      if (!def.is_positional()) flags.push_back(def.flag());
    }
  };
  if (const CommandDef* const command = Selected()) add(command->options);
  add(globals_);
  return flags;
}

// Finds "--flag=" and "--flag ''". After "--flag=", CLI11 would take the next argument as the
// value. A shell makes "--flag ''" from an unset variable.
std::optional<Failure> Parser::EmptyValue() const {
  std::string flag;  // the previous argument, if it is a flag without a value
  for (const std::string& arg : sources_.args) {
    if (arg == "--") break;
    const bool is_flag = arg.size() > 2 && arg.starts_with("--");
    if (is_flag && arg.size() > 3 && arg.find('=') == arg.size() - 1) {
      flag = arg.substr(0, arg.size() - 1);
    } else if (!arg.empty() || flag.empty()) {
      flag = is_flag && arg.find('=') == std::string::npos ? arg : "";
      continue;
    }
    return Failure{errors::kBadUsage, flag + " has an empty value", "",
                   "omit the flag to use its default"};
  }
  return std::nullopt;
}

Failure Parser::UnknownCommand(const std::string& word) const {
  const std::string group = SelectedGroup();
  const std::string typed = group.empty() ? word : group + " " + word;
  std::vector<std::string> names;
  for (const CommandDef& command : commands_) {
    if (group.empty() && !command.group().empty()) names.push_back(command.group());
    if (command.group() == group) names.push_back(command.text.name);
  }
  return {errors::kBadUsage, "unknown command '" + typed + "'", DidYouMean(typed, names),
          HelpCommand()};
}

// The first argument that no option took, if there is one.
std::optional<Failure> Parser::Unknown() const {
  std::vector<std::string> rest = app_.remaining(/*recurse=*/true);
  std::erase(rest, "--");
  if (rest.empty()) return std::nullopt;
  const auto is_flag = [](const std::string& arg) { return arg.size() > 1 && arg[0] == '-'; };
  const auto word = std::find_if_not(rest.begin(), rest.end(), is_flag);
  if (Selected() == nullptr && word != rest.end()) return UnknownCommand(*word);
  if (!is_flag(rest[0])) {
    // This can be a datastore URL without its flag: do not print its password.
    const size_t scheme = rest[0].find("://");
    const std::string shown =
        scheme == std::string::npos ? rest[0] : rest[0].substr(0, scheme) + "://...";
    return Failure{errors::kBadUsage, "unexpected argument '" + shown + "'", "", HelpCommand()};
  }
  const std::string flag = rest[0].substr(0, rest[0].find('='));
  return Failure{errors::kBadUsage, "unknown flag '" + flag + "'", DidYouMean(flag, KnownFlags()),
                 HelpCommand()};
}

Failure Parser::FailureOf(const CLI::Error& error) const {
  if (std::optional<Failure> unknown = Unknown()) return *unknown;
  if (Selected() == nullptr) {
    const std::string group = SelectedGroup();
    return {errors::kBadUsage,
            group.empty() ? "no command given" : "'" + group + "' needs a command", "",
            HelpCommand()};
  }
  std::string what = error.what();
  for (const OptionDef& def : Selected()->options) {
    absl::StrReplaceAll({{NameForParser(def), def.flags}}, &what);
  }
  return {errors::kBadUsage, what, "", HelpCommand()};
}

// A better failure, if the arguments have a word that people know from other programs.
Failure Parser::Corrected(const Failure& failure) const {
  const auto accepts = [this](const std::vector<std::string>& args) {
    Sources other = sources_;
    other.args = args;
    return Parser(other).Accepts();
  };
  return CorrectWrongWords(sources_.args, commands_, globals_, accepts).value_or(failure);
}

// The command of `muster run`, exactly as it was typed. CLI11 would make a list of "[a,b]".
std::optional<Failure> Parser::TakeProgram(std::vector<std::string>* program) const {
  const auto dashes = std::find(sources_.args.begin(), sources_.args.end(), "--");
  if (dashes == sources_.args.end()) {
    return Failure{errors::kBadUsage, "there is no '--' before the command",
                   "'--' separates Muster's flags from the command and its flags",
                   "muster run --service web:8080 -- ./server"};
  }
  program->assign(dashes + 1, sources_.args.end());
  return std::nullopt;
}

// Remembers which options of the agent were flags.
void Parser::NoteFlags() {
  for (const Bound& bound : bound_) {
    if (Applies(bound) && bound.def->layers == Layers::kEnvironmentAndFile &&
        bound.option->count() > 0) {
      settings_->agent.origins[bound.def->flag()] = "flag";
    }
  }
}

std::vector<std::string> Parser::RepeatedFlags() const {
  std::vector<std::string> flags;
  for (const Bound& bound : bound_) {
    const OptionDef& def = *bound.def;
    if (def.is_list() || def.adds_up || std::holds_alternative<bool*>(def.target)) continue;
    if (bound.option->count() > 1) flags.push_back(def.flag());
  }
  return flags;
}

// If a flag or the correct variable sets a setting, a similar variable probably belongs to the
// user's own script.
std::vector<std::string> Parser::MisspelledVariables() const {
  std::set<std::string> known;
  std::vector<UnsetVariable> unset;
  for (const Bound& bound : bound_) {
    if (bound.def->layers == Layers::kNone) continue;
    known.insert(bound.def->env());
    if (Applies(bound) && (bound.option->count() == 0 || bound.is_from_file)) {
      unset.push_back({bound.def->env(), absl::StrJoin(bound.option->results(), ",")});
    }
  }
  return WarnOfMisspelledVariables(sources_.environment, known, unset);
}

void Parser::ApplyEnvironment() {
  for (const Bound& bound : bound_) {
    if (!Applies(bound) || bound.def->layers == Layers::kNone) continue;
    if (bound.option->count() > 0) continue;
    const std::optional<std::string> value = sources_.env(bound.def->env());
    if (!value || value->empty()) continue;
    bound.option->add_result(bound.def->is_list() ? SplitVariable(*bound.def, *value)
                                                  : std::vector<std::string>{*value});
    bound.option->run_callback();
    if (settings_ == nullptr) continue;
    settings_->agent.origins[bound.def->flag()] = "environment " + bound.def->env();
  }
}

std::optional<Failure> Parser::ApplyItem(const ConfigItem& item, const std::string& path) {
  const std::string where = "line " + std::to_string(item.line) + " of " + path;
  std::vector<std::string> keys;
  for (Bound& bound : bound_) {
    if (!Applies(bound) || bound.def->layers != Layers::kEnvironmentAndFile) continue;
    keys.push_back(bound.def->key());
    if (keys.back() != item.key) continue;
    if (item.is_list && !bound.def->is_list()) {
      return Failure{errors::kBadConfigFile, "'" + item.key + "' takes one value, not a list",
                     where, item.key + " = \"...\""};
    }
    const bool is_switch = std::holds_alternative<bool*>(bound.def->target);
    if (is_switch && item.values[0] != "true" && item.values[0] != "false") {
      return Failure{errors::kBadConfigFile, "bad value for '" + item.key + "'", where,
                     item.key + " = true, or false"};
    }
    if (bound.option->count() > 0 || item.values.empty()) return std::nullopt;
    bound.is_from_file = true;
    bound.option->add_result(item.values);
    bound.option->run_callback();
    settings_->agent.origins[bound.def->flag()] =
        "file " + path + ", line " + std::to_string(item.line);
    return std::nullopt;
  }
  const std::string hint = DidYouMean(item.key, keys);
  return Failure{errors::kBadConfigFile, "unknown key '" + item.key + "' in the config file",
                 where + (hint.empty() ? "" : "; ") + hint, "'muster agent --help' lists all keys"};
}

// Returns the problems of the config file, in its order.
std::vector<Failure> Parser::ApplyFile() {
  if (!settings_->file.empty()) settings_->agent.config_file = settings_->file;
  if (settings_->agent.config_file.empty() && sources_.default_config_file) {
    settings_->agent.config_file = sources_.default_config_file(settings_->agent);
  }
  if (settings_->agent.config_file.empty()) return {};
  const std::string path = sources_.from_user_folder(settings_->agent.config_file);
  std::set<std::string> settings;
  for (const Bound& bound : bound_) {
    if (Applies(bound) && bound.def->layers == Layers::kEnvironmentAndFile) {
      settings.insert(bound.def->key());
    }
  }
  Result<ConfigFile> file = ReadConfigFile(path, settings);
  settings_->is_file_unread = !file.ok() || file->is_foreign;
  if (!file.ok()) {
    Failure failure = WithSudo(file.failure(), global_.output.sudo);
    if (failure.Is(errors::kNoSuchFile)) {
      failure.what = HideValue(failure.what, settings_->agent.config_file);
    }
    return {failure};
  }
  for (const ConfigItem& item : file->items) {
    if (file->has_too_many_problems() && item.line >= file->problems.rbegin()->first) break;
    if (item.key == "tag") settings_->agent.has_tags_in_file = true;
    std::optional<Failure> failure = ApplyItem(item, path);
    if (failure) file->Report(item.line, *std::move(failure));
  }
  for (const ConfigItem& item : file->items) {
    const OptionDef* const def = FlagIn(Selected()->options, "--" + item.key);
    if (def == nullptr || !def->is_list()) continue;
    std::optional<std::string> warning = WarnOfHiddenEntries(*def, item, settings_->agent, path);
    if (warning) file->warnings.push_back(*std::move(warning));
  }
  AddFolderFiles(path, &*file);
  settings_->unread_tables = std::move(file->unread_tables);
  settings_->agent.warnings = std::move(file->warnings);
  settings_->agent.handlers = std::move(file->handlers);
  settings_->agent.services = std::move(file->services);
  std::vector<Failure> problems;
  for (auto& [line, failure] : file->problems) problems.push_back(std::move(failure));
  return problems;
}

// The arguments in reverse order, as CLI11 needs them. `muster help COMMAND` means
// `muster COMMAND --help`.
std::vector<std::string> Parser::Arguments() const {
  std::vector<std::string> args(sources_.args.rbegin(), sources_.args.rend());
  if (!args.empty() && args.back() == "help") {
    args.pop_back();
    args.insert(args.begin(), "--help");
  }
  return args;
}

// For a call for help with unknown arguments: whether they matter. They do if they stand for the
// command, or if CLI11 has only found the -h of a word such as "-http-addr".
bool Parser::IsHelpAMistake() const {
  const std::vector<std::string> args = Arguments();
  const auto given = [&args](const char* flag) {
    return std::count(args.begin(), args.end(), flag);
  };
  if (given("--help") + given("-help") + given("-h") == 0) return true;
  const std::vector<std::string> rest = app_.remaining(/*recurse=*/true);
  return Selected() == nullptr && std::any_of(rest.begin(), rest.end(), [](const std::string& arg) {
           return !arg.starts_with('-');
         });
}

bool Parser::Accepts() {
  if (EmptyValue()) return false;
  try {
    app_.parse(Arguments());
  } catch (const CLI::Success&) {
    return !Unknown() || !IsHelpAMistake();
  } catch (const CLI::Error&) {
    return false;
  }
  if (Selected()->program != nullptr && TakeProgram(Selected()->program)) return false;
  return !CheckOptions({*Selected(), global_});
}

Parsed Parser::Parse() {
  if (std::optional<Failure> failure = EmptyValue()) return *failure;
  try {
    app_.parse(Arguments());
    if (Selected()->program != nullptr) {
      if (std::optional<Failure> failure = TakeProgram(Selected()->program)) return *failure;
    }
    settings_ = Selected()->ValuesAs<SettingsOptions>();
    global_.output.sudo = SudoFor(*Selected(), globals_, sources_);
    NoteFlags();
    ApplyEnvironment();
    if (global_.timeout_given && !Selected()->keeps_signals && sources_.on_time_limit) {
      GlobalOptions limited = global_;
      limited.timeout += Selected()->overtime();
      sources_.on_time_limit(limited);
    }
    if (settings_ != nullptr) {
      std::vector<Failure> problems = ApplyFile();
      if (!settings_->problems && !problems.empty()) return problems[0];
      settings_->problems = std::move(problems);
    }
  } catch (const CLI::CallForHelp&) {
    const std::optional<Failure> unknown = Unknown();
    if (unknown && IsHelpAMistake()) return Corrected(*unknown);
    if (const CommandDef* const command = Selected()) return CommandHelp(*command);
    const std::string group = SelectedGroup();
    return group.empty() ? ProgramHelp(commands_, globals_) : GroupHelp(group, commands_);
  } catch (const CLI::CallForVersion& version) {
    return std::string(version.what()) + "\n";
  } catch (const CLI::Error& error) {
    return Corrected(FailureOf(error));
  }
  CommandLine line = {*Selected(), global_, RepeatedFlags()};
  // The agent's warnings go to its log.
  std::ranges::copy(MisspelledVariables(),
                    std::back_inserter(settings_ ? settings_->agent.warnings : line.warnings));
  return line;
}

// An argument that the parser refuses can be a token without its flag, or behind a wrong one.
void HideRefusedArguments(const std::vector<std::string>& args, Failure* failure) {
  for (std::string_view value : args) {
    if (value.starts_with('-'))
      value.remove_prefix(std::min(value.find('='), value.size() - 1) + 1);
    for (std::string* part : {&failure->what, &failure->fact, &failure->remedy}) {
      *part = HideValue(*part, value);
    }
  }
}

}  // namespace

std::vector<OptionDef> GlobalDefs(GlobalOptions* g) {
  return {
      {"--agent", "URL",
       "the agent to connect to: a socket path, HOST:PORT or https://HOST:PORT; default: the agent "
       "on this host",
       &g->agent, Layers::kEnvironment},
      {"--token-file", "FILE", "authenticate with the access token in this file", &g->token_file,
       Layers::kEnvironment},
      {"-o,--output", "FORMAT",
       "table (default), wide, json, jsonl (one object per line), name, or address (of services)",
       FormatSetter(&g->output)},
      {"--no-headers", "", "print table rows without the header and summary",
       &g->output.no_headers},
      {"--color", "WHEN", "auto (default: on a terminal, unless NO_COLOR is set), always or never",
       Choice<ColorMode>({{"auto", ColorMode::kAuto},
                          {"always", ColorMode::kAlways},
                          {"never", ColorMode::kNever}},
                         &g->output.color)},
      {"--timeout", "DURATION",
       "time limit for the command; default: 10s, but 5s for the responses to 'query', and no "
       "limit for --watch, 'events' and 'feed'",
       [g](const std::string& text) {
         std::optional<Duration> limit;
         std::string problem = SpanSetter(&limit)(text);
         g->timeout = *limit;
         g->timeout_given = true;
         return problem;
       }},
      {"-q,--quiet", "", "print only errors on standard error", &g->output.quiet},
      {"-v,--verbose", "", "print each request that is sent to the agent", &g->output.verbose},
  };
}

std::vector<CommandDef> CommandDefs() {
  std::vector<CommandDef> all;
  const char* topic = "Inspect the cluster";
  const auto add = [&](const char* page, std::vector<CommandDef> commands) {
    for (CommandDef& command : commands) {
      command.topic = topic;
      command.page = page;
      all.push_back(std::move(command));
    }
  };
  add("commands.md", {MembersCommand(), MemberCommand(), StatusCommand(), WaitCommand()});
  add("monitoring.md", {PageCommand()});
  topic = "Run and manage the local agent";
  add("configuration.md", {AgentCommand()});
  add("start.md", {JoinCommand()});
  add("configuration.md", {TagsSetCommand(), TagsRemoveCommand(), ReloadCommand()});
  add("upgrading.md", {RestartCommand()});
  add("operating.md", {AwayCommand(), LeaveCommand()});
  topic = "Troubleshooting";
  add("trouble.md",
      {DoctorCommand(), WhyCommand(), HistoryCommand(), PingCommand(), ReachabilityCommand()});
  topic = "Service discovery and load balancers";
  add("services.md",
      {ServicesCommand(), RunProgramCommand(), MaintenanceCommand(), DeregisterCommand()});
  add("load-balancers.md", {FeedCommand()});
  add("owners.md", {OwnerCommand(), OwnersCommand()});
  topic = "Events";
  add("events.md", {EventsCommand(), SendCommand(), RetainedCommand(), CursorsListCommand(),
                    CursorsRemoveCommand()});
  topic = "Queries";
  add("queries.md", {QueryCommand()});
  topic = "Remove decommissioned hosts";
  add("operating.md", {ForceLeaveCommand()});
  add("datastores.md", {PresenceListCommand(), PresencePurgeCommand()});
  topic = "Encryption keys";
  add("keys.md", {KeysListCommand(), KeysAddCommand(), KeysUseCommand(), KeysRemoveCommand(),
                  KeysRotateCommand(), KeysReplaceCommand(), KeygenCommand()});
  topic = "Check and simulate settings";
  add("configuration.md", {ConfigCheckCommand(), ConfigShowCommand()});
  add("simulating.md", {ExplainCommand(), SimCommand()});
  topic = "Shell completion, man pages and version";
  add("commands.md", {CompletionCommand(), ManCommand(), VersionCommand()});
  return all;
}

Parsed ParseCommandLine(const Sources& sources) {
  Parsed parsed = Parser(sources).Parse();
  if (auto* const failure = std::get_if<Failure>(&parsed)) {
    HideRefusedArguments(sources.args, failure);
  }
  const auto* const line = std::get_if<CommandLine>(&parsed);
  auto* const settings = line != nullptr ? line->command.ValuesAs<SettingsOptions>() : nullptr;
  if (settings != nullptr && !settings->agent.config_file.empty()) {
    const std::string path = sources.from_user_folder(settings->agent.config_file);
    settings->agent.reload = [sources, path]() -> absl::StatusOr<agent::Config> {
      // The agent's loop would wait for a writer.
      if (struct stat info{}; stat(path.c_str(), &info) == 0 && S_ISFIFO(info.st_mode)) {
        return Error(errors::kBadPath,
                     "cannot reload the config file " + path + ": it is a pipe, not a regular file")
            .WithKind(errors::Kind::kInvalidArgument);
      }
      const Parsed again = ParseCommandLine(sources);
      if (const auto* const fresh = std::get_if<CommandLine>(&again)) {
        return std::move(fresh->command.ValuesAs<SettingsOptions>()->agent);
      }
      const Failure* const failure = std::get_if<Failure>(&again);
      return failure != nullptr ? Error(*failure) : Error(errors::kBadUsage, "not a command line");
    };
  }
  return parsed;
}

std::optional<Failure> CheckOptions(const CommandLine& line) {
  if (line.global.output.addresses && !line.command.has_addresses) {
    return Failure{errors::kBadUsage, "this command cannot print addresses",
                   "'-o address' is only for 'muster services', 'muster owner' and 'muster owners'",
                   "-o wide"};
  }
  return line.command.check ? line.command.check() : std::nullopt;
}

}  // namespace muster::cli
