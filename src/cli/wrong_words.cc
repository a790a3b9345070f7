#include "src/cli/wrong_words.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "src/base/manual_link.h"
#include "src/base/strings.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/retype.h"

namespace muster::cli {
namespace {

using Args = std::vector<std::string>;

// In these tables, a blank parts words, and '|' parts alternatives.

constexpr char kFromSerf[] = "from-serf.md";
constexpr char kFromConsul[] = "from-consul.md";

// What the user should know about a row. In the hint of a flag, '%' stands for the typed flag.
struct Hint {
  const char* text = "";
  const char* page = nullptr;  // of the manual
};

// Of the rows that match, the first one counts whose command takes the other arguments. Longer
// phrases hide shorter ones. A command with --help gets no other arguments: they can hold a key.
struct WrongCommand {
  const char* typed;
  const char* meant;  // empty: Muster has no such command
  Hint hint = {};
  bool keeps_words = true;  // false: an argument without a flag would mean something else here
};

constexpr Hint kLeaveNote = {
    "'leave' shuts down the agent gracefully; under systemd, run: sudo systemctl stop muster"};
constexpr Hint kStartNote = {
    "'agent' runs in the foreground; under systemd, run: sudo systemctl start muster"};
constexpr Hint kLogNote = {
    "'history' shows past incidents and 'events' follows new ones; for the log, run: sudo "
    "journalctl -u muster"};
constexpr Hint kKeyNote = {"encryption keys are read from files, and identified by their ids"};
constexpr Hint kRegisterNote = {
    "register a service with 'muster run', or with a [[service]] table in the config file"};
constexpr Hint kAwayNote = {
    "'away' announces downtime of this host; 'maintenance' drains its services"};
constexpr Hint kFailedNote = {"'force-leave' is for members that have failed"};
constexpr Hint kNoKv = {
    "Muster has no key-value store, but 'muster send --retain' stores small values on all members",
    kFromConsul};
constexpr Hint kWatchNote = {"to run a command at each change, use 'muster events --exec'",
                             kFromConsul};
constexpr Hint kNoMesh = {"Muster has no service mesh", kFromConsul};

constexpr WrongCommand kWrongCommands[] = {
    {"list|ls|ps|nodes|node|hosts|peers|cluster", "members"},
    {"get|catalog", "members --help", {"use 'muster members' or 'muster services'"}},
    {"catalog datacenters",
     "members",
     {"Muster has zones instead of datacenters; a member's zone is its tag 'zone'", kFromConsul}},
    {"list|ls|get|show|catalog members|member|nodes|node|hosts|peers", "members"},
    {"catalog nodes", "services"},
    {"members -service|--service",
     "services",
     {"'services' lists the members that offer a service"}},
    {"members|nodes|node|cluster list|ls", "members"},
    {"watch|top", "members --watch"},
    {"watch -type|--type nodes", "members --watch", kWatchNote, false},
    {"watch -type|--type services|service|checks", "services --watch", kWatchNote, false},
    {"watch -type|--type event", "events --type user", kWatchNote, false},
    {"watch -type|--type key|keyprefix", "retained --help", kNoKv},
    {"watch -type|--type connect_roots|connect_leaf", "", kNoMesh},
    {"info|show|describe|inspect|state|stats", "status"},
    {"info|show|describe|inspect|state|status|node", "member"},
    {"describe|inspect|show member|node", "member"},
    {"node|member inspect|show|info", "member"},
    {"agent|cluster info|status", "status"},
    {"cluster-info", "status"},
    {"health|is-active", "status --check"},
    {"check|diagnose|debug|troubleshoot", "doctor"},
    {"metrics|telemetry",
     "status",
     {"'status' shows the main counters; the API serves Prometheus metrics at /metrics",
      "monitoring.md"}},
    {"probe", "ping"},
    {"rtt", "ping", {"'ping' measures the round-trip time from this host to one member"}},
    {"ui|dashboard|web", "page"},
    {"start|up|serve|daemon|init", "agent", kStartNote},
    {"start|agent agent|muster|start", "agent", kStartNote},
    {"enable|disable",
     "agent --help",
     {"use systemd: sudo systemctl enable muster, or sudo systemctl disable muster"}},
    {"stop|shutdown|quit|exit|down|kill", "leave", kLeaveNote},
    {"stop|agent agent|muster|stop|leave", "leave", kLeaveNote},
    {"stop|shutdown|kill|evict",
     "force-leave --evict",
     {"this stops that member's agent; if you can, run 'muster leave' on its host instead"}},
    {"leave",
     "force-leave",
     {"'leave' is for this host; 'force-leave' is for members that have failed"}},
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
    {"maint", "services --status draining", {"'maintenance' starts and ends maintenance"}},
    {"maint -enable|--enable", "maintenance"},
    {"maint -enable|--enable", "maintenance --all"},
    {"maint -disable|--disable", "maintenance --end"},
    {"maint -disable|--disable", "maintenance --all --end"},
    {"uncordon|resume|unpause|back", "away --end"},
    {"away end|off|stop|cancel", "away --end"},
    {"logs|log|journal", "history", kLogNote},
    {"logs|log|journal", "events", kLogNote},
    {"monitor|tail|follow|subscribe|listen", "events", kLogNote},
    {"event|fire|emit|publish|broadcast", "send"},
    {"event", "events"},
    {"list|ls|get events", "events"},
    {"ask|request", "query"},
    {"exec",
     "query --help",
     {"Muster has no remote execution, but a query can run a handler that the host has configured",
      kFromConsul}},
    {"kv", "retained --help", kNoKv},
    {"lock|leader|elect",
     "owner --help",
     {"Muster has no locks or leader election; 'owner' selects a member for a job, but only as a "
      "hint",
      kFromConsul}},
    {"acl|login|logout",
     "",
     {"Muster has no ACL system; the agent reads API tokens from its --http-tokens file",
      kFromConsul}},
    {"intention", "", kNoMesh},
    {"connect ca|envoy|proxy", "", kNoMesh},
    {"operator|snapshot",
     "",
     {"Muster has no servers, so there is no Raft state to manage or back up", kFromConsul}},
    {"tls",
     "",
     {"Muster does not create certificates; pass your own with --tls-cert and --tls-key",
      kFromConsul}},
    {"config read|write|delete",
     "",
     {"Muster has no central configuration; each agent reads its own config file", kFromConsul}},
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
    {"tags list|ls|show|get", "members", {"the member list shows the tags"}},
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
    {"validate", "config check", {"Muster's config file is TOML", kFromConsul}},
    {"config validate|test", "config check"},
    {"config view|get|list|dump", "config show"},
    {"-v|-V|-version", "version"},
};

// A row counts if the command has the flag that is meant. One dash or two are the same here,
// unless the row has a dash.
struct WrongFlag {
  const char* typed;
  // A flag, perhaps with its value, in which '%' stands for the typed one; NAME: the argument of
  // the command. Empty: the flag can be left out; VALUE: the same for a flag with a value. HELP: no
  // line does the same, so the remedy is the help of the command.
  const char* meant;
  const char* commands = nullptr;  // null: all
  Hint hint = {};
};

constexpr char kNoEquivalent[] = "Muster has no equivalent of %";
constexpr char kNotNeeded[] = "Muster does not need %";

constexpr WrongFlag kWrongFlags[] = {
    {"state", "--status"},
    {"format", "-o"},
    {"json|yaml", "-o json"},
    {"wide|detailed|long|no-trunc", "-o wide"},
    {"no-header|no-legend|noheading", "--no-headers"},
    {"no-color|no-colour", "--color never"},
    {"failed", "--status failed", "members"},
    {"alive", "--status alive", "members"},
    {"-tags", "", "services"},
    {"node-meta",
     "HELP",
     "services",
     {"'services' filters only by the tags of services", kFromConsul}},
    {"l|label|selector|tags|node-meta|meta", "--tag"},
    {"role", "--tag role=%"},
    {"passingonly", "--status up", "services"},
    {"near", "HELP", "members", {"use --sort rtt to sort by the round-trip time from this host"}},
    {"filter",
     "HELP",
     "members|services",
     {"Muster has no filter expressions; use a name pattern, --status or --tag", kFromConsul}},
    {"sort-by", "--sort"},
    {"f|follow", "--watch"},
    {"c", "--count", "ping"},
    {"node|host", "--member"},
    {"node|node-name", "--name"},
    {"name|node|member", "NAME", "members|member|why|ping|history|services"},
    {"service", "NAME", "history|services|maintenance"},
    {"name", "NAME", "send|query"},
    {"set", "NAME", "tags set"},
    {"delete", "NAME", "tags rm"},
    {"set|delete",
     "HELP",
     "tags set|tags rm",
     {"'muster tags set' and 'muster tags rm' are separate commands"}},
    {"id", "HELP", "deregister", {"Muster identifies a service by NAME:PORT", kFromConsul}},
    {"member|node|service|tag",
     "HELP",
     "send",
     {"an event goes to all members; 'muster query' can select members", kFromConsul}},
    {"coalesce", "", "send", {"Muster coalesces only events that are sent with the same --key"}},
    {"replay",
     "",
     "join",
     {"a new member receives retained values, but no other past events", kFromSerf}},
    {"no-ack|local-only|shell|stale", "", "query|keys list|members|services|events"},
    {"relay-factor", "VALUE", "query|keys list"},
    {"config-format", "VALUE", "agent|config check"},
    {"a|A", "--all", "status"},
    {"duration|time", "--for", "away"},
    {"retry-join|peer|seed", "--join"},
    {"c", "--config"},
    {"config-file", "--config", nullptr, {"Muster's config file is TOML, not JSON or HCL"}},
    {"datacenter|dc",
     "--cluster",
     nullptr,
     {"clusters never merge; for several sites in one cluster, use --zone instead"}},
    {"serf-lan-bind", "--bind"},
    {"iface", "--advertise", nullptr, {"--advertise takes an interface; --bind takes only an IP"}},
    {"keyring-file", "--key-file", "agent", {"the key file has one key per line, and is not JSON"}},
    {"dns-port", "--dns 127.0.0.1:%"},
    {"domain|alt-domain", "--dns-domain"},
    {"http-port",
     "--http 127.0.0.1:%",
     nullptr,
     {"Muster does not serve Consul's API, so do not use port 8500", kFromConsul}},
    {"log-json", "--log-format json"},
    {"log-json", "-o jsonl", "events"},
    {"http-addr|rpc-addr", "--http"},
    {"http-addr|rpc-addr", "--agent"},
    {"H|host|server|socket", "--agent", "members|member|status|services|events"},
    {"token|rpc-auth",
     "HELP",
     nullptr,
     {"Muster reads the token from a file; use --token-file FILE"}},
    {"ca-file|ca-path",
     "HELP",
     nullptr,
     {"to trust your own CA, set SSL_CERT_FILE to its certificate"}},
    {"client-cert|client-key|tls-server-name|namespace|segment",
     "HELP",
     nullptr,
     {kNoEquivalent, kFromConsul}},
    {"wan|datacenter|advertise-wan|join-wan|retry-join-wan|retry-interval-wan|retry-max-wan|serf-"
     "wan-bind|serf-wan-port",
     "HELP",
     nullptr,
     {"Muster has no WAN federation; one cluster can span several sites, each with its own --zone",
      kFromConsul}},
    {"encrypt",
     "HELP",
     "agent",
     {"Muster reads the encryption key from a file; use --key-file FILE", "keys.md"}},
    {"event-handler",
     "HELP",
     "agent",
     {"define a [[handler]] in the config file; an adapter runs Serf handler scripts", kFromSerf}},
    {"discover",
     "HELP",
     "agent",
     {"Muster has no mDNS discovery; use --join or --datastore", kFromSerf}},
    {"config-dir|hcl",
     "HELP",
     "agent",
     {"use --config FILE with a TOML file; files in the muster.d directory beside muster.toml can "
      "add services and handlers",
      "configuration.md"}},
    {"serf-lan-port", "HELP", "agent", {"the port is part of the address; use --bind IP:PORT"}},
    {"client",
     "HELP",
     "agent",
     {"give each listener its address: --http HOST:PORT, --dns IP:PORT"}},
    {"https-port", "HELP", "agent", {"use --http HOST:PORT with --tls-cert and --tls-key"}},
    {"allow-write-http-from",
     "HELP",
     "agent",
     {"writes over TCP require a token; use --http-tokens FILE"}},
    {"snapshot|tags-file|node-id",
     "VALUE",
     "agent",
     {"the agent stores its id, peers and tags in --data-dir"}},
    {"retry-interval|retry-max",
     "VALUE",
     "agent",
     {"the agent retries a join until it succeeds, or until --join-timeout"}},
    {"syslog", "", "agent", {"the agent logs to standard error, or to --log-file"}},
    {"ui", "", "agent", {"every agent serves the web UI; see 'muster page'"}},
    {"server|bootstrap|non-voting-server", "", "agent", {"Muster has no servers", kFromConsul}},
    {"bootstrap-expect|server-port|raft-protocol",
     "VALUE",
     "agent",
     {"Muster has no servers", kFromConsul}},
    {"dev|rejoin|enable-script-checks|enable-local-script-checks|disable-host-node-id",
     "",
     "agent",
     {kNotNeeded}},
    {"protocol|broadcast-timeout", "VALUE", "agent", {kNotNeeded}},
    {"disable-compression", "", "agent", {kNoEquivalent, kFromSerf}},
    {"disable-keyring-file", "", "agent", {kNoEquivalent, kFromConsul}},
    {"check_output_max_size|default-query-time|max-query-time|grpc-port|pid-file|recursor|ui-dir|"
     "ui-content-path|log-rotate-bytes|log-rotate-duration|log-rotate-max-files",
     "VALUE",
     "agent",
     {kNoEquivalent, kFromConsul}},
    {"a|all|A|no-pager|show-labels", "", "members|services|status|history|events"},
    {"f|follow|w|watch", "", "events"},
    {"n|tail|lines|log-level", "VALUE", "history|events"},
};

struct WrongValue {
  const char* value_name;  // as in the help of the flag
  const char* typed;
  const char* meant;
};

constexpr WrongValue kWrongValues[] = {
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

// These commands take with a flag what people type without one.
constexpr std::pair<std::string_view, const char*> kFlagOfArgument[] = {
    {"away", "--for"}, {"wait", "--for"}, {"events", "--name"}};

Args Parts(std::string_view text, char separator) {
  return absl::StrSplit(ToAbsl(text), separator, absl::SkipEmpty());
}

bool IsOneOf(std::string_view word, std::string_view alternatives) {
  const Args words = Parts(alternatives, '|');
  return std::find(words.begin(), words.end(), word) != words.end();
}

bool LooksLikeFlag(std::string_view word) { return word.size() > 1 && word[0] == '-'; }

// How many of `args` are this phrase; 0 if they do not begin with it.
size_t MatchPhrase(std::span<const std::string> args, std::string_view phrase) {
  const Args words = Parts(phrase, ' ');
  const bool matches =
      words.size() <= args.size() &&
      std::equal(args.begin(), args.begin() + std::ssize(words), words.begin(), IsOneOf);
  return matches ? words.size() : 0;
}

// Translates the arguments that are not the name of the command.
class Translation {
 public:
  Translation(const CommandDef& command, const std::vector<OptionDef>& globals, Args args)
      : name_(command.text.name), defs_(command.options), args_(std::move(args)) {
    defs_.insert(defs_.end(), globals.begin(), globals.end());
    while (next_ < args_.size() && !is_blocked_) TakeNext();
  }

  const Args& result() const { return result_; }
  // The first one that the tables know; empty if there is none.
  const std::string& mistake() const { return mistake_; }
  // Whether mistake() has no translation. The result is useless then.
  bool is_blocked() const { return is_blocked_; }
  // Whether an argument is neither a flag nor the value of one.
  bool has_word() const { return has_word_; }
  // Adds the hints of the flags.
  void Explain(Failure* failure) const;

 private:
  void TakeNext();
  void TakeFlag(const std::string& arg);
  std::string MeantBy(const std::string& flag);
  void TakeValue(const OptionDef& def, std::string value);
  void AddHint(const Hint& hint, const std::string& flag);
  void Block(std::string mistake, const Hint& hint, const std::string& flag);
  void Note(std::string mistake) {
    if (mistake_.empty()) mistake_ = std::move(mistake);
  }

  const std::string name_;
  std::vector<OptionDef> defs_;
  const Args args_;
  size_t next_ = 0;
  Args result_;
  std::string mistake_;
  Args hints_;
  const char* page_ = nullptr;
  bool is_blocked_ = false;
  bool has_word_ = false;
};

void Translation::AddHint(const Hint& hint, const std::string& flag) {
  const std::string text = absl::StrReplaceAll(hint.text, {{"%", flag}});
  if (!text.empty() && std::ranges::count(hints_, text) == 0) hints_.push_back(text);
  if (page_ == nullptr) page_ = hint.page;
}

void Translation::Block(std::string mistake, const Hint& hint, const std::string& flag) {
  mistake_ = std::move(mistake);
  hints_.clear();
  page_ = nullptr;
  AddHint(hint, flag);
  is_blocked_ = true;
}

void Translation::Explain(Failure* failure) const {
  for (const std::string& hint : hints_) {
    absl::StrAppend(&failure->fact, failure->fact.empty() ? "" : "; ", hint);
  }
  if (page_ != nullptr) failure->note = ManualLink(page_);
}

void Translation::TakeNext() {
  const std::string& arg = args_[next_++];
  if (LooksLikeFlag(arg) && arg != "--") return TakeFlag(arg);
  const bool takes_arguments =
      std::any_of(defs_.begin(), defs_.end(), std::mem_fn(&OptionDef::is_positional));
  if (arg == "help" && !takes_arguments) {
    Note("unexpected argument 'help'");
    result_.emplace_back("--help");
    return;
  }
  has_word_ = true;
  for (const auto& [command, flag] : kFlagOfArgument) {
    if (command != name_ || arg == "--") continue;
    // A second value would silently replace the first one.
    const auto has_flag = [wanted = flag](const std::string& each) {
      return each.starts_with(wanted);
    };
    if (std::any_of(args_.begin(), args_.end(), has_flag) ||
        std::any_of(result_.begin(), result_.end(), has_flag)) {
      continue;
    }
    Note(absl::StrCat(flag, " is missing before '", arg.substr(0, arg.find("://")), "'"));
    result_.emplace_back(flag);
  }
  result_.push_back(arg);
  while (arg == "--" && next_ < args_.size()) result_.push_back(args_[next_++]);
}

// As WrongFlag::meant.
std::string Translation::MeantBy(const std::string& flag) {
  if (FlagIn(defs_, flag) != nullptr) return flag;
  const std::string word = flag.substr(std::min(flag.find_first_not_of('-'), flag.size()));
  const std::string unknown = "unknown flag '" + flag + "'";
  if (FlagIn(defs_, "--" + word) != nullptr) {
    Note(unknown);
    return "--" + word;
  }
  for (const WrongFlag& row : kWrongFlags) {
    if (!IsOneOf(word, row.typed) && !IsOneOf(flag, row.typed)) continue;
    if (row.commands != nullptr && !IsOneOf(name_, row.commands)) continue;
    if (LooksLikeFlag(row.meant) && FlagIn(defs_, Parts(row.meant, ' ')[0]) == nullptr) continue;
    Note(unknown);
    AddHint(row.hint, flag);
    if (std::string_view(row.meant) == "HELP") Block(unknown, row.hint, flag);
    return row.meant;
  }
  return flag;
}

void Translation::TakeFlag(const std::string& arg) {
  const size_t equals = arg.find('=');
  const std::string flag = arg.substr(0, equals);
  const size_t earlier_hints = hints_.size();
  const Args meant = Parts(MeantBy(flag), ' ');
  if (meant.empty() || is_blocked_) return;
  const OptionDef* const def = FlagIn(defs_, meant[0]);
  const bool is_argument = meant[0] == "NAME";
  if (def == nullptr && !is_argument && meant[0] != "VALUE") return result_.push_back(arg);
  const bool has_pattern = meant.back().ends_with('%');
  if (def != nullptr && !has_pattern && (def->value.empty() || meant.size() > 1)) {
    // Serf and Consul also take a switch as -flag=true and -flag=false.
    const std::string suffix = arg.substr(flag.size());
    if (suffix == "=false") return;
    result_.insert(result_.end(), meant.begin(), meant.end());
    if (suffix != "=true") result_.back() += suffix;
    return;
  }
  if (def != nullptr) result_.push_back(meant[0]);
  if (equals == std::string::npos && next_ == args_.size()) return;
  std::string value = equals == std::string::npos ? args_[next_++] : arg.substr(equals + 1);
  if (is_argument) result_.push_back(value);
  if (def == nullptr) return;
  if (meant.back().ends_with(":%")) {
    int port = 0;
    if (!absl::SimpleAtoi(value, &port) || port > UINT16_MAX) {
      return Block("unknown flag '" + flag + "'", {"use % IP:PORT"}, meant[0]);
    }
    // In Consul, such a port disables the listener.
    if (port <= 0) {
      result_.pop_back();
      hints_.resize(earlier_hints);
      return AddHint({"this listener is disabled unless you set %"}, meant[0]);
    }
  }
  if (has_pattern) value.insert(0, meant.back(), 0, meant.back().size() - 1);
  if (def->flag() == "--tag" && flag != "--tag" && value.find('=') == std::string::npos) {
    // Consul writes metadata as KEY:VALUE, and its tags have no value.
    const size_t colon = value.find(':');
    if (colon == std::string::npos) {
      return Block("unknown flag '" + flag + "'", {"use --tag KEY=VALUE; every tag has a value"},
                   flag);
    }
    value[colon] = '=';
  }
  TakeValue(*def, std::move(value));
}

void Translation::TakeValue(const OptionDef& def, std::string value) {
  for (const WrongValue& row : kWrongValues) {
    if (def.value != row.value_name || !IsOneOf(value, row.typed)) continue;
    Note(absl::StrCat("bad value for ", def.flag(), ": '", value, "'"));
    value = row.meant;
  }
  result_.push_back(std::move(value));
}

// Where the command stands: after the global flags and their values.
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

// In Serf and Consul a flag can select the action, as in `keys -list` and `watch -type=nodes`. This
// moves such a flag and its value behind the command, which is at `at`, so that a phrase matches.
void MoveActionFlag(size_t at, Args* words) {
  for (size_t i = at + 1; i < words->size() && (*words)[i] != "--"; ++i) {
    if (!LooksLikeFlag((*words)[i])) continue;
    Args phrase = absl::StrSplit((*words)[i], absl::MaxSplits('=', 1));
    const bool takes_next =
        phrase.size() == 1 && i + 1 < words->size() && !LooksLikeFlag((*words)[i + 1]);
    if (takes_next) phrase.push_back((*words)[i + 1]);
    phrase.insert(phrase.begin(), (*words)[at]);
    const auto matches = [&phrase](const WrongCommand& row) {
      return MatchPhrase(phrase, row.typed) > 1;
    };
    if (std::ranges::none_of(kWrongCommands, matches)) continue;
    const auto flag = words->begin() + static_cast<ptrdiff_t>(i);
    words->erase(flag, flag + (takes_next ? 2 : 1));
    words->insert(words->begin() + static_cast<ptrdiff_t>(at) + 1, phrase.begin() + 1,
                  phrase.end());
    return;
  }
}

// One way to read the words where the command stands.
struct Reading {
  size_t length = 0;                    // of the typed phrase
  const CommandDef* command = nullptr;  // null: Muster has none
  const WrongCommand* row = nullptr;    // null: the name is right
};

std::vector<Reading> ReadingsOf(std::span<const std::string> args,
                                const std::vector<CommandDef>& commands) {
  std::vector<Reading> readings;
  readings.reserve(commands.size() + std::size(kWrongCommands));
  for (const CommandDef& command : commands) {
    readings.push_back({MatchPhrase(args, command.text.name), &command});
  }
  for (const WrongCommand& row : kWrongCommands) {
    if (*row.meant == '\0') readings.push_back({MatchPhrase(args, row.typed), nullptr, &row});
    for (const CommandDef& command : commands) {
      if (MatchPhrase(Parts(row.meant, ' '), command.text.name) == 0) continue;
      readings.push_back({MatchPhrase(args, row.typed), &command, &row});
    }
  }
  size_t longest = 1;
  for (const Reading& reading : readings) longest = std::max(longest, reading.length);
  std::erase_if(readings, [longest](const Reading& reading) { return reading.length < longest; });
  return readings;
}

Failure FailureOfRow(std::string what, const WrongCommand& row, std::string remedy) {
  Failure failure{errors::kBadUsage, std::move(what), row.hint.text, std::move(remedy)};
  if (row.hint.page != nullptr) failure.note = ManualLink(row.hint.page);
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
  const size_t place = PlaceOfCommand(words, globals);
  MoveActionFlag(place, &words);
  const auto at = words.begin() + static_cast<ptrdiff_t>(place);
  const bool has_secret = std::any_of(words.begin(), words.end(), IsSecretUrl);
  std::optional<Failure> fallback;
  for (const Reading& reading : ReadingsOf({at, words.end()}, commands)) {
    const auto end = at + static_cast<ptrdiff_t>(reading.length);
    const std::string typed = absl::StrJoin(at, end, " ");
    const std::string unknown = "unknown command '" + typed + "'";
    if (reading.command == nullptr) return FailureOfRow(unknown, *reading.row, "muster --help");
    Args others(words.begin(), at);
    others.insert(others.end(), end, words.end());
    const Translation translation(*reading.command, globals, std::move(others));
    const std::string name = reading.command->text.name;
    Failure failure{errors::kBadUsage, translation.mistake(), "", "muster " + name + " --help"};
    Args line = Parts(reading.row != nullptr ? reading.row->meant : name, ' ');
    // A command or group of Muster is only wrong if another one takes the arguments.
    const bool is_own = std::any_of(commands.begin(), commands.end(), [&](const CommandDef& def) {
      return def.text.name == typed || def.group() == typed;
    });
    if (reading.row != nullptr) {
      failure = FailureOfRow(is_own ? "'" + typed + "' does not take these arguments" : unknown,
                             *reading.row, failure.remedy);
    }
    if (failure.what.empty()) continue;
    if (line.back() == "--help") return failure;
    translation.Explain(&failure);
    const bool is_guess = is_own && reading.row != nullptr;
    if (!fallback && !is_guess) {
      fallback = failure;
      if (reading.row != nullptr && failure.fact.empty()) {
        fallback->fact = absl::StrCat("the equivalent in Muster is '", reading.row->meant, "'");
      }
    }
    if (translation.is_blocked() && !is_guess) return failure;
    if (translation.is_blocked()) continue;
    if (reading.row != nullptr && !reading.row->keeps_words && translation.has_word()) continue;
    line.insert(line.end(), translation.result().begin(), translation.result().end());
    if (has_secret || !accepts(line)) continue;
    failure.remedy = "muster " + AsTyped(line);
    return failure;
  }
  return fallback;
}

}  // namespace muster::cli
