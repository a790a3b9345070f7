#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_join.h"
#include "src/agent/start/logging.h"
#include "src/agent/start/options.h"
#include "src/agent/start/preparation.h"
#include "src/agent/start/settings.h"
#include "src/api/schema/json.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/settings/agent_options.h"
#include "src/cli/settings/config_file.h"
#include "src/cli/settings/config_folder.h"
#include "src/member/services/service_settings.h"
#include "src/model/service_fields.h"
#include "src/runtime/checks/check_target.h"

namespace muster::cli {
namespace {

using api::Json;

// A longer line is not aligned with the others.
constexpr size_t kOriginColumnMax = 48;

bool IsJson(const Output& output) {
  return output.format() == Format::kJson || output.format() == Format::kJsonl;
}

// One option, one [[handler]] or one [[service]].
struct Setting {
  std::string key;
  Json value;
  std::string toml;    // one line; for a table, more lines follow
  std::string origin;  // "default", or as in agent::Config::origins
};

Setting SettingOf(const OptionDef& def, const agent::Config& config) {
  const auto origin = config.origins.find(def.flag());
  Setting setting{def.key(), {}, {}, origin == config.origins.end() ? "default" : origin->second};
  std::string value;
  if (auto* const flag = std::get_if<bool*>(&def.target)) {
    setting.value = **flag;
    value = **flag ? "true" : "false";
  } else if (auto* const list = std::get_if<std::vector<std::string>*>(&def.target)) {
    setting.value = **list;
    if (!(*list)->empty()) value = ToToml(**list);
  } else if (auto* const text = std::get_if<std::string*>(&def.target)) {
    const std::string shown = setting.key == "name" ? **text : HideSecrets(**text);
    setting.value = shown;
    if (!shown.empty()) value = ToToml(shown);
  }
  if (!value.empty()) setting.toml = setting.key + " = " + value;
  return setting;
}

Setting SettingOf(const agent::HandlerConfig& handler) {
  Setting setting{"handler", Json::object(), "[[handler]]", "file " + handler.place.file};
  std::vector<std::string> match;
  if (!handler.types.empty()) match.push_back("type = " + ToToml(handler.types));
  if (!handler.name.empty()) match.push_back("name = " + ToToml(handler.name));
  if (!handler.tags.empty()) match.push_back("tags = " + ToToml(handler.tags));
  if (!match.empty()) setting.toml += "\nmatch = { " + absl::StrJoin(match, ", ") + " }";
  setting.toml += "\nrun = " + ToToml(handler.run) + "\ntimeout = " + ToToml(handler.timeout);
  setting.value = {{"type", handler.types},
                   {"name", handler.name},
                   {"tags", handler.tags},
                   {"run", handler.run},
                   {"timeout", handler.timeout}};
  return setting;
}

Setting SettingOf(const member::ServiceConfig& service) {
  Setting setting{"service", Json::object(), "[[service]]", "file " + service.place.file};
  const std::vector<std::string> checks = runtime::SplitChecks(service.check);
  const bool is_single = checks.size() == 1;
  setting.toml += "\nname = " + ToToml(service.name) + "\nport = " + ToToml(service.port) +
                  "\ncheck = " + (is_single ? ToToml(checks[0]) : ToToml(checks)) +
                  "\nevery = " + ToToml(service.every);
  if (!service.tags.empty()) setting.toml += "\ntags = " + ToToml(service.tags);
  setting.value = {{"name", service.name},
                   {"port", service.port},
                   {"check", is_single ? Json(checks[0]) : Json(checks)},
                   {"every", service.every},
                   {"tags", service.tags}};
  const auto add = [&setting](const std::string& key, const std::string& value, bool is_switch) {
    setting.toml += "\n" + key + " = " + (is_switch ? value : ToToml(value));
    setting.value[key] = value;
  };
  if (!service.failures.empty()) add("failures", service.failures, /*is_switch=*/false);
  for (const model::ServiceField& field : model::ServiceFields()) {
    const auto found = service.attributes.find(std::string(field.key));
    if (found != service.attributes.end()) add(found->first, found->second, field.is_switch());
  }
  return setting;
}

// Those that are set. An option that is off has no text that a config file could hold.
std::vector<Setting> SettingsOf(agent::Config* config) {
  std::vector<Setting> settings;
  for (const OptionDef& def : AgentDefs(config)) {
    if (def.layers != Layers::kEnvironmentAndFile) continue;
    Setting setting = SettingOf(def, *config);
    if (!setting.toml.empty()) settings.push_back(std::move(setting));
  }
  for (const agent::HandlerConfig& handler : config->handlers) {
    settings.push_back(SettingOf(handler));
  }
  for (const member::ServiceConfig& service : config->services) {
    settings.push_back(SettingOf(service));
  }
  return settings;
}

std::string RenderToml(const std::vector<Setting>& settings, bool origin) {
  size_t column = 0;
  for (const Setting& setting : settings) {
    const size_t width = setting.toml.find('\n') == std::string::npos ? setting.toml.size() : 0;
    if (width <= kOriginColumnMax) column = std::max(column, width);
  }
  std::string text;
  for (const Setting& setting : settings) {
    const size_t end = std::min(setting.toml.find('\n'), setting.toml.size());
    if (end < setting.toml.size()) text += '\n';
    text += setting.toml.substr(0, end);
    if (origin) {
      text.append(column - std::min(column, end) + 2, ' ');
      text += "# " + TerminalSafe(setting.origin);
    }
    text += setting.toml.substr(end) + '\n';
  }
  return text;
}

Json RenderJson(const std::vector<Setting>& settings, bool origin) {
  Json all = Json::object();
  for (const Setting& setting : settings) {
    const Json value =
        origin ? Json{{"value", setting.value}, {"origin", setting.origin}} : setting.value;
    if (setting.toml.starts_with("[[")) {
      all[setting.key].push_back(value);
    } else {
      all[setting.key] = value;
    }
  }
  return all;
}

// Adds what the unit of the package sets, if the config file is that of its agent.
agent::Config AsTheServiceSeesIt(agent::Config config) {
  if (config.config_file != agent::kServiceConfigFile || !member::HasPackagedAgent()) return config;
  const std::vector<std::string> bases = member::ServiceBases();
  if (config.data_dir.empty()) config.data_dir = bases[0];
  std::string& origin = config.origins["--socket"];
  if (origin.empty() || origin.starts_with("file")) {
    const std::string of_file = std::exchange(config.socket, bases[1] + "/agent.sock");
    if (!of_file.empty() && of_file != config.socket) {
      config.warnings.push_back("'socket' (" + origin +
                                ") has no effect, because muster.service sets MUSTER_SOCKET; "
                                "change that variable with 'sudo systemctl edit muster'");
    }
    origin = "environment MUSTER_SOCKET of muster.service";
  }
  return config;
}

// Files are judged for the owner of the data folder, who need not be the user of this command.
agent::Preparation PrepareForOwner(const agent::Config& config, const member::HostFacts& host) {
  const bool is_root_with_folder = geteuid() == 0 && !config.config_file.empty() &&
                                   HasFolderFiles(member::FromUserFolder(config.config_file));
  const member::ActingAsOwner owner(agent::CheckSettings(config, host).settings.data_dir);
  agent::Preparation prepared = agent::Prepare(config, host);
  prepared.problems.insert(prepared.problems.end(), prepared.broken_programs.begin(),
                           prepared.broken_programs.end());
  ConfigFile folder;
  if (is_root_with_folder) AddFolderFiles(member::FromUserFolder(config.config_file), &folder);
  for (const auto& [line, problem] : folder.problems) {
    if (problem.Is(errors::kFileForbidden)) prepared.Note(Error(problem));
  }
  prepared.Note(agent::CheckDatastoreParameters(prepared.settings));
  if (const absl::Status& no_address = prepared.settings.no_address; !no_address.ok()) {
    prepared.warnings.push_back("an agent cannot start now: " + Error::Of(no_address).Summary());
  }
  // Only a warning, because the file may be meant for another host or user.
  if (const absl::Status log = agent::CheckLogFile(prepared.settings.log_file);
      !log.ok() && !owner.has_failed()) {
    prepared.warnings.push_back("an agent cannot start now: " + Error::Of(log).Summary());
  }
  const auto is_closed = [](const absl::Status& problem) {
    return HasCause(problem, errors::kFileForbidden);
  };
  if (owner.has_failed() && std::erase_if(prepared.problems, is_closed) > 0) {
    prepared.warnings.emplace_back(
        "files that only the agent's user can read were not checked; run this command with sudo");
  }
  return prepared;
}

// Judges only what was read from the config file. Else each mistake there brings false ones.
agent::Preparation JudgeWhatWasRead(const SettingsOptions& options, const member::HostFacts& host) {
  if (options.is_file_unread) return {};
  agent::Preparation prepared = PrepareForOwner(AsTheServiceSeesIt(options.agent), host);
  std::erase_if(prepared.problems, [&options](const absl::Status& problem) {
    return std::ranges::count(options.unread_tables, Error::Of(problem).setting) > 0;
  });
  return prepared;
}

}  // namespace

ExitCode RunConfigCheck(Output& output, const SettingsOptions& options,
                        const member::HostFacts& host) {
  const agent::Config& config = options.agent;
  agent::Preparation prepared = JudgeWhatWasRead(options, host);
  std::vector<Failure> problems = options.problems.value_or(std::vector<Failure>());
  for (const absl::Status& problem : prepared.problems) problems.push_back(FailureOf(problem));
  if (problems.size() > member::kProblemsMax) {
    problems.resize(member::kProblemsMax);
    prepared.warnings.push_back("the check stopped after " + std::to_string(problems.size()) +
                                " errors, and there are more; fix these and run it again");
  }
  const ExitCode exit = problems.empty() ? ExitCode::kOk : ExitCode::kError;
  if (IsJson(output)) {
    Json list = Json::array();
    for (const Failure& problem : problems) {
      list.push_back({{"cause", problem.code},
                      {"message", HideSecrets(problem.what)},
                      {"fact", HideSecrets(problem.fact)},
                      {"hint", HideSecrets(problem.remedy)}});
    }
    Json warnings = Json::array();
    for (const std::string& warning : prepared.warnings) warnings.push_back(HideSecrets(warning));
    output.DataLine(
        api::DumpJson({{"valid", problems.empty()}, {"problems", list}, {"warnings", warnings}}));
    return exit;
  }
  for (const Failure& problem : problems) output.Fail(problem);
  for (const std::string& warning : prepared.warnings) {
    output.Talk("warning: " + TerminalSafe(warning));
  }
  if (!problems.empty()) return exit;
  const std::string& file = config.config_file;
  output.DataLine(file.empty() ? "the settings are valid" : TerminalSafe(file) + " is valid");
  return exit;
}

ExitCode RunConfigShow(Output& output, const SettingsOptions& options,
                       const member::HostFacts& host) {
  const agent::Config seen = AsTheServiceSeesIt(options.agent);
  const absl::StatusOr<agent::Settings> resolved = agent::ResolveSettings(seen, host);
  if (!resolved.ok()) return output.Fail(FailureOf(resolved.status()));
  for (const std::string& warning : options.agent.warnings) output.Warn(warning);
  agent::Config effective = agent::EffectiveConfig(seen, *resolved);
  const std::vector<Setting> settings = SettingsOf(&effective);
  if (IsJson(output)) {
    output.DataLine(api::DumpJson(RenderJson(settings, options.origin)));
  } else if (output.format() == Format::kName) {
    for (const Setting& setting : settings) output.DataLine(setting.key);
  } else {
    output.Data(RenderToml(settings, options.origin));
  }
  return ExitCode::kOk;
}

const CommandText kConfigCheckText = {
    "config check", "[FILE]", "check a config file, without starting an agent",
    R"(  muster config check /etc/muster/muster.toml
  ln -sfn /etc/muster/muster.d new.d
  muster config check new.toml && mv new.toml /etc/muster/muster.toml
)",
    R"(Reports up to 100 errors that 'muster agent --config FILE' would encounter, with their line
numbers, and exits with code 1 if there are any. Agent flags and environment variables also apply.

FILE is checked as the main config file, together with the drop-in directory that is named after it:
new.d for new.toml. To check a replacement for another file, first link that name to the other
file's directory, as in the example. To check a drop-in file, check its main config file.

The command also reads the key, token and certificate files that the configuration refers to, so run
it as the agent's user or as root. It rejects handler and health check programs that are missing or
cannot run, whereas the agent only warns about them.

An interface or network that is not up yet causes only a warning. So does an ignored file in the
config directory, a setting that has no effect, or a log file that cannot be written.

The command does not try ports, and it runs outside the agent's systemd sandbox, so it cannot tell
whether the sandbox permits a path. 'muster restart' checks both before it replaces the agent.

Given a JSON config file from Serf or Consul, the command lists Muster's equivalent for each key.
)"};

CommandDef ConfigCheckCommand() {
  const auto values = std::make_shared<SettingsOptions>();
  CommandDef command = {kConfigCheckText, values,
                        AgentDefs(&values->agent, {{"FILE", "", "", &values->file}}),
                        [](Outside& outside, const SettingsOptions& options) {
                          return RunConfigCheck(outside.output, options, member::ReadHostFacts());
                        }};
  values->problems.emplace();
  return command;
}

const CommandText kConfigShowText = {
    "config show", "", "print the effective settings of an agent",
    R"(  muster config show --config /etc/muster/muster.toml
  muster config show --origin
  muster config show --tolerance 2s -o json
)",
    R"(Accepts the same flags, environment variables and config file as 'muster agent'.
The output is a config file with all defaults filled in. Disabled options are omitted.

Passwords in the datastore URL are hidden. So is a top-level value that looks like an encryption
key, unless it is the name or part of a list. Everything else is printed as written, including the
commands and URLs of health checks, handlers and --join, so review the output before you share it.

With --origin, each line ends with 'flag', 'environment NAME', 'file FILE, line N' or 'default'.
)"};

CommandDef ConfigShowCommand() {
  const auto values = std::make_shared<SettingsOptions>();
  return {kConfigShowText, values,
          AgentDefs(&values->agent,
                    {{"--origin", "", "show where each value comes from", &values->origin}}),
          [](Outside& outside, const SettingsOptions& options) {
            return RunConfigShow(outside.output, options, member::ReadHostFacts());
          }};
}

}  // namespace muster::cli
