#include <map>
#include <utility>

#include "src/base/version.h"
#include "src/cli/ask/commands.h"
#include "src/cli/command_line.h"
#include "src/cli/completion.h"
#include "src/cli/feed/feed.h"
#include "src/cli/help.h"
#include "src/cli/run/supervisor.h"
#include "src/cli/settings/agent_options.h"
#include "src/cli/settings/config_commands.h"
#include "src/cli/settings/sim.h"
#include "src/seal/cluster_key.h"

// The list of all commands, their global flags, and the two that are too small for a file.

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

const CommandText kKeygenText = {
    "keygen", "", "print a new key for a cluster",
    R"(  muster keygen
  (umask 077; muster keygen > cluster.key)    write it into a file that nobody else can read
  muster agent --key-file cluster.key         on each host, with a copy of this file
)",
    R"(All members of a cluster have the same key. Without it, nobody can read what they say, join
them, or forge a message. The agent refuses a key file that other users can read.
)"};

CommandDef KeygenCommand() {
  return {kKeygenText, [](Outside& outside) {
            std::string key = seal::ClusterKey::Make().ToText();
            outside.output.DataLine(key);
            seal::Wipe(&key);
            return ExitCode::kOk;
          }};
}

const CommandText kVersionText = {"version", "", "print the version of this program",
                                  R"(  muster version
  muster version -o json
)",
                                  R"('muster status' prints the version of the agent.
)"};

CommandDef VersionCommand() {
  return {kVersionText, [](Outside& outside) {
            PrintAnswer(outside.output, std::string("{\"version\":\"") + kVersion + "\"}", kVersion,
                        [&outside] { outside.output.DataLine(std::string("muster ") + kVersion); });
            return ExitCode::kOk;
          }};
}

}  // namespace

std::vector<OptionDef> GlobalDefs(GlobalOptions* g) {
  return {
      {"--agent", "URL",
       "the agent to ask: the path of its socket, HOST:PORT or https://HOST:PORT; default: the "
       "agent on this host",
       &g->agent, Layers::kEnvironment},
      {"--token-file", "FILE", "send the access token in this file to the agent", &g->token_file,
       Layers::kEnvironment},
      {"-o,--output", "FORMAT",
       "table (default), wide, json, jsonl (one object a line), name, or address (of services)",
       FormatSetter(&g->output)},
      {"--no-headers", "", "print only rows, without header and summary", &g->output.no_headers},
      {"--color", "WHEN", "auto (default: on a terminal, unless NO_COLOR is set), always or never",
       Choice<ColorMode>({{"auto", ColorMode::kAuto},
                          {"always", ColorMode::kAlways},
                          {"never", ColorMode::kNever}},
                         &g->output.color)},
      {"--timeout", "DURATION",
       "how long the command may take; default: 10s, but no limit for --watch, 'events' and 'feed'",
       [g](const std::string& text) {
         std::optional<Duration> limit;
         std::string problem = SpanSetter(&limit)(text);
         g->timeout = *limit;
         g->timeout_given = true;
         return problem;
       }},
      {"-q,--quiet", "", "print nothing but errors on standard error", &g->output.quiet},
      {"-v,--verbose", "", "print each request to the agent", &g->output.verbose},
  };
}

std::vector<CommandDef> CommandDefs() {
  return {AgentCommand(),        MembersCommand(),       MemberCommand(),     StatusCommand(),
          JoinCommand(),         LeaveCommand(),         AwayCommand(),       TagsSetCommand(),
          TagsRemoveCommand(),   PingCommand(),          ReloadCommand(),     RestartCommand(),
          ForceLeaveCommand(),   WaitCommand(),          ServicesCommand(),   OwnerCommand(),
          RunProgramCommand(),   WhyCommand(),           DoctorCommand(),     ReachabilityCommand(),
          EventsCommand(),       HistoryCommand(),       SendCommand(),       RetainedCommand(),
          FeedCommand(),         PageCommand(),          KeysListCommand(),   KeysAddCommand(),
          KeysUseCommand(),      KeysRemoveCommand(),    KeysRotateCommand(), KeysReplaceCommand(),
          PresenceListCommand(), PresencePurgeCommand(), SimCommand(),        ExplainCommand(),
          KeygenCommand(),       ConfigCheckCommand(),   ConfigShowCommand(), CompletionCommand(),
          ManCommand(),          VersionCommand()};
}

}  // namespace muster::cli
