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
    "agent", "", "run an agent; each host needs one",
    R"(  muster agent                                           start the first agent of a cluster
  muster agent --join 10.0.0.7                           join a cluster through any member
  muster agent --advertise 127.0.0.2 --join 127.0.0.1    start a second agent on this host
  muster agent --join 'exec:cat /etc/peers'              join through the hosts that it prints
  muster agent --tag role=web --tag zone=a --config /etc/muster.toml
)",
    R"(Each flag has an environment variable, shown in brackets. In a variable, commas separate
several values. You can also put the flags in a config file (--config), in TOML:
  advertise = "10.0.0.7"
  join = ["10.0.0.8", "db-1"]
  [tags]
  role = "web"
Flags override environment variables; both override the config file. 'muster config check' finds the
errors in such a file.

Signals:
  SIGTERM, SIGINT   leave the cluster, then stop; a second signal stops at once
  SIGQUIT           stop at once, without leaving
  SIGHUP            reopen the log file; reread the files of --key-file, --http-tokens,
                    --tls-cert and --tls-key, and the services, handlers, tags and log level

With --on-isolation exit, the agent exits with code 5 when no other member answers.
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
