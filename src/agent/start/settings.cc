#include "src/agent/start/settings.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/access/host_name.h"
#include "src/api/offer/near.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/dns/settings.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/checks/check_target.h"
#include "src/store/datastore/presence_factory.h"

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

constexpr size_t kDatacenterBytesMax = 64;

constexpr size_t kEventsMin = 1'000;
constexpr size_t kEventsMax = 1'000'000;
constexpr size_t kMiB = size_t{1024} * 1024;
// One sender may fill a quarter, and its largest event must fit.
constexpr size_t kBytesMin = kMiB;
constexpr size_t kBytesMax = 1024 * kMiB;

// The container image cannot know its user, so its data directory is shared like /tmp. The owner
// makes it private, and any other user gets a subdirectory, unless the owner has put a key there.
bool NeedsOwnSubdirectory(const std::string& base) {
  struct stat info {};
  struct stat keys {};
  return stat(base.c_str(), &info) == 0 && (info.st_mode & S_ISVTX) != 0 &&
         (info.st_mode & S_IWOTH) != 0 && info.st_uid != geteuid() &&
         (lstat((base + "/keys").c_str(), &keys) != 0 || keys.st_uid != info.st_uid);
}

absl::StatusOr<std::string> DefaultDataDirectory(const Config& config, const std::string& base) {
  std::string own = absl::StrCat(base, "/uid-", geteuid());
  struct stat info {};
  if (stat(own.c_str(), &info) != 0 && !NeedsOwnSubdirectory(base)) return base;
  if (!config.key_file.empty() || lstat((base + "/keys").c_str(), &info) != 0) return own;
  return Error(errors::kBadSetting, absl::StrCat("cannot use the key file ", base, "/keys"),
               absl::StrCat("the data directory of user ", geteuid(), " is ", own),
               absl::StrCat("move the file to ", own, "/keys"))
      .WithKind(errors::Kind::kFailedPrecondition);
}

absl::Status ResolvePaths(const Config& config, const member::HostFacts& host, Settings* settings) {
  settings->data_dir = member::FromUserFolder(config.data_dir);
  if (config.data_dir.empty()) {
    if (host.data_base.empty()) {
      return Error(errors::kBadSetting, "there is no default data directory",
                   "neither HOME nor XDG_STATE_HOME is set",
                   "choose a directory with --data-dir DIR")
          .WithKind(errors::Kind::kFailedPrecondition);
    }
    settings->data_dir = host.data_base;
    if (settings->advertise.is_loopback()) {
      absl::StrAppend(&settings->data_dir, "/", member::IpAsWord(settings->advertise), "_",
                      settings->advertise.port());
    } else {
      MUSTER_ASSIGN_OR_RETURN(settings->data_dir, DefaultDataDirectory(config, host.data_base));
    }
  }
  const std::string own_socket = settings->data_dir + "/agent.sock";
  settings->socket_path =
      config.socket.empty() ? own_socket : member::FromUserFolder(config.socket);
  if (settings->socket_path.size() > kSocketPathBytesMax) {
    return member::UsageError(
        absl::StrCat("the path of the API socket is too long: ", settings->socket_path),
        absl::StrCat("it has ", settings->socket_path.size(),
                     " bytes; the limit for a Unix socket is ", kSocketPathBytesMax),
        "choose a shorter path with --socket PATH, for example in /run");
  }
  if (settings->socket_path == own_socket && !host.run_base.empty()) {
    settings->spare_socket_path =
        absl::StrCat(host.run_base, "/", member::IpAsWord(settings->advertise), "_",
                     settings->advertise.port(), "/agent.sock");
  }
  settings->socket_group = config.socket_group;
  if (!config.socket_group.empty()) {
    settings->group_id = member::FindGroup(config.socket_group);
    if (!settings->group_id) {
      return member::BadSetting(
          "--socket-group", config.socket_group, "this host has no such group",
          "list the groups with 'getent group', or create the group with groupadd");
    }
  }
  settings->log_file = member::FromUserFolder(config.log_file);
  return absl::OkStatus();
}

absl::Status ResolveRecordTtl(const Config& config, Settings* settings) {
  MUSTER_ASSIGN_OR_RETURN(settings->record_ttl,
                          member::ParseTimeSetting("--record-ttl", config.record_ttl));
  if (settings->record_ttl < kRecordTtlMin || settings->record_ttl > kRecordTtlMax) {
    return member::BadSetting("--record-ttl", config.record_ttl, "it must be from 60s to 720h",
                              "choose a value in that range, for example 1h");
  }
  return absl::OkStatus();
}

absl::Status ResolveDatastore(const Config& config, Settings* settings) {
  const std::string file = member::FromUserFolder(config.datastore_file);
  MUSTER_RETURN_IF_ERROR(member::CheckSecretFile("--datastore-file", config.datastore_file, file));
  settings->datastore_file = file;
  if (!config.datastore_file.empty()) {
    if (!config.datastore.empty()) {
      return member::UsageError("both --datastore and --datastore-file are given",
                                "each of them sets the datastore", "use only one of them")
          .WithSetting("--datastore");
    }
    // Do not print the value: it can hold a password.
    if (config.datastore_file.find("://") != std::string::npos) {
      return member::UsageError("bad value for --datastore-file",
                                "it is a URL, not the name of a file",
                                "write the URL to a file, or use --datastore URL")
          .WithSetting("--datastore-file");
    }
    return absl::OkStatus();
  }
  const std::string text =
      config.datastore.empty() ? "sqlite:" + settings->data_dir + "/presence.db" : config.datastore;
  absl::StatusOr<store::DatastoreUrl> url = store::ParseDatastoreUrl(text, member::FromUserFolder);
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
    return member::BadSetting(
        "--event-history", events,
        absl::StrCat("it must be a whole number from ", kEventsMin, " to ", kEventsMax),
        "specify the number of events to keep, for example 32768");
  }
  const std::string& bytes = config.event_history_bytes;
  if (!bytes.empty() && (!ParseSize(bytes, &limits.bytes_max) || limits.bytes_max < kBytesMin ||
                         limits.bytes_max > kBytesMax)) {
    return member::BadSetting("--event-history-bytes", bytes, "it must be a size from 1MiB to 1GiB",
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
  if (address.ok()) return member::BadSetting(flag, value, "it has no port", remedy);
  // The advice of Address::Parse allows an IP without a port.
  return member::BadSetting(flag, value, Error::Of(address.status()).fact, remedy);
}

absl::StatusOr<api::FreeReads> ParseFreeReads(const std::string& value) {
  if (value.empty() || value == "host") return api::FreeReads::kHost;
  if (value == "token") return api::FreeReads::kNobody;
  if (value == "anyone") return api::FreeReads::kAnyone;
  return member::BadSetting(
      "--http-read", value, "it is not a known access mode",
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
    if (value->empty() || !config.http.empty() || !config.consul_http.empty()) continue;
    return member::UsageError(absl::StrCat(flag, " has no effect without --http"),
                              "the API listens only on its Unix socket",
                              "add --http IP:PORT, or --consul-http IP:PORT")
        .WithSetting(flag);
  }
  if (config.tls_cert.empty() != config.tls_key.empty()) {
    return member::UsageError("--tls-cert and --tls-key must be used together",
                              "only one of them is given", "give both, or neither for plain HTTP")
        .WithSetting("--tls-cert");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> ResolveHttpHosts(const Config& config) {
  MUSTER_RETURN_IF_ERROR(member::CheckCount("values of", "--http-hosts", config.http_hosts.size(),
                                            member::kListEntriesMax,
                                            "keep only the names that clients use for this host"));
  std::set<std::string> names;
  for (const std::string& text : config.http_hosts) {
    const std::optional<std::string> name = api::ParseHostName(text);
    if (!name) {
      return member::BadSetting(
          "--http-hosts", text,
          "a host name consists of at most 253 letters, digits, '-', '_' and dots, with 1 to 63 "
          "characters in each label",
          "write one name for each entry, without a scheme, port or wildcard, for example "
          "web-1.example.com");
    }
    names.insert(*name);
  }
  return std::vector<std::string>(names.begin(), names.end());
}

absl::Status ResolveConsul(const Config& config, HttpSettings* settings) {
  const std::string& name = config.consul_datacenter;
  if (config.consul_http.empty()) {
    if (name.empty()) return absl::OkStatus();
    return member::UsageError("--consul-datacenter has no effect without --consul-http",
                              "the Consul catalog is disabled", "add --consul-http 127.0.0.1:8500")
        .WithSetting("--consul-datacenter");
  }
  MUSTER_ASSIGN_OR_RETURN(settings->consul_address,
                          ParseListener("--consul-http", config.consul_http, "127.0.0.1:8500"));
  const auto is_allowed = [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
  if (name.size() > kDatacenterBytesMax || !std::ranges::all_of(name, is_allowed)) {
    return member::BadSetting("--consul-datacenter", name,
                              absl::StrCat("it must consist of at most ", kDatacenterBytesMax,
                                           " letters, digits, '-' or '_'"),
                              "use the name that your Consul clients request, for example dc1");
  }
  if (!name.empty()) settings->consul_datacenter = absl::AsciiStrToLower(name);  // as Consul does
  return absl::OkStatus();
}

absl::Status CheckConsulPort(const Settings& settings) {
  const Address& own = settings.http.consul_address;
  if (!own.is_set()) return absl::OkStatus();
  const std::pair<const char*, Address> others[] = {{"--bind", settings.bind},
                                                    {"--http", settings.http.address},
                                                    {"--dns", settings.dns.address}};
  for (const auto& [flag, other] : others) {
    if (other.port() != own.port()) continue;
    if (other != own && !other.is_unspecified() && !own.is_unspecified()) continue;
    return member::BadSetting("--consul-http", own.ToString(),
                              absl::StrCat(flag, " uses the same port"),
                              "give the Consul catalog a port of its own, usually 8500");
  }
  return absl::OkStatus();
}

// From --http and the options that belong to it. Reads no files.
absl::StatusOr<HttpSettings> ResolveHttp(const Config& config) {
  HttpSettings settings;
  MUSTER_RETURN_IF_ERROR(CheckHttpCompany(config));
  // These also apply to the unix socket.
  MUSTER_ASSIGN_OR_RETURN(settings.hosts, ResolveHttpHosts(config));
  MUSTER_RETURN_IF_ERROR(ResolveConsul(config, &settings));
  if (config.http.empty() && config.consul_http.empty()) return settings;
  if (!config.http.empty()) {
    MUSTER_ASSIGN_OR_RETURN(settings.address,
                            ParseListener("--http", config.http, "127.0.0.1:7980"));
  }
  MUSTER_ASSIGN_OR_RETURN(settings.free_reads, ParseFreeReads(config.http_read));
  settings.tokens_file = member::FromUserFolder(config.http_tokens);
  settings.certificate_file = member::FromUserFolder(config.tls_cert);
  settings.key_file = member::FromUserFolder(config.tls_key);
  MUSTER_RETURN_IF_ERROR(
      member::CheckSecretFile("--http-tokens", config.http_tokens, settings.tokens_file));
  MUSTER_RETURN_IF_ERROR(
      member::CheckSecretFile("--tls-cert", config.tls_cert, settings.certificate_file));
  MUSTER_RETURN_IF_ERROR(member::CheckSecretFile("--tls-key", config.tls_key, settings.key_file));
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
    return member::UsageError(absl::StrCat(idle, " has no effect without --dns"),
                              "the agent's DNS server is disabled", "add --dns 127.0.0.1:8600")
        .WithSetting(idle);
  }
  MUSTER_ASSIGN_OR_RETURN(settings.address, ParseListener("--dns", config.dns, "127.0.0.1:8600"));
  if (!settings.address.is_loopback()) {
    return member::BadSetting(
        "--dns", config.dns, "it is not a loopback address",
        absl::StrCat("use 127.0.0.1:", settings.address.port(),
                     "; containers and other hosts can query it through a resolver on this host"));
  }
  MUSTER_RETURN_IF_ERROR(member::CheckCount("values of", "--dns-domain", config.dns_domains.size(),
                                            member::kListEntriesMax,
                                            "keep only the domains that your applications use"));
  if (!config.dns_domains.empty()) settings.domains.clear();
  std::set<std::string> known;
  for (const std::string& text : config.dns_domains) {
    const absl::StatusOr<std::string> domain = dns::ParseDomain(text);
    if (!domain.ok()) return member::BadSetting("--dns-domain", text, domain.status(), "");
    if (known.insert(*domain).second) settings.domains.push_back(*domain);
  }
  Duration& ttl = settings.ttl;
  if (!config.dns_ttl.empty() && (!ParseDuration(config.dns_ttl, &ttl) || ttl > kDnsTtlMax ||
                                  ttl != Duration::Seconds(ttl.seconds()))) {
    return member::BadSetting("--dns-ttl", config.dns_ttl,
                              "it must be a whole number of seconds, from 0s to 24h",
                              "write a number and a unit, for example 0s or 5s");
  }
  size_t& least = settings.near_min;
  if (!config.dns_near_min.empty() && (!absl::SimpleAtoi(config.dns_near_min, &least) ||
                                       least == 0 || least > api::NearChoice::kMinimumMax)) {
    return member::BadSetting(
        "--dns-near-min", config.dns_near_min,
        absl::StrCat("it must be a number from 1 to ", api::NearChoice::kMinimumMax),
        "specify how many instances are needed to handle a zone's load, for example 2");
  }
  return settings;
}

absl::Status ResolveLogging(const Config& config, Settings* settings) {
  MUSTER_ASSIGN_OR_RETURN(const size_t level, member::ParseLogLevel(config.log_level));
  settings->log_level = static_cast<LogLevel>(level);
  if (config.log_format == "json") settings->log_format = LogFormat::kJson;
  if (config.log_format.empty() || config.log_format == "json" || config.log_format == "text") {
    return absl::OkStatus();
  }
  return member::BadSetting("--log-format", config.log_format, "there is no such format",
                            "use text or json");
}

absl::Status ResolveCheckOutput(const Config& config, Settings* settings) {
  if (config.check_output.empty()) return absl::OkStatus();
  const auto& names = model::kCheckOutputNames;
  const auto* const found = std::ranges::find(names, config.check_output);
  if (found == names.end()) {
    return member::BadSetting("--check-output", config.check_output, "there is no such choice",
                              "use log, local or cluster");
  }
  settings->check_output = static_cast<model::CheckOutput>(found - names.begin());
  return absl::OkStatus();
}

// The errors of [[handler]] and [[service]] quote the value that they refuse. Names stay, because
// they say which table is meant.
void HideValuesOfTables(const Config& config, std::vector<absl::Status>* problems) {
  if (problems->empty()) return;
  std::string values;
  for (const HandlerConfig& handler : config.handlers) {
    absl::StrAppend(&values, " ", handler.timeout, " ", absl::StrJoin(handler.types, " "));
  }
  std::set<std::string> bad_tables;
  for (const absl::Status& problem : *problems) bad_tables.insert(Error::Of(problem).setting);
  for (size_t i = 0; i < config.services.size(); ++i) {
    const member::ServiceConfig& service = config.services[i];
    // A wrong folder can have 300,000 of them.
    if (!bad_tables.contains("[[service]], " + service.place.Short(i))) continue;
    absl::StrAppend(&values, " ", service.port, " ", service.every, " ", service.failures);
    for (const std::string& check : runtime::SplitChecks(service.check)) {
      absl::StrAppend(&values, " ", check);
    }
    for (const auto& [key, text] : service.attributes) {
      if (key != "check-host") absl::StrAppend(&values, " ", text);
    }
  }
  for (absl::Status& problem : *problems) {
    Error error = Error::Of(problem);
    for (std::string* part : {&error.what, &error.fact, &error.remedy}) {
      *part = HideValue(*part, values);
    }
    problem = error;
  }
}

}  // namespace

CheckedSettings CheckSettings(const Config& config, const member::HostFacts& host) {
  CheckedSettings checked;
  Settings& settings = checked.settings;
  checked.problems = member::CheckSettings(config, host, &settings);
  settings.has_cluster_setting =
      config.origins.contains("--cluster") || config.cluster != Config().cluster;
  checked.Note(ResolvePaths(config, host, &settings));
  checked.Note(ResolveRecordTtl(config, &settings));
  checked.Note(ResolveDatastore(config, &settings));
  checked.Take(ResolveEventLimits(config), &settings.event_limits);
  checked.Take(member::ResolveKeys(config, settings.data_dir), &settings.keys);
  checked.Take(ResolveHttp(config), &settings.http);
  checked.Take(ResolveDns(config), &settings.dns);
  checked.Note(CheckConsulPort(settings));
  checked.Note(ResolveLogging(config, &settings));
  checked.Note(ResolveCheckOutput(config, &settings));
  settings.handlers = ResolveHandlers(config.handlers, &checked.problems);
  settings.services =
      member::ResolveServices(config.services, &checked.problems, settings.advertise);
  if (checked.problems.size() > member::kProblemsMax) {
    checked.problems.resize(member::kProblemsMax + 1);
  }
  HideValuesOfTables(config, &checked.problems);
  return checked;
}

absl::StatusOr<Settings> ResolveSettings(const Config& config, const member::HostFacts& host) {
  CheckedSettings checked = CheckSettings(config, host);
  if (!checked.problems.empty()) return checked.problems[0];
  return std::move(checked.settings);
}

absl::StatusOr<Settings> ResolveTimes(const Config& config) {
  Settings settings;
  MUSTER_RETURN_IF_ERROR(member::ResolveJoin(config, &settings));
  MUSTER_RETURN_IF_ERROR(member::ResolveTiming(config, &settings));
  MUSTER_RETURN_IF_ERROR(ResolveRecordTtl(config, &settings));
  return settings;
}

}  // namespace muster::agent
