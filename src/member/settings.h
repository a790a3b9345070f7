#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/address/address_choice.h"
#include "src/member/common/config.h"
#include "src/member/common/host_facts.h"
#include "src/member/keys/key_settings.h"
#include "src/member/services/service_settings.h"
#include "src/wire/message.h"

namespace muster::member {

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
  std::string data_dir;          // empty: nothing is kept, and each start is a new member
  KeySettings keys;
  std::vector<ServiceSettings> services;
  bool serves_host = true;         // as in ServiceKeeper::Options
  std::vector<std::string> notes;  // for the log: values that were chosen automatically
};

// Sets all but `data_dir`, `keys` and `services`, which the owner resolves with its own defaults.
// Returns the first problem of each group of options. Errors have three lines, see
// common/start_failure.h.
std::vector<absl::Status> CheckSettings(const Config& config, const HostFacts& host,
                                        Settings* settings);

// Three of those groups. They do not depend on the host.
absl::Status ResolveTags(const Config& config, Settings* settings);
absl::Status ResolveJoin(const Config& config, Settings* settings);
absl::Status ResolveTiming(const Config& config, Settings* settings);

// The seeds that are no names.
std::vector<Address> SeedAddresses(const std::vector<std::string>& seeds);

// ---- For the owner's own options ----

inline constexpr size_t kListEntriesMax = 10'000;  // of an option that can be repeated
absl::Status CheckCount(const char* what, const char* flag, size_t count, size_t limit,
                        const char* remedy);
absl::StatusOr<Duration> ParseTimeSetting(const char* flag, const std::string& value);
inline constexpr std::array<const char*, 4> kLogLevels = {"debug", "info", "warning", "error"};
// Its place in kLogLevels.
absl::StatusOr<size_t> ParseLogLevel(const std::string& value);
// An IP for use in a name or path. IPv6 colons are not allowed there.
std::string IpAsWord(const Address& address);

}  // namespace muster::member
