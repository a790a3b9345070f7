#include "src/cli/settings/agent_options.h"

#include <memory>

namespace muster::cli {
namespace {

// The options of `agent`, in three groups.
std::vector<OptionDef> StorageDefs(agent::Config* c) {
  const Layers file = Layers::kEnvironmentAndFile;
  return {
      {"--data-dir", "DIR",
       "folder for identity, known peers and API socket; default: /var/lib/muster as root, else "
       "$XDG_STATE_HOME/muster",
       &c->data_dir, file},
      {"--datastore", "URL",
       "where hosts find each other: sqlite:PATH, redis://..., postgresql://... or none; default: "
       "presence.db in the data folder",
       &c->datastore, file},
      {"--datastore-file", "FILE",
       "read the datastore's URL from this file, so that its password is not on the command line",
       &c->datastore_file, file},
      {"--key-file", "FILE",
       "the keys of the cluster, one a line; 'muster keygen' makes one; default: keys in the data "
       "folder",
       &c->key_file, file},
      {"--encryption", "MODE",
       "on (default with a key), off (default without one), or accept: also talk to members that "
       "have no key yet",
       &c->encryption, file},
      {"--record-ttl", "DURATION",
       "how long this host's row stays in the datastore after its last refresh; default: 1h",
       &c->record_ttl, file},
      {"--event-history", "N",
       "how many user events are kept for members and readers that were away; default: 32768",
       &c->event_history, file},
      {"--event-history-bytes", "SIZE", "and how many bytes of them, at most; default: 8MiB",
       &c->event_history_bytes, file},
  };
}

std::vector<OptionDef> MemberDefs(agent::Config* c) {
  const Layers file = Layers::kEnvironmentAndFile;
  return {
      {"--name", "NAME",
       "name of this member: 1 to 128 letters, digits, '-', '.' and '_'; default: the host name",
       &c->name, file},
      {"--cluster", "NAME",
       "name of the cluster; clusters with different names never merge; default: 'default'",
       &c->cluster, file},
      {"--bind", "IP[:PORT]", "where to listen, UDP and TCP; default: 0.0.0.0:7946", &c->bind,
       file},
      {"--advertise", "IP[:PORT]",
       "where other members reach this one, or an interface such as eth0; default: the --bind "
       "address, or the one that leads to the other members",
       &c->advertise, file},
      {"--join", "HOST[:PORT]",
       "a member to join through, by IP or DNS name; repeat it for more: one that answers is "
       "enough",
       &c->join, file},
      {"--join-timeout", "DURATION",
       "stop if no member could be joined in this time; default: keep trying", &c->join_timeout,
       file},
      {"--profile", "PROFILE", kProfileHelp, &c->profile, file},
      {"--tolerance", "DURATION", kToleranceHelp, &c->tolerance, file},
      {"--restart-grace", "DURATION",
       "time for a restart of this agent: while its host refuses connections, it counts as alive "
       "for so long; 0s reports a killed agent at once; default: the tolerance",
       &c->restart_grace, file},
      {"--tag", "K=V", "a tag of this member; repeat it for more: at most 32, 512 bytes in total",
       &c->tags, file},
  };
}

std::vector<OptionDef> ServingDefs(agent::Config* c) {
  const Layers file = Layers::kEnvironmentAndFile;
  return {
      {"--socket", "PATH", "path of the API socket; default: agent.sock in the data folder",
       &c->socket, file},
      {"--socket-group", "GROUP",
       "a group that may also use the API socket: read, send events and keep cursors",
       &c->socket_group, file},
      {"--http", "HOST:PORT", "serve the API on TCP as well; default: off", &c->http, file},
      {"--http-read", "WHO",
       "who may read over TCP without a token: host (this host, default), token (nobody) or anyone",
       &c->http_read, file},
      {"--http-tokens", "FILE",
       "tokens for TCP, one a line: read TOKEN, use TOKEN or operate TOKEN", &c->http_tokens, file},
      {"--tls-cert", "FILE", "speak TLS on --http, with this certificate (PEM)", &c->tls_cert,
       file},
      {"--tls-key", "FILE", "the key of this certificate", &c->tls_key, file},
      {"--max-members", "N", "size limit of the cluster: more members are refused; default: 20000",
       &c->max_members, file},
      {"--min-members", "N",
       "with fewer members that are alive, this host is not ready (/v1/health/ready); default: 1",
       &c->min_members, file},
      {"--on-isolation", "REACTION",
       "if two or more others fall silent, and none answers: report (default), or exit with code 5 "
       "after 2.5 tolerances, for a supervisor",
       &c->on_isolation, file},
      {"--forget-after", "DURATION",
       "how long failed and left members stay in the list, and are looked for; default: 24h",
       &c->forget_after, file},
      {"--no-batch", "",
       "show every join and failure at once; default: wait some seconds, and show many as one "
       "change",
       &c->no_batch, file},
      {"--log-level", "LEVEL", "debug, info (default), warning or error", &c->log_level, file},
      {"--log-format", "STYLE", "text (default: key=value pairs) or json: one object a line",
       &c->log_format, file},
      {"--log-file", "FILE", "where to write the log; default: standard error", &c->log_file, file},
      {"--config", "FILE",
       "read settings from this TOML file; default: /etc/muster/muster.toml, for the agent in "
       "/var/lib/muster",
       &c->config_file, Layers::kEnvironment},
  };
}

}  // namespace

std::vector<OptionDef> AgentDefs(agent::Config* config, std::vector<OptionDef> others) {
  for (const std::vector<OptionDef>& part :
       {MemberDefs(config), StorageDefs(config), ServingDefs(config)}) {
    others.insert(others.end(), part.begin(), part.end());
  }
  return others;
}

const CommandText kAgentText = {
    "agent", "", "run an agent; each host needs one",
    R"(  muster agent                                           start the first agent of a cluster
  muster agent --join 10.0.0.7                           join a cluster through any member
  muster agent --advertise 127.0.0.2 --join 127.0.0.1    start a second agent on this host
  muster agent --tag role=web --tag zone=a --config /etc/muster.toml
)",
    R"(Each flag has an environment variable, shown in brackets. In a variable, commas separate
several values. You can also write the flags into a config file (--config), in TOML:
  advertise = "10.0.0.7"
  join = ["10.0.0.8", "db-1"]
  [tags]
  role = "web"
Flags override environment variables; both override the config file. 'muster config check' finds
the mistakes in such a file.

Signals:
  SIGTERM, SIGINT   leave the cluster, then stop; a second signal stops at once
  SIGQUIT           stop at once, without leaving
  SIGHUP            open the log file again; read the files of --key-file, --http-tokens,
                    --tls-cert and --tls-key again, and tags and log level from the config file

With --on-isolation exit, the agent ends with exit code 5 when no other member answers.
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
