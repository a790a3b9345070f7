#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/agent/common/config.h"
#include "src/agent/common/host_facts.h"
#include "src/agent/handlers/handler_settings.h"
#include "src/agent/keys/key_settings.h"
#include "src/agent/place/address_choice.h"
#include "src/agent/services/service_settings.h"
#include "src/agent/start/http_settings.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/common/options.h"
#include "src/store/journal/journal_entry.h"
#include "src/store/presence_store.h"
#include "src/wire/message.h"

namespace muster::agent {

enum class LogLevel { kDebug, kInfo, kWarning, kError };
enum class LogFormat { kText, kJson };

// A checked Config with all defaults. All paths are absolute.
struct Settings {
  std::string name;
  std::string cluster;
  Address bind;
  Address advertise;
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
  LogLevel log_level = LogLevel::kInfo;
  LogFormat log_format = LogFormat::kText;
  std::string log_file;
  std::vector<HandlerSettings> handlers;
  std::vector<ServiceSettings> services;
  std::vector<std::string> notes;  // for the log: values that were chosen automatically
};

// With a shorter time, one missed refresh could remove the record.
inline constexpr Duration kRecordTtlMin = Duration::Seconds(60);
// With a longer time, the store would fill up with dead hosts.
inline constexpr Duration kRecordTtlMax = Duration::Seconds(30 * 24 * 3600);

// The longest path that fits into a unix socket address.
inline constexpr size_t kSocketPathBytesMax = 107;

// kInvalidArgument: a value is wrong (exit code 2). kFailedPrecondition: a default cannot be found
// on this host. Errors have three lines, see start_failure.h.
absl::StatusOr<Settings> ResolveSettings(const Config& config, const HostFacts& host);

// The same, but with all problems. A group of options, such as the tags, reports its first one.
// The settings are only whole if there are none.
struct CheckedSettings {
  Settings settings;
  std::vector<absl::Status> problems;
};
CheckedSettings CheckSettings(const Config& config, const HostFacts& host);

// Sets only the values that do not depend on the host: seeds, join_timeout, profile, protocol
// options and record_ttl. The errors are the same.
absl::StatusOr<Settings> ResolveTimes(const Config& config);

// The seeds that are no names.
std::vector<Address> SeedAddresses(const std::vector<std::string>& seeds);

// The options that differ and need a restart. Does not compare tags and log level: a running agent
// takes them over.
std::vector<std::string> FixedDifferences(const Settings& running, const Settings& wanted);

// How much of the user events is kept, from --event-history and --event-history-bytes. Errors have
// three lines, see start_failure.h.
absl::StatusOr<store::JournalLimits> ResolveEventLimits(const Config& config);

}  // namespace muster::agent
