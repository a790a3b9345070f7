#include "src/agent/start/options.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace muster::agent {
namespace {

std::string TextOfSize(size_t bytes) {
  constexpr size_t kMiB = size_t{1024} * 1024;
  return bytes % kMiB == 0 ? absl::StrCat(bytes / kMiB, "MiB") : absl::StrCat(bytes / 1024, "KiB");
}

// Describes an automatically chosen address by its interface, because the address can change while
// the agent runs.
std::string AdvertiseOf(const Settings& settings) {
  if (!settings.address_rule) return settings.advertise.ToString();
  return "chosen from " + settings.address_rule->interface;
}

std::string ReadersOf(const Settings& settings) {
  if (settings.http.free_reads == api::FreeReads::kHost) return "host";
  return settings.http.free_reads == api::FreeReads::kAnyone ? "anyone" : "token";
}

constexpr Option kOptions[] = {
    {"--name", "NAME", &Config::name,
     "name of this member: 1 to 128 letters, digits, '-', '.' and '_'; default: the host name",
     [](const Settings& s) { return s.name; }},
    {"--cluster", "NAME", &Config::cluster,
     "name of the cluster; clusters with different names never merge; default: 'default'",
     [](const Settings& s) { return s.cluster; }},
    {"--bind", "IP[:PORT]", &Config::bind,
     "address to listen on for gossip traffic (UDP and TCP); default: 0.0.0.0:7946, or [::]:7946 "
     "once the agent has an IPv6 peer or address",
     [](const Settings& s) { return s.bind.ToString(); }, Option::kInUse},
    {"--advertise", "IP[:PORT]", &Config::advertise,
     "address that other members use to reach this agent, or an interface such as eth0; default: "
     "the --bind address, or else the local address that has a route to the other members",
     AdvertiseOf},
    {"--join", "HOST[:PORT]", &Config::join,
     "IP address or DNS name of an existing member; can be repeated, and only one needs to "
     "respond; exec:COMMAND runs a shell command that prints one address per line",
     [](const Settings& s) { return absl::StrJoin(s.seeds, ","); }},
    {"--join-timeout", "DURATION", &Config::join_timeout,
     "exit if the agent cannot join within this time; default: keep trying",
     [](const Settings& s) { return s.join_timeout ? FlagText(*s.join_timeout) : ""; }},
    {"--profile", "PROFILE", &Config::profile, kProfileHelp,
     [](const Settings& s) { return std::string(core::ProfileName(s.profile)); }},
    {"--tolerance", "DURATION", &Config::tolerance, kToleranceHelp,
     [](const Settings& s) { return FlagText(s.options.tolerance); }},
    {"--restart-grace", "DURATION", &Config::restart_grace,
     "how long this member still counts as alive while its host refuses connections, as it does "
     "during an agent restart; with 0s, a killed agent is reported immediately; default: the "
     "tolerance",
     [](const Settings& s) { return FlagText(s.options.restart_grace); }},
    {"--tag", "K=V", &Config::tags,
     "set a tag on this member; can be repeated, for up to 32 tags and 512 bytes in total"},
    {"--zone", "NAME", &Config::zone,
     "this host's availability zone or site; short for --tag zone=NAME"},
    {"--data-dir", "DIR", &Config::data_dir,
     "data directory for the agent's identity, known peers and API socket; default: "
     "/var/lib/muster for root, otherwise $XDG_STATE_HOME/muster",
     [](const Settings& s) { return s.data_dir; }, Option::kInUse},
    {"--datastore", "URL", &Config::datastore,
     "datastore for peer discovery: sqlite:PATH, redis://..., rediss://... (TLS), "
     "redis[s]+sentinel://..., postgresql://... or none; default: presence.db in the data "
     "directory",
     // Includes the password, so that a reload detects a new one. EffectiveConfig() masks it.
     [](const Settings& s) { return s.datastore.text; }},
    {"--datastore-file", "FILE", &Config::datastore_file,
     "read the datastore URL from this file, to keep its password off the command line",
     [](const Settings& s) { return s.datastore_file; }, Option::kInUse},
    {"--key-file", "FILE", &Config::key_file,
     "file with the encryption keys, one per line; generate a key with 'muster keygen'; default: "
     "'keys' in the data directory",
     [](const Settings& s) { return s.keys.file; }},
    {"--encryption", "MODE", &Config::encryption,
     "on (default with a key), off (default without one), or accept, which also allows members "
     "that have no encryption key yet",
     [](const Settings& s) {
       return std::string(s.keys.encryption ? member::EncryptionName(*s.keys.encryption) : "");
     }},
    {"--record-ttl", "DURATION", &Config::record_ttl,
     "how long this host's datastore record is kept after its last refresh; default: 1h",
     [](const Settings& s) { return FlagText(s.record_ttl); }},
    {"--event-history", "N", &Config::event_history,
     "number of user events to keep, so that members and clients can catch up after an outage; "
     "default: 32768",
     [](const Settings& s) { return absl::StrCat(s.event_limits.events_max); }},
    {"--event-history-bytes", "SIZE", &Config::event_history_bytes,
     "maximum total size of the user events that are kept; default: 8MiB",
     [](const Settings& s) { return TextOfSize(s.event_limits.bytes_max); }},
    {"--socket", "PATH", &Config::socket,
     "path of the API socket; default: agent.sock in the data directory",
     [](const Settings& s) { return s.socket_path; }, Option::kInUse},
    {"--socket-group", "GROUP", &Config::socket_group,
     "group whose users may use the API socket to read, send events and keep cursors",
     [](const Settings& s) { return s.socket_group; }},
    {"--http", "HOST:PORT", &Config::http,
     "also serve the HTTP API on this TCP address; default: off",
     [](const Settings& s) { return s.http.address.is_set() ? s.http.address.ToString() : ""; },
     Option::kInUse},
    {"--http-read", "WHO", &Config::http_read,
     "who may read over TCP without a token: host (this host, default), token (nobody) or anyone",
     ReadersOf},
    {"--http-hosts", "NAME", &Config::http_hosts,
     "host name that clients may use to reach the API without a token or TLS; can be repeated; "
     "default: only IP addresses and localhost",
     [](const Settings& s) { return absl::StrJoin(s.http.hosts, ","); }},
    {"--http-tokens", "FILE", &Config::http_tokens,
     "file with the access tokens for --http; each line is 'read TOKEN', 'use TOKEN' or 'operate "
     "TOKEN'",
     [](const Settings& s) { return s.http.tokens_file; }, Option::kInUse},
    {"--tls-cert", "FILE", &Config::tls_cert, "enable TLS on --http with this certificate (PEM)",
     [](const Settings& s) { return s.http.certificate_file; }, Option::kInUse},
    {"--tls-key", "FILE", &Config::tls_key, "private key for --tls-cert",
     [](const Settings& s) { return s.http.key_file; }, Option::kInUse},
    {"--consul-http", "HOST:PORT", &Config::consul_http,
     "serve a read-only Consul catalog on this TCP address, such as 127.0.0.1:8500, with the same "
     "access rules and TLS as --http; default: off",
     [](const Settings& s) {
       return s.http.consul_address.is_set() ? s.http.consul_address.ToString() : "";
     },
     Option::kInUse},
    {"--consul-datacenter", "NAME", &Config::consul_datacenter,
     "datacenter name that the Consul catalog reports; default: dc1",
     [](const Settings& s) { return s.http.consul_datacenter; }, Option::kInUse},
    {"--dns", "IP:PORT", &Config::dns,
     "serve DNS for services and members on this loopback address, such as 127.0.0.1:8600; "
     "default: off",
     [](const Settings& s) { return s.dns.address.is_set() ? s.dns.address.ToString() : ""; },
     Option::kInUse},
    {"--dns-domain", "NAME", &Config::dns_domains,
     "DNS domain to serve; repeat the flag to add others, such as consul; default: muster.internal",
     [](const Settings& s) { return absl::StrJoin(s.dns.domains, ","); }},
    {"--dns-ttl", "DURATION", &Config::dns_ttl,
     "how long clients may cache a DNS response, including an empty one; default: 0s",
     [](const Settings& s) { return FlagText(s.dns.ttl); }},
    {"--dns-near-min", "N", &Config::dns_near_min,
     "'near' DNS names fall back to all zones if fewer than N instances are up in this host's "
     "zone; default: 1",
     [](const Settings& s) { return absl::StrCat(s.dns.near_min); }},
    {"--max-members", "N", &Config::max_members,
     "maximum number of members that are up or away, from 1 to 1000000; additional members are "
     "rejected; default: 20000",
     [](const Settings& s) { return absl::StrCat(s.options.members_max); }},
    {"--min-members", "N", &Config::min_members,
     "minimum number of live members for this host to be ready (/v1/health/ready); default: 1",
     [](const Settings& s) { return absl::StrCat(s.min_members); }},
    {"--on-isolation", "REACTION", &Config::on_isolation,
     "what to do if two or more members become unresponsive and no other member responds: report "
     "(default), or exit with code 5 after 2.5 times the tolerance, so that a supervisor can react",
     [](const Settings& s) { return std::string(s.exit_if_isolated ? "exit" : "report"); }},
    {"--forget-after", "DURATION", &Config::forget_after,
     "how long to keep failed and left members in the list and try to reconnect to them; default: "
     "24h",
     [](const Settings& s) { return FlagText(s.options.tombstone_for); }},
    {"--no-batch", "", &Config::no_batch,
     "report every join and failure immediately; by default, the agent waits a few seconds to "
     "report many as a single change",
     [](const Settings& s) { return std::to_string(!s.options.batching); }},
    {"--check-output", "WHERE", &Config::check_output,
     "where the output of this host's failed health checks can be read: log (default), local (also "
     "with 'muster why' on this host), or cluster (on every host, if encryption is on)",
     [](const Settings& s) {
       return std::string(model::kCheckOutputNames[static_cast<size_t>(s.check_output)]);
     }},
    {"--log-level", "LEVEL", &Config::log_level, "debug, info (default), warning or error"},
    {"--log-format", "STYLE", &Config::log_format,
     "text (default: key=value pairs) or json: one object per line",
     [](const Settings& s) {
       return std::string(s.log_format == LogFormat::kJson ? "json" : "text");
     }},
    {"--log-file", "FILE", &Config::log_file, "write the log to this file; default: standard error",
     [](const Settings& s) { return s.log_file; }, Option::kInUse},
    {"--config", "FILE", &Config::config_file,
     "read settings from this TOML file; default: /etc/muster/muster.toml if the data directory is "
     "/var/lib/muster"},
};

// A reload reports changes to these options first, in this order, and then follows kOptions.
constexpr std::string_view kNamedFirst[] = {
    "name",        "cluster",      "bind",         "advertise", "forget-after",
    "join",        "join-timeout", "profile",      "tolerance", "restart-grace",
    "max-members", "min-members",  "on-isolation", "no-batch"};

}  // namespace

std::span<const Option> AllOptions() { return kOptions; }

std::string FlagText(Duration span) {
  if (span.micros() % 1'000'000 == 0) return absl::StrCat(span.seconds(), "s");
  if (span.micros() % 1000 == 0) return absl::StrCat(span.millis(), "ms");
  return absl::StrCat(span.micros(), "us");
}

Config EffectiveConfig(const Config& config, const Settings& settings) {
  Config full = config;
  for (const Option& option : kOptions) {
    const auto* const field = std::get_if<std::string Config::*>(&option.field);
    if (field == nullptr || option.in_use == nullptr) continue;
    std::string& text = full.**field;
    if (text.empty() || option.shown == Option::kInUse) text = option.in_use(settings);
  }
  // The following options need more than their `in_use` value to be shown correctly.
  const bool is_interface = settings.address_rule && !config.advertise.empty();
  if (!is_interface) full.advertise = settings.advertise.ToString();
  if (!settings.no_address.ok()) full.advertise = config.advertise;
  if (config.forget_after.empty()) full.forget_after = "24h";
  if (config.restart_grace.empty()) full.restart_grace = full.tolerance;
  full.datastore = settings.datastore_file.empty() ? settings.datastore.shown : "";
  const bool has_keys = access(settings.keys.file.c_str(), F_OK) == 0;
  full.key_file = has_keys || !settings.keys.is_default_file ? settings.keys.file : "";
  if (config.encryption.empty()) full.encryption = has_keys ? "on" : "off";
  if (config.http.empty() && config.consul_http.empty()) full.http_read.clear();
  if (config.consul_http.empty()) full.consul_datacenter.clear();
  if (config.dns.empty()) full.dns_ttl = full.dns_near_min = "";
  if (!config.dns.empty()) full.dns_domains = settings.dns.domains;
  return full;
}

std::vector<std::string> FixedDifferences(const Settings& running, const Settings& wanted) {
  std::vector<std::string> names;
  for (const Option& option : kOptions) {
    if (option.in_use == nullptr || option.in_use(running) == option.in_use(wanted)) continue;
    names.emplace_back(std::string_view(option.flag).substr(2));
  }
  // Ignore differences that result only from a change of the host's IP addresses.
  if (running.adds_ipv6 && wanted.adds_ipv6) std::erase(names, "bind");
  if (!running.address_rule && !wanted.address_rule && !wanted.no_address.ok()) {
    std::erase(names, "advertise");
  }
  const auto place = [](const std::string& name) { return std::ranges::find(kNamedFirst, name); };
  std::stable_sort(names.begin(), names.end(),
                   [&](const auto& a, const auto& b) { return place(a) < place(b); });
  return names;
}

}  // namespace muster::agent
