#include "src/cli/settings/agent_options.h"

#include <memory>
#include <variant>

#include "src/agent/start/options.h"

namespace muster::cli {

std::vector<OptionDef> AgentDefs(agent::Config* config, std::vector<OptionDef> others) {
  for (const agent::Option& option : agent::AllOptions()) {
    OptionDef& def = others.emplace_back(OptionDef{option.flag, option.value, option.help, {}});
    std::visit([&](auto field) { def.target = &(config->*field); }, option.field);
    def.layers = def.flags == "--config" ? Layers::kEnvironment : Layers::kEnvironmentAndFile;
  }
  return others;
}

const CommandText kAgentText = {
    "agent", "", "run the agent; each host needs one",
    R"(  muster agent                                           start the first agent of a cluster
  muster agent --join 10.0.0.7                           join a cluster through any member
  muster agent --advertise 127.0.0.2 --join 127.0.0.1    start a second agent on this host
  muster agent --join 'exec:cat /etc/peers'              join the hosts that a command prints
  muster agent --tag role=web --tag zone=a --config /etc/muster.toml
)",
    R"(Each flag has an environment variable, shown in brackets. Separate multiple values in a
variable with commas. You can also set the flags in a TOML config file (--config):
  advertise = "10.0.0.7"
  join = ["10.0.0.8", "db-1"]
  [tags]
  role = "web"
Flags override environment variables; both override the config file. Lists are not merged: one
--tag replaces all tags in the file. Use 'muster config check' to validate the file.

Signals:
  SIGTERM, SIGINT   leave the cluster and shut down gracefully; a second signal stops immediately
  SIGQUIT           stop immediately, without leaving the cluster
  SIGHUP            reopen the log file; reload the services, handlers, tags and log level, and
                    the files given by --key-file, --http-tokens, --tls-cert and --tls-key

With --on-isolation exit, the agent exits with code 5 when no other member responds.
)"};

CommandDef AgentCommand() {
  const auto values = std::make_shared<SettingsOptions>();
  CommandDef command = {kAgentText, values, AgentDefs(&values->agent),
                        [](Outside& outside, const SettingsOptions& options) {
                          return outside.run_agent(options.agent);
                        }};
  command.keeps_signals = true;
  return command;
}

}  // namespace muster::cli
