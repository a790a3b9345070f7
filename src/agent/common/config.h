#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/error.h"
#include "src/base/system_error.h"
#include "src/member/common/config.h"
#include "src/member/common/user_files.h"  // IWYU pragma: export

namespace muster::agent {

// A [[handler]] of the config file, as text.
struct HandlerConfig {
  std::vector<std::string> types;  // match.type; none: all
  std::string name;                // match.name, a glob
  std::vector<std::string> tags;   // match.tags, each K=REGEX
  std::vector<std::string> run;    // the program and its arguments
  std::string timeout = "30s";
  member::TablePlace place = {};

  friend bool operator==(const HandlerConfig&, const HandlerConfig&) = default;
};

// The options of `muster agent` as text, one field for each flag. src/cli fills it in: flags
// override environment variables, both override the config file, all override the defaults here.
// ../start/options.h names the flags. ../start/settings.h checks the values and adds the missing
// ones. An empty text means "not given".
struct Config : member::Config {
  std::string datastore;                 // --datastore URL; may hold a password
  std::string datastore_file;            // --datastore-file FILE; the file holds the URL
  std::string record_ttl = "1h";         // --record-ttl DURATION
  std::string event_history;             // --event-history N; not given: 32768
  std::string event_history_bytes;       // --event-history-bytes SIZE; not given: 8MiB
  std::string socket;                    // --socket PATH
  std::string socket_group;              // --socket-group GROUP
  std::string http;                      // --http HOST:PORT; not given: no API over TCP
  std::string http_read;                 // --http-read host|token|anyone; not given: host
  std::vector<std::string> http_hosts;   // --http-hosts NAME, repeated
  std::string http_tokens;               // --http-tokens FILE
  std::string tls_cert;                  // --tls-cert FILE
  std::string tls_key;                   // --tls-key FILE
  std::string consul_http;               // --consul-http HOST:PORT; not given: off
  std::string consul_datacenter;         // --consul-datacenter NAME; not given: dc1
  std::string dns;                       // --dns IP:PORT; not given: off
  std::vector<std::string> dns_domains;  // --dns-domain NAME, repeated; not given: muster.internal
  std::string dns_ttl;                   // --dns-ttl DURATION; not given: 0s
  std::string dns_near_min;              // --dns-near-min N; not given: 1
  std::string check_output;              // --check-output log|local|cluster; not given: log
  std::string log_level = "info";        // --log-level debug|info|warning|error
  std::string log_format;                // --log-format text|json; not given: text
  std::string log_file;                  // --log-file FILE; not given: standard error
  std::string config_file;               // --config FILE
  // Only in the config file, so that nobody can set them through the API.
  std::vector<HandlerConfig> handlers;
  std::vector<member::ServiceConfig> services;

  // What looks like a mistake in the config file.
  std::vector<std::string> warnings;

  // Where each given value comes from, by flag: "flag", "environment MUSTER_NAME" or "file F, line
  // 3". Flags that have their default are missing.
  std::map<std::string, std::string> origins;

  // Reads flags, environment and config file again, for SIGHUP. Unset if there is no config file.
  std::function<absl::StatusOr<Config>()> reload;
};

// The config file of the agent in "/var/lib/muster", if it is started without --config.
inline constexpr char kServiceConfigFile[] = "/etc/muster/muster.toml";

// From now on, a crash writes no core dump, which would hold the secrets of this process. This
// covers files and programs that collect dumps, but not a debugger of root or of the same user.
void ForbidCoreDumps();

}  // namespace muster::agent
