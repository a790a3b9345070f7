#include "src/agent/start/settings.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "src/agent/common/start_failure.h"
#include "src/agent/place/address_choice.h"
#include "src/api/offer/near.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/version.h"
#include "src/dns/settings.h"
#include "src/runtime/peer_target.h"
#include "src/store/presence_factory.h"
#include "src/wire/codec.h"
#include "src/wire/limits.h"

namespace muster::agent {
namespace {

// With a shorter time, one missed refresh could remove the record.
constexpr Duration kRecordTtlMin = Duration::Seconds(60);
// With a longer time, the store would fill up with dead hosts.
constexpr Duration kRecordTtlMax = Duration::Seconds(30 * 24 * 3600);

// Resolvers such as unbound cache nothing for longer.
constexpr Duration kDnsTtlMax = Duration::Seconds(24 * 3600);

// The longest path that fits into a unix socket address.
constexpr size_t kSocketPathBytesMax = 107;

// IFNAMSIZ without the final zero.
constexpr size_t kInterfaceBytesMax = 15;

// Of --join and of --dns-domain.
constexpr size_t kListEntriesMax = 10'000;
// They all run at once, and each may print 1 MiB.
constexpr size_t kJoinCommandsMax = 256;

constexpr size_t kEventsMin = 1'000;
constexpr size_t kEventsMax = 1'000'000;
constexpr size_t kMiB = size_t{1024} * 1024;
// One sender may fill a quarter, and its largest event must fit.
constexpr size_t kBytesMin = kMiB;
constexpr size_t kBytesMax = 1024 * kMiB;

absl::Status CheckCount(const char* what, const char* flag, size_t count, size_t limit,
                        const char* remedy) {
  if (count <= limit) return absl::OkStatus();
  return UsageError(absl::StrCat("too many ", what, " ", flag, ": ", count),
                    absl::StrCat("the limit is ", limit), remedy)
      .WithSetting(flag);
}

absl::StatusOr<Address> ParseAddress(const char* flag, const std::string& value,
                                     uint16_t default_port) {
  const absl::StatusOr<Address> address = Address::Parse(value, default_port);
  if (address.ok()) return *address;
  return BadSetting(flag, value, address.status(), "write IP or IP:PORT");
}

absl::StatusOr<Duration> ParseTime(const char* flag, const std::string& value) {
  Duration parsed;
  if (ParseDuration(value, &parsed) && parsed > Duration::Zero()) return parsed;
  return BadSetting(flag, value, "it must be a duration above zero",
                    "write a number and a unit, for example 500ms, 4s or 2m");
}

// Whether the text is meant as an interface, such as "wg0" or "eth0.100", and not as a host name or
// a mistyped IP.
bool LooksLikeInterface(const std::string& text) {
  if (text.size() > kInterfaceBytesMax || text == "localhost") return false;
  if (text.find_first_of("/:[], \t\n") != std::string::npos) return false;
  const size_t dot = text.rfind('.');
  if (dot == std::string::npos) return !std::ranges::all_of(text, absl::ascii_isdigit);
  return absl::ascii_isalpha(static_cast<unsigned char>(text[0])) &&
         !std::ranges::all_of(text.substr(dot + 1), absl::ascii_isalpha);
}

void ChooseAdvertise(const Config& config, const HostFacts& host, uint16_t port,
                     Settings* settings) {
  using Versions = AddressRule::Versions;
  AddressRule rule{Versions::kByPeers, config.advertise};
  if (!config.bind.empty()) {
    rule.versions = settings->bind.is_v4() ? Versions::kIpv4 : Versions::kBoth;
  }
  // Sockets that are bound to one address cannot follow to another.
  if (config.bind.empty() || settings->bind.is_unspecified()) settings->address_rule = rule;
  const auto choice = ChooseAddress(host, rule, SeedAddresses(config.join));
  settings->no_address = choice.status();
  if (choice.ok()) settings->advertise = choice->own.address.WithPort(port);
}

// Leaves the address unset if it is that of --bind, or if the host has none now.
absl::Status ResolveAdvertise(const Config& config, const HostFacts& host, Settings* settings) {
  const std::string& given = config.advertise;
  const bool has_bind = !config.bind.empty();
  const uint16_t port = has_bind ? settings->bind.port() : kDefaultPort;
  if (given.empty() && has_bind && !settings->bind.is_unspecified()) return absl::OkStatus();
  if (given.empty() || LooksLikeInterface(given) ||
      std::ranges::count(host.interfaces, given) > 0) {
    ChooseAdvertise(config, host, port, settings);
    return absl::OkStatus();
  }
  const absl::StatusOr<Address> advertise = ParseAddress("--advertise", given, port);
  if (!advertise.ok()) {
    const std::string names = absl::StrJoin(host.interfaces, ", ");
    Error error = Error::Of(advertise.status());
    if (!names.empty()) error.remedy += "; or name an interface: " + names;
    return error;
  }
  if (advertise->is_unspecified() || advertise->is_link_local()) {
    return BadSetting("--advertise", given, "other hosts cannot reach this address",
                      "use an address where other hosts can reach this one");
  }
  settings->advertise = *advertise;
  return absl::OkStatus();
}

// A loopback address in --advertise is also the default for --bind. The address in --bind is the
// default for --advertise, unless it means all interfaces.
absl::Status ResolveAddresses(const Config& config, const HostFacts& host, Settings* settings) {
  if (!config.bind.empty()) {
    MUSTER_ASSIGN_OR_RETURN(settings->bind, ParseAddress("--bind", config.bind, kDefaultPort));
  }
  MUSTER_RETURN_IF_ERROR(ResolveAdvertise(config, host, settings));
  if (config.bind.empty()) {
    settings->adds_ipv6 = !settings->advertise.is_loopback();
    if (settings->advertise.is_loopback()) {
      settings->bind = settings->advertise;
    } else if (settings->advertise.is_set() && !settings->advertise.is_v4()) {
      settings->bind = Address::V6({}, kDefaultPort);
    } else {
      settings->bind = Address::V4(0, kDefaultPort);
    }
  }
  if (!settings->no_address.ok()) return absl::OkStatus();
  if (!settings->advertise.is_set()) settings->advertise = settings->bind;
  if (settings->bind.is_v4() && !settings->advertise.is_v4()) {
    return UsageError(absl::StrCat("cannot advertise ", settings->advertise.ToString()),
                      absl::StrCat("--bind ", settings->bind.ToString(), " listens on IPv4 only"),
                      "use --bind with an IPv6 address, or with [::] for both");
  }
  if (settings->advertise.port() != settings->bind.port()) {
    settings->notes.push_back(absl::StrCat("listening on port ", settings->bind.port(),
                                           " but advertising port ", settings->advertise.port(),
                                           ": UDP and TCP must be forwarded between them"));
  }
  return absl::OkStatus();
}

// An IP for use in a name or path. IPv6 colons are not allowed there.
std::string IpAsWord(const Address& address) {
  std::string text = address.IpToString();
  std::replace(text.begin(), text.end(), ':', '-');
  return text;
}

absl::Status ResolveNames(const Config& config, const HostFacts& host, Settings* settings) {
  settings->name = config.name;
  if (config.name.empty()) {
    settings->name = host.host_name;
    if (settings->advertise.is_loopback()) {
      absl::StrAppend(&settings->name, "-", IpAsWord(settings->advertise));
    }
  }
  if (!wire::IsValidName(settings->name)) {
    constexpr char kRule[] =
        "a name has 1 to 128 letters, digits, '-', '.' and '_'; '.' and '..' are not names";
    constexpr char kRemedy[] = "choose one with --name NAME";
    return config.name.empty()
               ? UsageError("the host name cannot be the member's name: '" + settings->name + "'",
                            kRule, kRemedy)
               : BadSetting("--name", config.name, kRule, kRemedy);
  }
  settings->cluster = config.cluster;
  if (config.cluster.empty() || config.cluster.size() > wire::limits::kClusterBytesMax ||
      std::any_of(config.cluster.begin(), config.cluster.end(),
                  [](char c) { return c < ' ' || c > '~'; })) {
    return BadSetting("--cluster", config.cluster,
                      absl::StrCat("a cluster's name has 1 to ", wire::limits::kClusterBytesMax,
                                   " printable ASCII characters"),
                      "use the same short name on all hosts of the cluster");
  }
  return absl::OkStatus();
}

absl::Status ResolveJoin(const Config& config, Settings* settings) {
  constexpr char kRemedy[] = "keep only a few: one peer that answers is enough";
  const auto commands = std::ranges::count_if(config.join, runtime::PeerTarget::IsCommand);
  MUSTER_RETURN_IF_ERROR(
      CheckCount("values of", "--join", config.join.size(), kListEntriesMax, kRemedy));
  MUSTER_RETURN_IF_ERROR(CheckCount("commands in", "--join", static_cast<size_t>(commands),
                                    kJoinCommandsMax, kRemedy));
  for (const std::string& peer : config.join) {
    const absl::StatusOr<runtime::PeerTarget> target = runtime::PeerTarget::ParseSetting(peer);
    if (!target.ok()) {
      const std::string shown = WithoutSecrets(peer);
      return BadSetting("--join", shown,
                        absl::StrReplaceAll(Error::Of(target.status()).fact, {{peer, shown}}),
                        "write a peer's IP, IP:PORT, NAME or NAME:PORT, or exec:COMMAND");
    }
    settings->seeds.push_back(peer);
  }
  if (config.join_timeout.empty()) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(settings->join_timeout, ParseTime("--join-timeout", config.join_timeout));
  return absl::OkStatus();
}

absl::Status ResolveTiming(const Config& config, Settings* settings) {
  if (!core::ParseProfile(config.profile, &settings->profile).ok()) {
    return BadSetting("--profile", config.profile, "there is no such profile",
                      "use local (one rack), lan (one site) or wan (between sites)");
  }
  core::Options& options = settings->options;
  options = core::Options::For(settings->profile);
  if (!config.tolerance.empty()) {
    MUSTER_ASSIGN_OR_RETURN(options.tolerance, ParseTime("--tolerance", config.tolerance));
    // A short tolerance needs more frequent probes. A long one keeps the period of the profile.
    options.period =
        std::max(std::min(options.period, options.tolerance / 4), Duration::Millis(50));
  }
  if (!config.restart_grace.empty() &&
      (!ParseDuration(config.restart_grace, &options.restart_grace) ||
       options.restart_grace > options.tolerance)) {
    return BadSetting("--restart-grace", config.restart_grace,
                      "it must be a duration of at most the tolerance",
                      "write a shorter one, such as 0s, or choose a longer --tolerance");
  }
  options.batching = !config.no_batch;
  if (!config.max_members.empty() && !absl::SimpleAtoi(config.max_members, &options.members_max)) {
    return BadSetting("--max-members", config.max_members, "it is not a whole number",
                      "write how many members the cluster can have, for example 20000");
  }
  const bool known_range = options.members_max >= 1 && options.members_max <= 1'000'000;
  if (const absl::Status valid = options.Validate(); !valid.ok()) {
    return known_range ? BadSetting("--tolerance", config.tolerance, Error::Of(valid).fact,
                                    "choose a value in that range")
                       : BadSetting("--max-members", config.max_members,
                                    "it must be from 1 to 1000000", "choose a value in that range");
  }
  return absl::OkStatus();
}

absl::Status ResolveForgetting(const Config& config, Settings* settings) {
  if (config.forget_after.empty()) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(const Duration time, ParseTime("--forget-after", config.forget_after));
  core::Options& options = settings->options;
  // Earlier, old news could bring a member back.
  const Duration least = options.recall_patience();
  if (time < least || time > options.tombstone_for) {
    return BadSetting("--forget-after", config.forget_after,
                      absl::StrCat("it must be from ", least.seconds(), "s (15 tolerances) to 24h"),
                      "choose a value in that range, the same on all hosts");
  }
  options.tombstone_for = time;
  options.tombstone_quiet = std::min(options.tombstone_quiet, time / 4);
  return absl::OkStatus();
}

absl::Status ResolveCompany(const Config& config, Settings* settings) {
  const int most = settings->options.members_max;
  if (!config.min_members.empty() &&
      (!absl::SimpleAtoi(config.min_members, &settings->min_members) || settings->min_members < 1 ||
       settings->min_members > most)) {
    return BadSetting("--min-members", config.min_members,
                      absl::StrCat("it must be a whole number from 1 to ", most),
                      "write how many members this host needs to be ready, for example 3");
  }
  settings->exit_if_isolated = config.on_isolation == "exit";
  if (settings->exit_if_isolated || config.on_isolation.empty() ||
      config.on_isolation == "report") {
    return absl::OkStatus();
  }
  return BadSetting("--on-isolation", config.on_isolation, "there is no such action",
                    "use report (keep running) or exit");
}

absl::Status ResolveTags(const Config& config, Settings* settings) {
  size_t bytes = 0;
  for (const std::string& tag : config.tags) {
    const size_t equals = tag.find('=');
    if (equals == std::string::npos || equals == 0) {
      return BadSetting("--tag", tag, "it does not have the form KEY=VALUE",
                        "write for example --tag role=web");
    }
    bytes += tag.size() - 1;
    settings->tags.emplace_back(tag.substr(0, equals), tag.substr(equals + 1));
  }
  wire::Tags& tags = settings->tags;
  if (!config.zone.empty()) {
    const std::string_view as_tag = api::ZoneOf(tags);
    if (as_tag.empty()) {
      tags.emplace_back(api::kZoneTag, config.zone);
      bytes += tags.back().first.size() + config.zone.size();
    } else if (as_tag != config.zone) {
      return BadSetting("--zone", config.zone,
                        absl::StrCat("the tag 'zone' says '", ToAbsl(as_tag), "'"),
                        "keep only one of them");
    }
  }
  settings->keeps_last_tags = tags.empty() && !config.has_tags_in_file;
  std::sort(tags.begin(), tags.end());
  const auto same = std::adjacent_find(
      tags.begin(), tags.end(), [](const auto& a, const auto& b) { return a.first == b.first; });
  if (same != tags.end()) {
    return BadSetting("--tag", same->first, "the key is given twice",
                      "keep one value for each key");
  }
  if (tags.size() > wire::limits::kTagsMax || bytes > wire::limits::kTagBytesMax) {
    return UsageError(
        absl::StrCat("too many tags: ", tags.size(), " with ", bytes, " bytes"),
        absl::StrCat("the limit is ", wire::limits::kTagsMax, " tags, with ",
                     wire::limits::kTagBytesMax, " bytes of keys and values in total"),
        "remove tags that other hosts do not need");
  }
  return absl::OkStatus();
}

// Checks the rules of the wire format. Other agents check them too, and refuse a member that breaks
// them.
absl::Status CheckAttributes(const Settings& settings) {
  wire::Attributes attributes;
  attributes.name = settings.name;
  // Any address will do to check the rest.
  attributes.address = settings.no_address.ok() ? settings.advertise : *Address::Parse("127.0.0.1");
  attributes.tags = settings.tags;
  attributes.boot = 1;
  attributes.tolerance_ms = static_cast<uint32_t>(settings.options.tolerance.millis());
  attributes.agent = kVersion;
  const std::string broken = wire::CheckAttributes(attributes);
  if (broken.empty()) return absl::OkStatus();
  return UsageError("other agents would refuse this name, address or tags", broken,
                    "change the --name, --advertise or --tag that it names");
}

absl::Status ResolvePaths(const Config& config, const HostFacts& host, Settings* settings) {
  settings->data_dir = FromUserFolder(config.data_dir);
  if (config.data_dir.empty()) {
    if (host.data_base.empty()) {
      return Error(errors::kBadSetting, "there is no default data folder",
                   "neither HOME nor XDG_STATE_HOME is set", "choose a folder with --data-dir DIR")
          .WithKind(errors::Kind::kFailedPrecondition);
    }
    settings->data_dir = host.data_base;
    if (settings->advertise.is_loopback()) {
      absl::StrAppend(&settings->data_dir, "/", IpAsWord(settings->advertise), "_",
                      settings->advertise.port());
    }
  }
  const std::string own_socket = settings->data_dir + "/agent.sock";
  settings->socket_path = config.socket.empty() ? own_socket : FromUserFolder(config.socket);
  if (settings->socket_path.size() > kSocketPathBytesMax) {
    return UsageError(
        absl::StrCat("the path of the API socket is too long: ", settings->socket_path),
        absl::StrCat("it has ", settings->socket_path.size(),
                     " bytes; the limit for a unix socket is ", kSocketPathBytesMax),
        "choose a shorter path with --socket PATH, for example in /run");
  }
  if (settings->socket_path == own_socket && !host.run_base.empty()) {
    settings->spare_socket_path = absl::StrCat(host.run_base, "/", IpAsWord(settings->advertise),
                                               "_", settings->advertise.port(), "/agent.sock");
  }
  settings->socket_group = config.socket_group;
  if (!config.socket_group.empty()) {
    settings->group_id = FindGroup(config.socket_group);
    if (!settings->group_id) {
      return BadSetting("--socket-group", config.socket_group, "this host has no such group",
                        "see `getent group`, or create it with groupadd");
    }
  }
  settings->log_file = FromUserFolder(config.log_file);
  return absl::OkStatus();
}

absl::Status ResolveRecordTtl(const Config& config, Settings* settings) {
  MUSTER_ASSIGN_OR_RETURN(settings->record_ttl, ParseTime("--record-ttl", config.record_ttl));
  if (settings->record_ttl < kRecordTtlMin || settings->record_ttl > kRecordTtlMax) {
    return BadSetting("--record-ttl", config.record_ttl, "it must be from 60s to 720h",
                      "choose a value in that range, for example 1h");
  }
  return absl::OkStatus();
}

absl::Status ResolveDatastore(const Config& config, Settings* settings) {
  settings->datastore_file = FromUserFolder(config.datastore_file);
  if (!config.datastore_file.empty()) {
    if (!config.datastore.empty()) {
      return UsageError("both --datastore and --datastore-file are given",
                        "each of them sets the datastore", "use only one of them")
          .WithSetting("--datastore");
    }
    // Do not print the value: it can hold a password.
    if (config.datastore_file.find("://") != std::string::npos) {
      return UsageError("bad value for --datastore-file", "it is a URL, not the name of a file",
                        "write the URL into a file, or use --datastore URL")
          .WithSetting("--datastore-file");
    }
    return absl::OkStatus();
  }
  const std::string text =
      config.datastore.empty() ? "sqlite:" + settings->data_dir + "/presence.db" : config.datastore;
  absl::StatusOr<store::DatastoreUrl> url = store::ParseDatastoreUrl(text, FromUserFolder);
  if (!url.ok()) {
    // The value can hold a password. The parser's text is safe to print.
    return Error::Of(url.status())
        .During("bad value for --datastore")
        .WithSetting("--datastore")
        .OrTry(
            "write sqlite:PATH, redis[s]://..., redis[s]+sentinel://..., postgresql://... or none");
  }
  settings->datastore = *std::move(url);
  return absl::OkStatus();
}

// Reads "8MiB". Returns false for anything else.
bool ParseSize(std::string_view text, size_t* bytes) {
  for (const auto& [unit, factor] :
       {std::pair<std::string_view, size_t>{"KiB", 1024}, {"MiB", kMiB}, {"GiB", 1024 * kMiB}}) {
    if (!text.ends_with(unit)) continue;
    text.remove_suffix(unit.size());
    uint32_t number = 0;
    if (!absl::SimpleAtoi(ToAbsl(text), &number)) return false;
    *bytes = number * factor;
    return true;
  }
  return false;
}

// How much of the user events is kept, from --event-history and --event-history-bytes.
absl::StatusOr<store::JournalLimits> ResolveEventLimits(const Config& config) {
  store::JournalLimits limits;
  const std::string& events = config.event_history;
  if (!events.empty() && (!absl::SimpleAtoi(events, &limits.events_max) ||
                          limits.events_max < kEventsMin || limits.events_max > kEventsMax)) {
    return BadSetting(
        "--event-history", events,
        absl::StrCat("it must be a whole number from ", kEventsMin, " to ", kEventsMax),
        "write how many events are kept, for example 32768");
  }
  const std::string& bytes = config.event_history_bytes;
  if (!bytes.empty() && (!ParseSize(bytes, &limits.bytes_max) || limits.bytes_max < kBytesMin ||
                         limits.bytes_max > kBytesMax)) {
    return BadSetting("--event-history-bytes", bytes, "it must be a size from 1MiB to 1GiB",
                      "write a number and a unit, for example 8MiB");
  }
  return limits;
}

absl::StatusOr<Address> ParseListener(const char* flag, const std::string& value,
                                      const char* example) {
  const std::string remedy = absl::StrCat("write IP:PORT, for example ", example);
  constexpr std::string_view kLocal = "localhost:";
  const absl::StatusOr<Address> address = Address::Parse(
      value.starts_with(kLocal) ? "127.0.0.1:" + value.substr(kLocal.size()) : value, 0);
  if (address.ok() && address->port() != 0) return *address;
  if (address.ok()) return BadSetting(flag, value, "it has no port", remedy);
  // The advice of Address::Parse allows an IP without a port.
  return BadSetting(flag, value, Error::Of(address.status()).fact, remedy);
}

absl::StatusOr<api::FreeReads> ParseFreeReads(const std::string& value) {
  if (value.empty() || value == "host") return api::FreeReads::kHost;
  if (value == "token") return api::FreeReads::kNobody;
  if (value == "anyone") return api::FreeReads::kAnyone;
  return BadSetting("--http-read", value, "there is no such group of readers",
                    "use host (this host only), token (clients that send a token) or anyone");
}

// Options that have no effect without another one.
absl::Status CheckHttpCompany(const Config& config) {
  const std::pair<const char*, const std::string*> options[] = {
      {"--http-read", &config.http_read},
      {"--http-tokens", &config.http_tokens},
      {"--tls-cert", &config.tls_cert},
      {"--tls-key", &config.tls_key}};
  for (const auto& [flag, value] : options) {
    if (value->empty() || !config.http.empty()) continue;
    return UsageError(absl::StrCat(flag, " has no effect without --http"),
                      "the API listens only on its unix socket", "add --http IP:PORT")
        .WithSetting(flag);
  }
  if (config.tls_cert.empty() != config.tls_key.empty()) {
    return UsageError("--tls-cert and --tls-key must be used together", "only one of them is given",
                      "give both, or neither for plain HTTP")
        .WithSetting("--tls-cert");
  }
  if (config.http_read == "token" && config.http_tokens.empty()) {
    return UsageError("--http-read token needs --http-tokens", "without tokens, nobody could read",
                      "add --http-tokens FILE")
        .WithSetting("--http-read");
  }
  return absl::OkStatus();
}

// From --http, --http-read, --http-tokens, --tls-cert and --tls-key. Reads no files.
absl::StatusOr<HttpSettings> ResolveHttp(const Config& config) {
  HttpSettings settings;
  MUSTER_RETURN_IF_ERROR(CheckHttpCompany(config));
  if (config.http.empty()) return settings;
  MUSTER_ASSIGN_OR_RETURN(settings.address, ParseListener("--http", config.http, "127.0.0.1:7980"));
  MUSTER_ASSIGN_OR_RETURN(settings.free_reads, ParseFreeReads(config.http_read));
  settings.tokens_file = FromUserFolder(config.http_tokens);
  settings.certificate_file = FromUserFolder(config.tls_cert);
  settings.key_file = FromUserFolder(config.tls_key);
  return settings;
}

absl::StatusOr<dns::Settings> ResolveDns(const Config& config) {
  dns::Settings settings;
  if (config.dns.empty()) {
    const char* const idle = !config.dns_domains.empty()    ? "--dns-domain"
                             : !config.dns_ttl.empty()      ? "--dns-ttl"
                             : !config.dns_near_min.empty() ? "--dns-near-min"
                                                            : nullptr;
    if (idle == nullptr) return settings;
    return UsageError(absl::StrCat(idle, " has no effect without --dns"),
                      "the agent does not answer DNS", "add --dns 127.0.0.1:8600")
        .WithSetting(idle);
  }
  MUSTER_ASSIGN_OR_RETURN(settings.address, ParseListener("--dns", config.dns, "127.0.0.1:8600"));
  if (!settings.address.is_loopback()) {
    return BadSetting("--dns", config.dns, "it is not a loopback address",
                      absl::StrCat("use 127.0.0.1:", settings.address.port(),
                                   "; containers and other hosts ask a resolver of this host"));
  }
  MUSTER_RETURN_IF_ERROR(CheckCount("values of", "--dns-domain", config.dns_domains.size(),
                                    kListEntriesMax, "keep only the domains that programs use"));
  if (!config.dns_domains.empty()) settings.domains.clear();
  std::set<std::string> known;
  for (const std::string& text : config.dns_domains) {
    const absl::StatusOr<std::string> domain = dns::ParseDomain(text);
    if (!domain.ok()) return BadSetting("--dns-domain", text, domain.status(), "");
    if (known.insert(*domain).second) settings.domains.push_back(*domain);
  }
  Duration& ttl = settings.ttl;
  if (!config.dns_ttl.empty() && (!ParseDuration(config.dns_ttl, &ttl) || ttl > kDnsTtlMax ||
                                  ttl != Duration::Seconds(ttl.seconds()))) {
    return BadSetting("--dns-ttl", config.dns_ttl,
                      "it must be a duration of whole seconds, from 0s to 24h",
                      "write a number and a unit, for example 0s or 5s");
  }
  size_t& least = settings.near_min;
  if (!config.dns_near_min.empty() && (!absl::SimpleAtoi(config.dns_near_min, &least) ||
                                       least == 0 || least > api::NearChoice::kMinimumMax)) {
    return BadSetting("--dns-near-min", config.dns_near_min,
                      absl::StrCat("it must be a number from 1 to ", api::NearChoice::kMinimumMax),
                      "write how many instances can carry the load of a zone, for example 2");
  }
  return settings;
}

absl::Status ResolveLogging(const Config& config, Settings* settings) {
  constexpr std::string_view kLevels[] = {"debug", "info", "warning", "error"};  // by LogLevel
  const auto* const level = std::ranges::find(kLevels, config.log_level);
  if (level == std::end(kLevels)) {
    return BadSetting("--log-level", config.log_level, "there is no such level",
                      "use debug, info, warning or error");
  }
  settings->log_level = static_cast<LogLevel>(level - kLevels);
  if (config.log_format == "json") settings->log_format = LogFormat::kJson;
  if (config.log_format.empty() || config.log_format == "json" || config.log_format == "text") {
    return absl::OkStatus();
  }
  return BadSetting("--log-format", config.log_format, "there is no such format",
                    "use text or json");
}

}  // namespace

CheckedSettings CheckSettings(const Config& config, const HostFacts& host) {
  CheckedSettings checked;
  Settings& settings = checked.settings;
  checked.Note(ResolveAddresses(config, host, &settings));
  checked.Note(ResolveNames(config, host, &settings));
  checked.Note(ResolveJoin(config, &settings));
  checked.Note(ResolveTiming(config, &settings));
  checked.Note(ResolveForgetting(config, &settings));
  checked.Note(ResolveCompany(config, &settings));
  checked.Note(ResolveTags(config, &settings));
  // It would find the same problems again.
  if (checked.problems.empty()) checked.Note(CheckAttributes(settings));
  checked.Note(ResolvePaths(config, host, &settings));
  checked.Note(ResolveRecordTtl(config, &settings));
  checked.Note(ResolveDatastore(config, &settings));
  checked.Take(ResolveEventLimits(config), &settings.event_limits);
  checked.Take(ResolveKeys(config, settings.data_dir), &settings.keys);
  checked.Take(ResolveHttp(config), &settings.http);
  checked.Take(ResolveDns(config), &settings.dns);
  checked.Note(ResolveLogging(config, &settings));
  settings.handlers = ResolveHandlers(config.handlers, &checked.problems);
  settings.services = ResolveServices(config.services, &checked.problems, settings.advertise);
  return checked;
}

absl::StatusOr<Settings> ResolveSettings(const Config& config, const HostFacts& host) {
  CheckedSettings checked = CheckSettings(config, host);
  if (!checked.problems.empty()) return checked.problems[0];
  return std::move(checked.settings);
}

absl::StatusOr<Settings> ResolveTimes(const Config& config) {
  Settings settings;
  MUSTER_RETURN_IF_ERROR(ResolveJoin(config, &settings));
  MUSTER_RETURN_IF_ERROR(ResolveTiming(config, &settings));
  MUSTER_RETURN_IF_ERROR(ResolveRecordTtl(config, &settings));
  return settings;
}

std::vector<Address> SeedAddresses(const std::vector<std::string>& seeds) {
  std::vector<Address> addresses;
  for (const std::string& seed : seeds) {
    const absl::StatusOr<runtime::PeerTarget> target = runtime::PeerTarget::Parse(seed);
    if (target.ok() && !target->is_name()) addresses.push_back(target->address);
  }
  return addresses;
}

}  // namespace muster::agent
