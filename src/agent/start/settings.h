#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/agent/common/config.h"
#include "src/agent/common/host_facts.h"
#include "src/agent/handlers/handler_settings.h"
#include "src/agent/keys/key_settings.h"
#include "src/agent/place/address_choice.h"
#include "src/agent/services/service_settings.h"
#include "src/api/access/tokens.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/dns/settings.h"
#include "src/store/journal/journal_entry.h"
#include "src/store/presence_store.h"
#include "src/wire/message.h"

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
};

// A checked Config with all defaults. All paths are absolute.
struct Settings {
  std::string name;
  std::string cluster;
  Address bind;
  bool adds_ipv6 = false;  // no --bind: see runtime::Driver::Config
  Address advertise;
  // Why `advertise` is unset. This state of the host can pass, so it is no mistake in the settings.
  absl::Status no_address;
  std::optional<AddressRule> address_rule;  // unset: the user has given the address
  std::vector<std::string> seeds;           // each a valid runtime::PeerTarget
  std::optional<Duration> join_timeout;     // unset: keep trying
  core::Profile profile = core::Profile::kLan;
  core::Options options;
  int min_members = 1;  // with fewer, this host is not ready
  bool exit_if_isolated = false;
  wire::Tags tags;               // sorted
  bool keeps_last_tags = false;  // neither flags nor config file speak of tags
  std::string data_dir;
  store::DatastoreUrl datastore;  // can hold a password; unset if datastore_file is given
  std::string datastore_file;     // read before each connection; can be empty
  Duration record_ttl;
  KeySettings keys;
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
  std::vector<ServiceSettings> services;
  std::vector<std::string> notes;  // for the log: values that were chosen automatically
};

// kInvalidArgument: a value is wrong (exit code 2). kFailedPrecondition: a default cannot be found
// on this host. Errors have three lines, see start_failure.h.
absl::StatusOr<Settings> ResolveSettings(const Config& config, const HostFacts& host);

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
CheckedSettings CheckSettings(const Config& config, const HostFacts& host);

// Sets only the values that do not depend on the host: seeds, join_timeout, profile, protocol
// options and record_ttl. The errors are the same.
absl::StatusOr<Settings> ResolveTimes(const Config& config);

// The seeds that are no names.
std::vector<Address> SeedAddresses(const std::vector<std::string>& seeds);

}  // namespace muster::agent
