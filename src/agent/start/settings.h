#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/agent/common/config.h"
#include "src/agent/handlers/handler_settings.h"
#include "src/api/access/tokens.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/dns/settings.h"
#include "src/member/common/host_facts.h"
#include "src/member/keys/key_settings.h"
#include "src/member/services/service_settings.h"
#include "src/member/settings.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

enum class LogLevel { kDebug, kInfo, kWarning, kError };
enum class LogFormat { kText, kJson };

// The API over TCP. Paths are absolute, or empty.
struct HttpSettings {
  Address address;  // unset: off
  api::FreeReads free_reads = api::FreeReads::kHost;
  std::string tokens_file;
  std::string certificate_file;  // empty: no TLS
  std::string key_file;
  std::vector<std::string> hosts = {};  // as in api::HttpAccess
  Address consul_address = {};          // of the Consul catalog; unset: off
  std::string consul_datacenter = "dc1";
};

// A checked Config with all defaults. All paths are absolute.
struct Settings : member::Settings {
  store::DatastoreUrl datastore;    // can hold a password; unset if datastore_file is given
  std::string datastore_file;       // read before each connection; can be empty
  bool has_cluster_setting = true;  // false: `cluster` is the default, because nothing sets it
  Duration record_ttl;
  store::JournalLimits event_limits;
  std::string socket_path;
  std::string spare_socket_path;  // if the data folder is read-only; empty with another --socket
  std::string socket_group;       // as given
  std::optional<gid_t> group_id;  // of socket_group
  HttpSettings http;
  dns::Settings dns;  // its address is unset if it is off
  LogLevel log_level = LogLevel::kInfo;
  LogFormat log_format = LogFormat::kText;
  std::string log_file;
  std::vector<HandlerSettings> handlers;
};

// kInvalidArgument: a value is wrong (exit code 2). kFailedPrecondition: a default cannot be found
// on this host. Errors have three lines, see src/member/common/start_failure.h.
absl::StatusOr<Settings> ResolveSettings(const Config& config, const member::HostFacts& host);

// The same, but with all problems. A group of options, such as the tags, reports its first one.
// The settings are only whole if there are none.
struct CheckedSettings {
  Settings settings;
  std::vector<absl::Status> problems;

  void Note(const absl::Status& status) {
    if (!status.ok()) problems.push_back(status);
  }
  template <typename T>
  void Take(absl::StatusOr<T> result, T* value) {
    Note(result.status());
    if (result.ok()) *value = *std::move(result);
  }
};
CheckedSettings CheckSettings(const Config& config, const member::HostFacts& host);

// Sets only the values that do not depend on the host: seeds, join_timeout, profile, protocol
// options and record_ttl. The errors are the same.
absl::StatusOr<Settings> ResolveTimes(const Config& config);

}  // namespace muster::agent
