#include "src/agent/start/foreign_keys.h"

#include <span>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace muster::agent {
namespace {

struct ForeignProgram {
  const char* name;
  const char* page;
};

constexpr ForeignProgram kSerf = {"Serf", "from-serf.md"};
constexpr ForeignProgram kConsul = {"Consul", "from-consul.md"};
constexpr ForeignProgram kSerfAndConsul = {"Serf or Consul", "from-serf.md or from-consul.md"};

struct MigrationHints {
  const ForeignProgram& program;
  const char* keys;        // separated by spaces
  const char* equivalent;  // empty: there is none
  const char* advice;
};

constexpr MigrationHints kTopKeys[] = {
    {kSerfAndConsul, "node_name", "name", R"(write name = "web-1")"},
    {kConsul, "datacenter", "cluster",
     R"(write cluster = "dc1", and run one for each datacenter; )"
     "with 'consul-http', also set 'consul-datacenter'"},
    {kConsul, "locality", "zone", R"(write zone = "a")"},
    {kSerf, "bind", "bind", "write the same IP address and port in 'bind'"},
    {kConsul, "bind_addr serf_lan", "bind", "write the same IP address in 'bind'"},
    {kConsul, "ports addresses", "bind",
     "write the same IP addresses in 'bind', 'http', 'consul-http' and 'dns'; HTTPS also needs "
     "'tls-cert'"},
    {kSerf, "advertise", "advertise", R"(write advertise = "10.0.0.7")"},
    {kConsul, "advertise_addr advertise_addr_ipv4 advertise_addr_ipv6", "advertise",
     R"(write advertise = "10.0.0.7")"},
    {kSerf, "interface", "bind", "write the IP address of that interface in 'bind'"},
    {kSerfAndConsul, "start_join retry_join", "join", R"(write join = ["10.0.0.8", "db-1"])"},
    {kSerf, "retry_max_attempts", "join-timeout", R"(write a duration: join-timeout = "5m")"},
    {kConsul, "retry_max", "join-timeout", R"(write a duration: join-timeout = "5m")"},
    {kSerf, "profile", "profile", R"(write profile = "local", "lan" or "wan")"},
    {kConsul, "gossip_lan", "tolerance",
     R"(set the failure detection timeout with tolerance = "4s", or choose a 'profile')"},
    {kSerfAndConsul, "reconnect_timeout", "forget-after", R"(write forget-after = "24h")"},
    {kSerf, "tombstone_timeout", "forget-after", R"(write forget-after = "24h")"},
    {kSerf, "tags role", "tags", R"(write tags = { role = "web" })"},
    {kConsul, "node_meta", "tags", R"(write tags = { role = "web" })"},
    {kConsul, "data_dir", "data-dir", R"(write data-dir = "/var/lib/muster")"},
    {kSerf, "snapshot_path tags_file", "data-dir",
     R"(write data-dir = "/var/lib/muster"; the agent saves its peers and tags there)"},
    {kSerf, "encrypt_key keyring_file", "key-file",
     R"(put the keys in a file, one per line, and write key-file = "/var/lib/muster/keys")"},
    {kConsul, "encrypt", "key-file",
     R"(put the encryption key in a file, and write key-file = "/var/lib/muster/keys")"},
    {kConsul, "encrypt_verify_incoming encrypt_verify_outgoing", "encryption",
     R"(write encryption = "accept" only if both encrypt_verify keys are false)"},
    {kSerf, "rpc_addr", "http", R"(write http = "127.0.0.1:7980", or use the API socket)"},
    {kConsul, "client_addr", "http",
     R"(write http = "127.0.0.1:7980" and dns = "127.0.0.1:8600"; )"
     R"(for Consul clients, add consul-http = "127.0.0.1:8500")"},
    {kConsul, "ui ui_config", "http", R"(write http = "127.0.0.1:7980" to serve the web UI)"},
    {kConsul, "unix_sockets", "socket-group", "set 'socket-group' only if a group had access"},
    {kSerf, "rpc_auth", "http-tokens",
     R"(write http-tokens = "/etc/muster/tokens" and http-read = "token")"},
    {kConsul, "acl acl_master_token acl_token", "http-tokens",
     R"(write http-tokens = "/etc/muster/tokens" and http-read = "token"; )"
     "every token can read everything, and DNS needs none"},
    {kConsul, "acl_default_policy", "http-read",
     R"(write http-read = "token"; DNS needs no token)"},
    {kConsul, "cert_file tls", "tls-cert",
     R"(set 'tls-cert', 'tls-key' and http-read = "token" for the API, and 'key-file' for gossip)"},
    {kConsul, "verify_incoming verify_incoming_https http_config", "http-read",
     R"(write http-read = "token" and set 'key-file', )"
     "because Muster has no client certificates or rules for endpoints"},
    {kConsul, "verify_incoming_rpc verify_outgoing verify_server_hostname auto_encrypt auto_config",
     "key-file", "set 'key-file', which encrypts and authenticates all traffic between agents"},
    {kConsul, "key_file", "tls-key",
     "use 'tls-key' for the private TLS key, or 'key-file' for the gossip encryption keys"},
    {kConsul, "domain alt_domain", "dns-domain", R"(write dns-domain = ["consul"])"},
    {kConsul, "dns_config", "dns-ttl", R"(write dns-ttl = "5s" for service_ttl and node_ttl)"},
    {kSerfAndConsul, "log_level", "log-level",
     R"(write log-level = "debug", "info", "warning" or "error")"},
    {kConsul, "log_json", "log-format", R"(write log-format = "json")"},
    {kConsul, "log_file", "log-file", R"(write log-file = "/var/lib/muster/muster.log")"},
    {kSerf, "event_handlers", "handler", "write a [[handler]] table for each script"},
    {kConsul, "watches", "handler",
     "write a [[handler]] table for each watch, or use 'muster feed exec:COMMAND'"},
    {kConsul, "service services", "service",
     R"(write a [[service]] table for each service, with check = "none" if it had no check)"},
    {kConsul, "check checks", "check", "set 'check' in the [[service]] table that it belongs to"},

    {kSerf, "discover mdns", "", "use 'join' or 'datastore', because Muster does not support mDNS"},
    {kSerf, "statsd_addr statsite_addr", "", "set 'http', and scrape /metrics with Prometheus"},
    {kConsul, "telemetry", "", "set 'http', and scrape /metrics with Prometheus"},
    {kSerfAndConsul, "enable_syslog syslog_facility", "",
     "remove it; the agent logs to standard error or to 'log-file'"},
    {kConsul, "log_rotate_bytes log_rotate_duration log_rotate_max_files", "",
     "use logrotate; 'muster reload' reopens the log file"},
    {kSerfAndConsul, "leave_on_terminate skip_leave_on_interrupt", "",
     "remove it; the agent leaves the cluster on SIGTERM and SIGINT"},
    {kSerfAndConsul, "retry_interval", "", "remove it; the agent retries a join automatically"},
    {kSerfAndConsul, "rejoin_after_leave protocol disable_coordinates", "", "remove it"},
    {kSerf,
     "replay_on_join reconnect_interval query_size_limit query_response_size_limit "
     "user_event_size_limit disable_name_resolution enable_compression broadcast_timeout "
     "validate_node_names msgpack_use_new_time_format",
     "", "remove it"},
    {kConsul,
     "server bootstrap bootstrap_expect autopilot performance raft_protocol raft_logstore "
     "raft_snapshot_interval raft_snapshot_threshold raft_trailing_logs read_replica "
     "non_voting_server",
     "", "remove it; Muster has no servers, leader or quorum"},
    {kConsul,
     "advertise_addr_wan serf_wan gossip_wan start_join_wan retry_join_wan retry_interval_wan "
     "retry_max_wan reconnect_timeout_wan translate_wan_addrs primary_datacenter primary_gateways "
     "peering partition segment segments",
     "", "run a separate cluster for each datacenter, partition or segment"},
    {kConsul, "connect config_entries enable_central_service_config xds", "",
     "remove it; Muster has no service mesh"},
    {kConsul, "enable_script_checks enable_local_script_checks", "",
     "remove it; exec: health checks are always allowed in the config file, and never in the API"},
    {kConsul, "recursors", "",
     "let a resolver such as dnsmasq forward Muster's domain to the agent"},
    {kConsul,
     "acl_agent_token acl_datacenter acl_down_policy acl_ttl advertise_reconnect_timeout audit "
     "auto_reload_config ca_file ca_path cache check_output_max_size "
     "check_update_interval default_query_time disable_anonymous_signature disable_host_node_id "
     "disable_keyring_file disable_remote_exec disable_update_check discard_check_output "
     "discovery_max_stale enable_agent_tls_for_checks enable_debug license_path limits "
     "max_query_time node_id pid_file rpc server_name session_ttl_min "
     "tagged_addresses tls_cipher_suites tls_min_version ui_content_path ui_dir "
     "use_streaming_backend",
     "", "remove it"},
};

constexpr MigrationHints kServiceKeys[] = {
    {kConsul, "name", "name", R"(write name = "web")"},
    {kConsul, "port", "port", "write port = 8080"},
    {kConsul, "address", "address", R"(write address = "10.0.0.7")"},
    {kConsul, "tags", "tags", R"(write tags = ["primary"])"},
    {kConsul, "meta", "tags", R"(write tags = ["version=2"], but note that DNS matches values)"},
    {kConsul, "weights", "weight", "write weight = 2"},
    {kConsul, "check checks", "check",
     R"(write check = ["tcp", "http:/ready"] and its options directly in the [[service]] table)"},
    {kConsul, "id", "", "remove it; a service instance is identified by its host, name and port"},
    {kConsul, "kind connect proxy", "", "remove it; Muster has no service mesh"},
    {kConsul, "enable_tag_override tagged_addresses socket_path namespace partition locality", "",
     "remove it"},
};

constexpr MigrationHints kCheckKeys[] = {
    {kConsul, "http", "check",
     R"(write check = "URL" and check-status = "200,204,429"; use the final URL of a redirect)"},
    {kConsul, "tcp", "check", R"(write check = "tcp:PORT", which uses the instance's address)"},
    {kConsul, "args script script_args", "check",
     R"(write check = "exec:COMMAND"; exit code 1 is a failure, not a warning)"},
    {kConsul, "interval", "every", R"(write every = "10s")"},
    {kConsul, "timeout", "check-timeout", R"(write check-timeout = "5s")"},
    {kConsul, "failures_before_critical", "failures",
     "write the same number in 'failures', or 1 for 0"},
    {kConsul, "tls_skip_verify", "check-insecure", "write check-insecure = true"},
    {kConsul, "tls_server_name", "check-host", R"(write check-host = "web.example.com")"},
    {kConsul, "header", "check-host",
     R"(write check-host = "web.example.com" for the Host header; other headers cannot be set)"},
    {kConsul, "grpc grpc_use_tls", "", "use the curl command in checks.md#grpc"},
    {kConsul,
     "h2ping h2ping_use_tls udp tcp_use_tls method body docker_container_id "
     "shell os_service",
     "", R"(run a command that performs the health check: check = "exec:COMMAND")"},
    {kConsul, "ttl", "", "use an HTTP or exec: check, which also detects a frozen process"},
    {kConsul, "status", "", "remove it; to set the healthy HTTP statuses, use 'check-status'"},
    {kConsul, "disable_redirects", "", R"(write check-status = "200", so that a redirect fails)"},
    {kConsul,
     "id check_id name notes token service_id alias_node alias_service output_max_size "
     "success_before_passing failures_before_warning",
     "", "remove it"},
    {kConsul, "deregister_critical_service_after", "",
     "remove it; only a registration through the API can set 'deregister_after'"},
};

std::string NormalizedKey(std::string_view key) {
  std::string normalized;
  for (const char c : key) {
    if (c != '_' && c != '-') normalized += absl::ascii_tolower(static_cast<unsigned char>(c));
  }
  return normalized;
}

KeyHint HintOfRow(const MigrationHints& row) {
  const std::string equivalent = row.equivalent;
  const char* const program = row.program.name;
  return {equivalent,
          equivalent.empty()
              ? absl::StrCat("this ", program, " key has no equivalent in Muster")
              : absl::StrCat("Muster's equivalent of this ", program, " key is '", equivalent, "'"),
          absl::StrCat(row.advice, "; see ", row.program.page, " in the manual")};
}

std::optional<KeyHint> FindInRows(std::span<const MigrationHints> rows, std::string_view key) {
  const std::string wanted = NormalizedKey(key);
  for (const MigrationHints& row : rows) {
    for (const absl::string_view each : absl::StrSplit(row.keys, ' ')) {
      if (NormalizedKey({each.data(), each.size()}) == wanted) return HintOfRow(row);
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<KeyHint> FindKeyHint(KeyScope scope, std::string_view key) {
  if (scope == KeyScope::kTop) return FindInRows(kTopKeys, key);
  if (scope == KeyScope::kService) {
    if (std::optional<KeyHint> hint = FindInRows(kServiceKeys, key)) return hint;
  }
  return FindInRows(kCheckKeys, key);
}

std::optional<KeyScope> ScopeBelow(std::string_view key) {
  const std::string name = NormalizedKey(key);
  if (name == "service" || name == "services") return KeyScope::kService;
  if (name == "check" || name == "checks") return KeyScope::kCheck;
  return std::nullopt;
}

}  // namespace muster::agent
