#include "src/cli/option_table.h"

#include <charconv>
#include <map>
#include <utility>

#include "src/cli/event_commands.h"
#include "src/cli/self_commands.h"
#include "src/cli/service_commands.h"

namespace muster::cli {
namespace {

// The options that `sim` and `explain` share with each other or with `agent`.
constexpr char kProfileHelp[] =
    "timing for one rack (local), one site (lan, default) or several sites (wan)";
constexpr char kToleranceHelp[] =
    "how long a member can be silent and still count as alive; default: 1s, 4s or 12s, by profile";
constexpr char kLossHelp[] = "share of packets that get lost, for example 5%; default: 0%";
constexpr char kLatencyHelp[] =
    "median latency, one way; the slowest 1% of the packets take at least ten times as long; "
    "default: 50us, 250us or 20ms, by profile";

std::string SetDuration(const std::string& text, Duration* out) {
  if (ParseDuration(text, out)) return {};
  return "'" + text + "' is not a duration, such as 250ms, 10s or 1m";
}

std::string SetCount(const std::string& text, std::optional<int64_t>* out) {
  int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || value < 0) {
    return "'" + text + "' is not a whole number";
  }
  *out = value;
  return {};
}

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

std::vector<OptionDef> MembersDefs(MembersOptions* m) {
  return {
      {"NAME-GLOB", "", "", &m->glob},
      {"--status", "LIST",
       "only members with this status: alive (includes suspect), alive! (without suspect), "
       "suspect, away, failed, leaving or left; separate several with commas",
       &m->status},
      {"--tag", "K=REGEX",
       "only members whose tag K matches REGEX completely; if you repeat it, all must match",
       &m->tags},
      {"--sort", "ORDER", "status (default), name, address, since (latest first) or rtt", &m->sort},
      {"--count", "", "print only the number of members", &m->count},
      {"--expect", "N", "exit code 3 unless exactly N members are listed",
       [m](const std::string& text) { return SetCount(text, &m->expect); }},
      {"-w,--watch", "", "keep running, and print every change", &m->watch},
      {"--wait-agree", "DURATION",
       "first wait until all peers have the same list; exit code 4 if this takes longer",
       [m](const std::string& text) {
         Duration limit;
         std::string problem = SetDuration(text, &limit);
         if (problem.empty()) m->wait_agree = limit;
         return problem;
       }},
  };
}

std::vector<OptionDef> SimDefs(SimOptions* s) {
  return {
      {"--members", "N", "number of members, from 2 to 20000; default: 100",
       CountSetter(&s->members)},
      {"--loss", "PERCENT", kLossHelp, &s->loss},
      {"--slow", "N", "number of members that block again and again; default: 0",
       CountSetter(&s->slow)},
      {"--crash", "N", "number of members that crash; default: 0", CountSetter(&s->crash)},
      {"--profile", "PROFILE", kProfileHelp, &s->profile},
      {"--tolerance", "DURATION", kToleranceHelp, &s->tolerance},
      {"--period", "DURATION", "time between two probes of a member; default: by profile",
       &s->period},
      {"--latency", "DURATION", kLatencyHelp, SpanSetter(&s->latency)},
      {"--duration", "DURATION", "virtual time to simulate; default: 5m", SpanSetter(&s->duration)},
      {"--seed", "N", "another number gives another random run; default: 1", CountSetter(&s->seed)},
      {"--scenario", "FILE", "read settings and events from this TOML file", &s->scenario},
      {"--report", "FILE", "also write a web page with the figures and plots", &s->report},
  };
}

// The agent's flags after some others.
std::vector<OptionDef> WithAgentDefs(std::vector<OptionDef> defs, agent::Config* config) {
  std::vector<OptionDef> settings = AgentDefs(config);
  for (OptionDef& def : settings) defs.push_back(std::move(def));
  return defs;
}

std::vector<OptionDef> ExplainDefs(ExplainOptions* e) {
  return {
      {"--members", "N", "number of members to assume; default: 100", CountSetter(&e->members)},
      {"--loss", "PERCENT", kLossHelp, &e->loss},
      {"--latency", "DURATION", kLatencyHelp, SpanSetter(&e->latency)},
  };
}

// The commands that need no agent.
std::vector<CommandDef> LocalDefs(CommandLine* line) {
  const Layers none = Layers::kNone;
  return {
      {Command::kSim, &kSimText, SimDefs(&line->sim)},
      {Command::kExplain, &kExplainText, WithAgentDefs(ExplainDefs(&line->explain), &line->agent)},
      {Command::kKeygen, &kKeygenText, {}},
      {Command::kConfigCheck, &kConfigCheckText,
       WithAgentDefs({{"FILE", "", "", &line->config.file}}, &line->agent)},
      {Command::kConfigShow, &kConfigShowText,
       WithAgentDefs({{"--origin", "", "show where each value comes from", &line->config.origin}},
                     &line->agent)},
      {Command::kCompletion,
       &kCompletionText,
       {{"SHELL", "", "", &line->completion.shell, none, true},
        {"WORD", "", "", &line->completion.words}}},
      {Command::kMan,
       &kManText,
       {{"COMMAND", "", "", &line->man.command},
        {"--to", "DIR", "write the pages of all commands into this folder", &line->man.folder}}},
      {Command::kVersion, &kVersionText, {}},
  };
}

}  // namespace

Setter SpanSetter(std::optional<Duration>* out) {
  return [out](const std::string& text) {
    Duration span;
    std::string problem = SetDuration(text, &span);
    if (problem.empty()) *out = span;
    return problem;
  };
}

Setter CountSetter(std::optional<int64_t>* out) {
  return [out](const std::string& text) { return SetCount(text, out); };
}

std::string OptionDef::flag() const { return flags.substr(flags.rfind(',') + 1); }

std::string OptionDef::key() const { return flag().substr(2); }

std::string OptionDef::env() const {
  std::string name = "MUSTER_";
  for (const char c : key()) {
    name += c == '-' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  }
  return name;
}

std::string CommandDef::group() const {
  const std::string name = text->name;
  const size_t blank = name.find(' ');
  return blank == std::string::npos ? "" : name.substr(0, blank);
}

std::string CommandDef::word() const {
  const std::string name = text->name;
  return name.substr(name.find(' ') + 1);  // npos + 1 is the beginning
}

std::vector<OptionDef> AgentDefs(agent::Config* c) {
  std::vector<OptionDef> all = MemberDefs(c);
  for (const std::vector<OptionDef>& part : {StorageDefs(c), ServingDefs(c)}) {
    all.insert(all.end(), part.begin(), part.end());
  }
  return all;
}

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
         g->timeout_given = true;
         return SetDuration(text, &g->timeout);
       }},
      {"-q,--quiet", "", "print nothing but errors on standard error", &g->output.quiet},
      {"-v,--verbose", "", "print each request to the agent", &g->output.verbose},
  };
}

std::vector<CommandDef> CommandDefs(CommandLine* line) {
  ForceLeaveOptions* const force = &line->force_leave;
  const Layers none = Layers::kNone;
  const OptionDef keys_id = {"KEY-ID", "", "", &line->keys.key, none, true};
  const OptionDef keys_force = {"--force", "", "also if members are missing; they are cut off",
                                &line->keys.force};
  std::vector<CommandDef> all = {
      {Command::kAgent, &kAgentText, AgentDefs(&line->agent)},
      {Command::kMembers, &kMembersText, MembersDefs(&line->members)},
      {Command::kMember, &kMemberText, {{"NAME", "", "", &line->member.name, none, true}}},
      {Command::kStatus,
       &kStatusText,
       {{"--check", "", "print one line; exit code 3 if something is wrong", &line->status.check}}},
      {Command::kJoin,
       &kJoinText,
       {{"ADDR", "", "", &line->join.addresses, none, true},
        {"--key-file", "FILE", "the key of that cluster; the agent saves it, and then joins",
         &line->join.key_file}}},
      {Command::kLeave, &kLeaveText, {}},
      AwayDef(&line->away),
      TagsSetDef(&line->tags),
      TagsRemoveDef(&line->tags),
      PingDef(&line->ping),
      {Command::kReload, &kReloadText, {}},
      {Command::kRestart, &kRestartText, {}},
      {Command::kForceLeave,
       &kForceLeaveText,
       {{"NAME", "", "", &force->name, none, true},
        {"--prune", "", "also remove it from the list", &force->prune},
        {"--evict", "", "also if it is alive: its agent stops, but can be started again",
         &force->evict}}},
      {Command::kWait,
       &kWaitText,
       {{"--for", "CONDITION", "the condition to wait for, see below", &line->wait.condition, none,
         true}}},
      ServicesDef(&line->services),
      OwnerDef(&line->owner),
      RunDef(&line->run),
      {Command::kWhy, &kWhyText, {{"NAME", "", "", &line->member.name, none, true}}},
      {Command::kDoctor, &kDoctorText, {}},
      {Command::kReachability, &kReachabilityText, {}},
      EventsDef(&line->events),
      HistoryDef(&line->history),
      SendDef(&line->send),
      RetainedDef(&line->retained),
      FeedDef(&line->feed),
      {Command::kPage, &kPageText, {}},
      {Command::kKeysList, &kKeysListText, {}},
      {Command::kKeysAdd, &kKeysAddText, {{"KEY", "", "", &line->keys.key}}},
      {Command::kKeysUse, &kKeysUseText, {keys_id, keys_force}},
      {Command::kKeysRemove, &kKeysRemoveText, {keys_id, keys_force}},
      {Command::kKeysRotate, &kKeysRotateText, {keys_force}},
      {Command::kKeysReplace,
       &kKeysReplaceText,
       {{"KEY", "", "", &line->keys.key, none, true}, keys_force}},
      {Command::kPresenceList, &kPresenceListText, {}},
      {Command::kPresencePurge,
       &kPresencePurgeText,
       {{"NAME", "", "", &line->presence_purge.name, none, true}}},
  };
  for (CommandDef& command : LocalDefs(line)) all.push_back(std::move(command));
  return all;
}

}  // namespace muster::cli
