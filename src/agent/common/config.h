#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/error.h"
#include "src/base/system_error.h"

namespace muster::agent {

// A [[handler]] of the config file, as text.
struct HandlerConfig {
  std::vector<std::string> types;  // match.type; none: all
  std::string name;                // match.name, a glob
  std::vector<std::string> tags;   // match.tags, each K=REGEX
  std::vector<std::string> run;    // the program and its arguments
  std::string timeout = "30s";

  friend bool operator==(const HandlerConfig&, const HandlerConfig&) = default;
};

// A [[service]] of the config file, as text.
struct ServiceConfig {
  std::string name;
  std::string port;
  std::string check = "tcp";
  std::string every = "2s";
  std::vector<std::string> tags = {};  // each K=V
  std::string failures = {};
  std::string address = {};
  std::string check_host = {}, check_ca = {}, check_insecure = {}, check_status = {};

  friend bool operator==(const ServiceConfig&, const ServiceConfig&) = default;
};

// The options of `muster agent` as text, one field for each flag. src/cli fills it in: flags
// override environment variables, both override the config file, all override the defaults here.
// ../start/options.h names the flags. ../start/settings.h checks the values and adds the missing
// ones. An empty text means "not given".
struct Config {
  std::string name;                      // --name
  std::string cluster = "default";       // --cluster
  std::string bind;                      // --bind IP[:PORT]
  std::string advertise;                 // --advertise IP[:PORT], or an interface
  std::vector<std::string> join;         // --join HOST[:PORT], repeated
  std::string join_timeout;              // --join-timeout DURATION; not given: keep trying
  std::string profile = "lan";           // --profile local|lan|wan
  std::string tolerance;                 // --tolerance DURATION
  std::string restart_grace;             // --restart-grace DURATION
  std::string forget_after;              // --forget-after DURATION; not given: 24h
  std::vector<std::string> tags;         // --tag k=v, repeated
  std::string zone;                      // --zone NAME
  std::string data_dir;                  // --data-dir DIR
  std::string datastore;                 // --datastore URL; may hold a password
  std::string datastore_file;            // --datastore-file FILE; the file holds the URL
  std::string key_file;                  // --key-file FILE; not given: "keys" in the data folder
  std::string encryption;                // --encryption off|accept|on; not given: on with a key
  std::string record_ttl = "1h";         // --record-ttl DURATION
  std::string event_history;             // --event-history N; not given: 32768
  std::string event_history_bytes;       // --event-history-bytes SIZE; not given: 8MiB
  std::string socket;                    // --socket PATH
  std::string socket_group;              // --socket-group GROUP
  std::string http;                      // --http HOST:PORT; not given: no API over TCP
  std::string http_read;                 // --http-read host|token|anyone; not given: host
  std::string http_tokens;               // --http-tokens FILE
  std::string tls_cert;                  // --tls-cert FILE
  std::string tls_key;                   // --tls-key FILE
  std::string dns;                       // --dns IP:PORT; not given: off
  std::vector<std::string> dns_domains;  // --dns-domain NAME, repeated; not given: muster.internal
  std::string dns_ttl;                   // --dns-ttl DURATION; not given: 0s
  std::string dns_near_min;              // --dns-near-min N; not given: 1
  std::string max_members;               // --max-members N
  std::string min_members;               // --min-members N; not given: 1
  std::string on_isolation;              // --on-isolation report|exit; not given: report
  bool no_batch = false;                 // --no-batch
  std::string log_level = "info";        // --log-level debug|info|warning|error
  std::string log_format;                // --log-format text|json; not given: text
  std::string log_file;                  // --log-file FILE; not given: standard error
  std::string config_file;               // --config FILE
  // Only in the config file, so that nobody can set them through the API.
  std::vector<HandlerConfig> handlers;
  std::vector<ServiceConfig> services;

  // The config file has `tag` or [tags], maybe without any tag.
  bool has_tags_in_file = false;
  // What looks like a mistake in the config file.
  std::vector<std::string> warnings;

  // Where each given value comes from, by flag: "flag", "environment MUSTER_NAME" or "file F, line
  // 3". Flags that have their default are missing.
  std::map<std::string, std::string> origins;

  // Reads flags, environment and config file again, for SIGHUP. Unset if there is no config file.
  std::function<absl::StatusOr<Config>()> reload;
};

// The base of the default data folders: "/var/lib/muster" for root, else "$XDG_STATE_HOME/muster",
// else "$HOME/.local/state/muster". Empty if neither variable is set. An agent uses this folder
// itself. With a loopback address it uses the subfolder "<IP>_<port>".
std::string DefaultDataBase();

// Where the agents of this host's services are: "/var/lib/muster" and "/run/muster".
std::vector<std::string> ServiceBases();

// The config file of the agent in "/var/lib/muster", if it is started without --config.
inline constexpr char kServiceConfigFile[] = "/etc/muster/muster.toml";

// Where an agent puts its API socket if its data folder is read-only, in the subfolder
// "<IP>_<port>": "/run/muster" for root, else "$XDG_RUNTIME_DIR/muster". Empty if that is not set.
std::string SpareSocketBase();

// Makes a relative path absolute. It starts at $BUILD_WORKING_DIRECTORY, where the user called
// `bazel run`, or else at the current folder. An empty path stays empty.
std::string FromUserFolder(const std::string& path);

// A warning with its remedy if every user of this host can read or change this file, which holds a
// secret. Otherwise empty.
Error WarnOfOpenSecret(const std::string& path);
// `command` changes the mode or the owner of that file. A read-only mount needs another remedy.
std::string RemedyForSecret(const std::string& path, const std::string& command);

// Reads a whole file. kNotFound: the file cannot be opened, with the cause from FileError().
// kOutOfRange: it is larger than `bytes_max`, or not a regular file. Pipes are refused, because
// reading one would block until another process writes to it.
absl::StatusOr<std::string> ReadSmallFile(const std::string& path, size_t bytes_max);

// From now on, a crash writes no core dump, which would hold the secrets of this process. This
// covers files and programs that collect dumps, but not a debugger of root or of the same user.
void ForbidCoreDumps();

}  // namespace muster::agent
