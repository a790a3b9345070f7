#include "src/cli/wrong_words.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/base/manual_link.h"
#include "src/base/strings.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/retype.h"

namespace muster::cli {
namespace {

using Args = std::vector<std::string>;

// In these tables, a space separates words, and '|' separates alternatives.

constexpr char kSerf[] = "from-serf.md";
constexpr char kConsul[] = "from-consul.md";

// Maps a mistaken command to Muster's. The longest matching phrase wins, and among those, the first
// row whose command accepts the remaining arguments. If `meant` ends in --help, the arguments are
// dropped, because they can contain an encryption key.
struct CommandHint {
  const char* typed;
  const char* meant;  // empty: Muster has no such command
  const char* note = "";
  const char* page = nullptr;  // the manual page to link to
};

constexpr char kLeaveNote[] = "under systemd, run: sudo systemctl stop muster";
constexpr char kStartNote[] = "under systemd, run: sudo systemctl start muster";
constexpr char kLogNote[] = "for the agent's log, run: sudo journalctl -u muster";
constexpr char kKeyNote[] = "encryption keys are read from files, and identified by their ids";
constexpr char kRegisterNote[] = "use 'muster run', or a [[service]] table in the config file";
constexpr char kAwayNote[] = "'away' announces this host's downtime; 'maintenance' drains services";
constexpr char kFailedNote[] = "'force-leave' is for members that have failed";

constexpr CommandHint kCommandHints[] = {
    {"list|ls|ps|nodes|node|hosts|peers|cluster", "members"},
    {"get|catalog", "members --help", "use 'muster members' or 'muster services'"},
    {"catalog datacenters", "status", "each datacenter is a separate cluster", kConsul},
    {"list|ls|get|show|catalog members|member|nodes|node|hosts|peers", "members"},
    {"members|nodes|node|cluster list|ls", "members"},
    {"watch|top", "members --watch"},
    {"events", "events --name"},
    {"watch -type", "events --help", "use 'events --exec', or --watch with a list", kConsul},
    {"info|show|describe|inspect|state|stats", "status"},
    {"info|show|describe|inspect|state|status|node", "member"},
    {"describe|inspect|show member|node", "member"},
    {"node|member inspect|show|info", "member"},
    {"agent|cluster info|status", "status"},
    {"cluster-info", "status"},
    {"health|is-active", "status --check"},
    {"check|diagnose|debug|troubleshoot", "doctor"},
    {"metrics|telemetry", "status", "the API serves metrics at /metrics", "monitoring.md"},
    {"probe|rtt", "ping", "'ping' measures the round-trip time from this host to one member"},
    {"ui|dashboard|web", "page"},
    {"start|up|serve|daemon|init", "agent", kStartNote},
    {"start|agent agent|muster|start", "agent", kStartNote},
    {"enable|disable", "agent --help", "use systemd, as in: sudo systemctl enable muster"},
    {"stop|shutdown|quit|exit|down|kill", "leave", kLeaveNote},
    {"stop|agent agent|muster|stop|leave", "leave", kLeaveNote},
    {"stop|shutdown|kill|evict", "force-leave --evict", "this stops that member's agent"},
    {"leave", "force-leave", kFailedNote},
    {"remove|rm|delete|forget|prune", "force-leave --prune", kFailedNote},
    {"remove|rm|delete member|node", "force-leave --prune", kFailedNote},
    {"node|member remove|rm|delete", "force-leave --prune", kFailedNote},
    {"add|connect", "join"},
    {"daemon-reload", "reload"},
    {"status muster", "status"},
    {"reload muster|agent", "reload"},
    {"restart muster|agent", "restart"},
    {"drain|cordon|pause", "away", kAwayNote},
    {"drain|cordon|pause", "away --for 5m", kAwayNote},
    {"away", "away --for"},
    {"wait", "wait --for"},
    {"maint", "maintenance --help", "use 'maintenance'; the last instance stays in DNS", kConsul},
    {"uncordon|resume|unpause|back", "away --end"},
    {"away end|off|stop|cancel", "away --end"},
    {"logs|log|journal", "history", kLogNote},
    {"logs|log|journal", "events", kLogNote},
    {"monitor|tail|follow|subscribe|listen", "events", kLogNote},
    {"event|fire|emit|publish|broadcast", "send"},
    {"event", "events"},
    {"list|ls|get events", "events"},
    {"ask|request", "query"},
    {"exec", "query --help", "Muster has no remote execution; a query runs a handler", kConsul},
    {"kv", "retained --help", "Muster has no key-value store, only retained values", kConsul},
    {"lock|leader|elect", "owner --help", "Muster has no locks; a job can have two owners",
     kConsul},
    {"acl|login|logout", "", "Muster has no ACLs; use --http-tokens with --http-read token",
     kConsul},
    {"intention", "", "Muster has no service mesh", kConsul},
    {"connect ca|envoy|proxy", "", "Muster has no service mesh", kConsul},
    {"operator|snapshot", "", "Muster has no servers or Raft state", kConsul},
    {"tls", "", "Muster does not create certificates; pass your own with --tls-cert", kConsul},
    {"config read|write|delete", "", "Muster has no central configuration", kConsul},
    {"service|svc", "services"},
    {"list|ls|get|show|catalog|describe services|service|svc", "services"},
    {"services|service list|ls", "services"},
    {"register", "run --help", kRegisterNote},
    {"services|service register|add|create", "run --help", kRegisterNote},
    {"unregister", "deregister"},
    {"services|service deregister|remove|rm", "deregister"},
    {"tag|tags|label", "tags set"},
    {"tag|tags|label -set|--set|add|set", "tags set"},
    {"tag|tags|label -delete|--delete|delete|remove|unset|rm", "tags rm"},
    {"tags list|ls|show|get", "members", "the member list shows the tags"},
    {"key|keyring", "keys list"},
    {"keys|key|keyring -list|--list|ls|show", "keys list"},
    {"keys|keyring -install|--install|install", "keys add --help", kKeyNote},
    {"keys|keyring -use|--use", "keys use --help", kKeyNote},
    {"keys|keyring -remove|--remove|rm|delete", "keys remove --help", kKeyNote},
    {"cursors ls|show", "cursors list"},
    {"cursors rm|delete", "cursors remove"},
    {"datastore|store", "presence list"},
    {"presence|datastore|store ls|show", "presence list"},
    {"datastore|store list", "presence list"},
    {"presence|datastore|store rm|remove|delete", "presence purge"},
    {"datastore|store purge", "presence purge"},
    {"validate", "config check", "Muster's config file is TOML", kConsul},
    {"config validate|test", "config check"},
    {"config view|get|list|dump", "config show"},
    {"-v|-V|-version", "version"},
};

// Maps an unknown flag, with any number of dashes, to Muster's. The first matching row applies. If
// `equivalent` is a flag, it replaces the typed one, so it must have the same effect. If it is
// empty, the flag is removed. Any other text is advice, and then no command line is suggested.
struct FlagHint {
  const char* typed;
  const char* equivalent;
  const char* commands = nullptr;  // where the row applies; null means all commands
  const char* page = nullptr;
};

constexpr FlagHint kFlagHints[] = {
    {"state", "--status"},
    {"format", "-o"},
    {"json|yaml", "-o json"},
    {"wide|detailed|long|no-trunc", "-o wide"},
    {"no-header|no-legend|noheading", "--no-headers"},
    {"no-color|no-colour", "--color never"},
    {"failed", "--status failed", "members"},
    {"alive", "--status alive", "members"},
    {"tags", "the list shows tags, and --tag filters by them", "services"},
    {"l|label|selector|tags", "--tag"},
    {"sort-by", "--sort"},
    {"f|follow", "--watch"},
    {"c", "--count", "ping"},
    {"c|config-file", "--config"},
    {"a|A", "--all", "status"},
    {"duration|time", "--for", "away"},
    {"node|host", "--member"},
    {"node|node-name", "--name"},
    {"retry-join|peer|seed", "--join"},
    {"datacenter|dc", "--cluster", "agent", kConsul},
    {"serf-lan-bind", "--bind"},
    {"domain", "--dns-domain"},
    {"log-json", "--log-format json"},
    {"http-addr|rpc-addr", "use --http IP:PORT; --http-read token protects reads", "agent", kSerf},
    {"http-addr|rpc-addr", "--agent"},
    {"H|host|server|socket", "--agent", "members|member|status|services|events"},
    {"a|all|A|no-pager|show-labels|stale", "", "members|services|status|history|events"},
    {"f|follow|w|watch|no-ack|local-only", "", "events|query|keys list"},
    {"tag", "use --tag, whose pattern must match the whole value", "query", kSerf},
    {"name", "pass a glob such as 'web*' as the argument, not a regex", "members", kSerf},
    {"member|node|service|tag", "an event goes to all members, so use 'muster query'", "send"},
    {"node|member|host", "it affects only this host, so run it on that member",
     "maintenance|deregister"},
    {"name|node|member|service", "pass the name as the argument",
     "member|why|ping|history|services|maintenance|send|query"},
    {"service", "use 'muster services NAME'", "members", kConsul},
    {"type", "use 'members --watch', 'services --watch' or 'events --exec'", "members", kConsul},
    {"role", "use --tag role=VALUE", "agent|members", kSerf},
    {"node-meta|meta", "use --tag KEY=VALUE", "agent|members", kConsul},
    {"near", "use --sort rtt, which measures from this host", "members", kConsul},
    {"filter", "use a name pattern, --status, --tag K=V or --tag K!=V", "members|services",
     kConsul},
    {"set|delete", "'tags set' and 'tags rm' each take a list of tags", "tags set|tags rm"},
    {"id", "pass NAME:PORT as the argument", "deregister", kConsul},
    {"coalesce", "only events with the same --key are coalesced", "send", kSerf},
    {"token|rpc-auth", "put the token in a file, and use --token-file FILE"},
    {"ca-file|ca-path", "set SSL_CERT_FILE to your CA's certificate"},
    {"dev", "use --bind 127.0.0.1, because the default is all interfaces", "agent", kConsul},
    {"iface", "use --bind with the IP address of that interface", "agent", kSerf},
    {"serf-lan-port", "use --bind IP:PORT", "agent", kConsul},
    {"encrypt|keyring-file", "use --key-file FILE, with one key per line", "agent", "keys.md"},
    {"client|http-port",
     "if it was enabled, use --http 127.0.0.1:7980, and --consul-http 127.0.0.1:8500 for Consul "
     "clients",
     "agent", kConsul},
    {"ui", "if it was enabled, use --http 127.0.0.1:7980", "agent", kConsul},
    {"dns-port", "if it was enabled, use --dns 127.0.0.1:PORT", "agent", kConsul},
    {"alt-domain", "repeat --dns-domain for each domain, including consul", "agent", kConsul},
    {"https-port", "if it was enabled, use --http, --tls-cert and --tls-key", "agent", kConsul},
    {"allow-write-http-from", "use a firewall and --http-tokens FILE", "agent", kConsul},
    {"event-handler", "define a [[handler]] in the config file", "agent", kSerf},
    {"discover", "use --join or --datastore, because Muster has no mDNS", "agent", kSerf},
    {"config-dir|config-format|hcl", "use --config FILE, in TOML", "agent", "configuration.md"},
    {"snapshot|tags-file|node-id", "the agent keeps its id, peers and tags in --data-dir", "agent"},
    {"retry-interval|retry-max", "the agent retries until --join-timeout", "agent"},
    {"syslog", "the agent logs to standard error, or to --log-file", "agent"},
    {"server|bootstrap|bootstrap-expect|non-voting-server|server-port|raft-protocol",
     "remove it, because Muster has no servers", "agent", kConsul},
    {"wan|datacenter|segment|advertise-wan|join-wan|retry-join-wan|retry-interval-wan|"
     "retry-max-wan|serf-wan-bind|serf-wan-port",
     "run separate clusters, because Muster has no WAN federation or segments", nullptr, kConsul},
    {"replay|relay-factor|rejoin|protocol|broadcast-timeout|disable-compression",
     "Muster has no equivalent", nullptr, kSerf},
    {"client-cert|client-key|tls-server-name|namespace|node-meta|enable-script-checks|"
     "enable-local-script-checks|disable-host-node-id|disable-keyring-file|check_output_max_size|"
     "default-query-time|max-query-time|grpc-port|pid-file|recursor|ui-dir|ui-content-path|"
     "log-rotate-bytes|log-rotate-duration|log-rotate-max-files",
     "Muster has no equivalent", nullptr, kConsul},
};

struct ValueHint {
  const char* value_name;  // as in the help of the flag
  const char* typed;
  const char* meant;
};

constexpr ValueHint kValueHints[] = {
    {"FORMAT", "text|plain|pretty", "table"},
    {"FORMAT", "yaml|yml", "json"},
    {"FORMAT", "ndjson", "jsonl"},
    {"LIST", "up|running|active|ready", "alive"},
    {"LIST", "down|dead|exited", "failed"},
    {"STATES", "alive|running|passing", "up"},
    {"STATES", "failed|critical", "down"},
    {"LEVEL", "trace|TRACE|DEBUG", "debug"},
    {"LEVEL", "INFO", "info"},
    {"LEVEL", "warn|WARN", "warning"},
    {"LEVEL", "err|ERR", "error"},
};

Args Parts(std::string_view text, char separator) {
  return absl::StrSplit(ToAbsl(text), separator, absl::SkipEmpty());
}

bool IsOneOf(std::string_view word, std::string_view alternatives) {
  const Args words = Parts(alternatives, '|');
  return std::ranges::contains(words, word);
}

bool LooksLikeFlag(std::string_view word) { return word.size() > 1 && word[0] == '-'; }

std::string WithoutValue(const std::string& word) {
  return LooksLikeFlag(word) ? word.substr(0, word.find('=')) : word;
}

// Returns the number of words in `phrase` if `args` begins with it, and otherwise 0.
size_t MatchPhrase(std::span<const std::string> args, std::string_view phrase) {
  const Args words = Parts(phrase, ' ');
  const bool matches =
      words.size() <= args.size() &&
      std::equal(args.begin(), args.begin() + std::ssize(words), words.begin(), IsOneOf);
  return matches ? words.size() : 0;
}

// The equivalent of a flag that the command does not have. Adds the row's page to `failure`.
std::optional<std::string> EquivalentOf(const std::string& flag, std::string_view command,
                                        const std::vector<OptionDef>& defs, Failure* failure) {
  const std::string word = flag.substr(std::min(flag.find_first_not_of('-'), flag.size()));
  const bool lacks_dash = FlagIn(defs, "--" + word) != nullptr;
  for (const FlagHint& row : kFlagHints) {
    if (!IsOneOf(word, row.typed)) continue;
    if (row.commands != nullptr && !IsOneOf(command, row.commands)) continue;
    // If the command has a flag of this name, assume a missing dash, unless the row is specific to
    // the command and links to a manual page.
    if (lacks_dash && (row.commands == nullptr || row.page == nullptr)) continue;
    if (*row.equivalent == '-' && FlagIn(defs, Parts(row.equivalent, ' ')[0]) == nullptr) continue;
    if (row.page != nullptr && failure->note.empty()) failure->note = ManualLink(row.page);
    return row.equivalent;
  }
  return lacks_dash ? std::optional("--" + word) : std::nullopt;
}

// Appends `args` to `line` with each flag's equivalent, and describes these flags in `hints`.
// Returns false if the user has to convert one of them.
bool ReplaceFlags(const CommandDef& command, std::vector<OptionDef> defs, const Args& args,
                  Args* line, Args* hints, Failure* failure) {
  defs.insert(defs.end(), command.options.begin(), command.options.end());
  bool is_complete = true;
  bool is_value = false;
  const auto dashes = std::find(args.begin(), args.end(), "--");
  for (const std::string& arg : std::span(args.begin(), dashes)) {
    const std::string flag = WithoutValue(arg);
    const bool is_unknown = !is_value && LooksLikeFlag(arg) && FlagIn(defs, flag) == nullptr;
    const auto meant =
        is_unknown ? EquivalentOf(flag, command.text.name, defs, failure) : std::nullopt;
    const OptionDef* const def =
        is_value || !LooksLikeFlag(arg) ? nullptr : FlagIn(defs, meant.value_or(flag));
    const bool takes_value = def != nullptr && !def->value.empty();
    is_value = takes_value && flag == arg;
    if (!meant) {
      line->push_back(arg);
      continue;
    }
    if (failure->what.empty()) failure->what = "unknown flag '" + flag + "'";
    if (meant->empty()) continue;
    hints->push_back(absl::StrCat(flag, LooksLikeFlag(*meant) ? ": use " : ": ", *meant));
    is_complete = is_complete && LooksLikeFlag(*meant) && (takes_value || flag == arg);
    std::ranges::copy(Parts(*meant, ' '), std::back_inserter(*line));
    if (flag != arg) line->push_back(arg.substr(flag.size() + 1));
  }
  for (size_t i = 1; i < line->size(); ++i) {
    const OptionDef* const def = FlagIn(defs, (*line)[i - 1]);
    for (const auto& [name, typed, meant] : kValueHints) {
      if (def == nullptr || def->value != name || !IsOneOf((*line)[i], typed)) continue;
      if (failure->what.empty())
        failure->what = absl::StrCat("bad value for ", def->flag(), ": '", (*line)[i], "'");
      (*line)[i] = meant;
    }
  }
  line->insert(line->end(), dashes, args.end());
  return is_complete;
}

// Returns the index of the command name, which follows any global flags and their values.
size_t PlaceOfCommand(const Args& args, const std::vector<OptionDef>& globals) {
  size_t at = 0;
  while (at + 1 < args.size() && LooksLikeFlag(args[at])) {
    const OptionDef* const def = FlagIn(globals, args[at]);
    const bool has_value =
        def != nullptr ? !def->value.empty() : IsOneOf(args[at], "--format|-H|--host|--server");
    at += has_value ? 2 : 1;
  }
  return std::min(at, args.size());
}

// One possible interpretation of the command words that the user typed.
struct CommandMatch {
  size_t length = 0;                    // the number of typed words that match
  const CommandDef* command = nullptr;  // null if Muster has no equivalent
  const CommandHint* row = nullptr;     // null if the user typed the real name
};

std::vector<CommandMatch> FindCommandMatches(std::span<const std::string> args,
                                             const std::vector<CommandDef>& commands) {
  std::vector<CommandMatch> readings;
  readings.reserve(commands.size() + std::size(kCommandHints));
  for (const CommandDef& command : commands) {
    readings.push_back({MatchPhrase(args, command.text.name), &command});
  }
  for (const CommandHint& row : kCommandHints) {
    if (*row.meant == '\0') readings.push_back({MatchPhrase(args, row.typed), nullptr, &row});
    for (const CommandDef& command : commands) {
      if (MatchPhrase(Parts(row.meant, ' '), command.text.name) == 0) continue;
      readings.push_back({MatchPhrase(args, row.typed), &command, &row});
    }
  }
  size_t longest = 1;
  for (const CommandMatch& reading : readings) longest = std::max(longest, reading.length);
  std::erase_if(readings,
                [longest](const CommandMatch& reading) { return reading.length < longest; });
  return readings;
}

Failure FailureOfRow(std::string what, const CommandHint& row, std::string remedy) {
  Failure failure{errors::kBadUsage, std::move(what), row.note, std::move(remedy)};
  if (row.page != nullptr) failure.note = ManualLink(row.page);
  return failure;
}

}  // namespace

std::optional<Failure> CorrectWrongWords(const Args& args, const std::vector<CommandDef>& commands,
                                         const std::vector<OptionDef>& globals,
                                         const std::function<bool(const Args& line)>& accepts) {
  Args words = args;
  if (words.size() > 1 && words[0] == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  // Global flags move behind the other flags, so that the command comes first.
  const auto at = words.begin() + static_cast<ptrdiff_t>(PlaceOfCommand(words, globals));
  std::rotate(words.begin(), at, std::find(at, words.end(), "--"));
  Args names;
  std::ranges::transform(words, std::back_inserter(names), WithoutValue);
  const bool has_secret = std::any_of(words.begin(), words.end(), IsSecretUrl);
  std::optional<Failure> fallback;
  for (const auto& [length, command, row] : FindCommandMatches(names, commands)) {
    const std::string typed = absl::StrJoin(std::span(names).first(length), " ");
    const std::string unknown = "unknown command '" + typed + "'";
    if (command == nullptr) return FailureOfRow(unknown, *row, "muster --help");
    const Args others(words.begin() + static_cast<ptrdiff_t>(length), words.end());
    const std::string name = command->text.name;
    Failure failure{errors::kBadUsage, "", "", "muster " + name + " --help"};
    Args line = Parts(row != nullptr ? row->meant : name, ' ');
    // If the typed phrase is a real command or group, suggest the row's command only if that
    // accepts the arguments.
    const bool is_guess =
        row != nullptr && std::ranges::any_of(commands, [&](const CommandDef& def) {
          return def.text.name == typed || def.group() == typed;
        });
    if (is_guess && (others.empty() || LooksLikeFlag(others[0]) || others[0] == "help")) continue;
    if (is_guess && std::ranges::count(names, line.back()) > 0) continue;
    if (row != nullptr) {
      failure = FailureOfRow(is_guess ? "'" + typed + "' does not take these arguments" : unknown,
                             *row, failure.remedy);
    }
    if (line.back() == "--help") return failure;
    Args hints;
    if (row != nullptr) {
      hints.push_back(*row->note != '\0' ? row->note
                                         : "the equivalent in Muster is '" + name + "'");
    }
    const bool is_complete = ReplaceFlags(*command, globals, others, &line, &hints, &failure);
    if (failure.what.empty()) continue;
    if (is_complete && names[length - 1] == words[length - 1] && !has_secret && accepts(line)) {
      failure.remedy = "muster " + ShellCommandLine(line);
      return failure;
    }
    failure.fact = absl::StrJoin(hints, "; ");
    if (!is_complete && !is_guess) return failure;
    if (!fallback && !is_guess) fallback = failure;
  }
  return fallback;
}

}  // namespace muster::cli
