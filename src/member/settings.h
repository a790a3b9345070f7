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
#include "src/model/check_report.h"
#include "src/wire/message.h"

namespace muster::member {

// A validated Config with all defaults applied. All paths are absolute.
struct Settings {
  std::string name;
  std::string cluster;
  Address bind;
  // Whether the member also listens on IPv6 once it or a peer has an IPv6 address. This is true
  // only without --bind.
  bool adds_ipv6 = false;
  Address advertise;
  // The error if no address to advertise was found. CheckSettings() stores it here instead of
  // failing, because the host may still get an address, for example during boot.
  absl::Status no_address;
  // How to choose the advertised address. It is unset if the user has configured a fixed one.
  std::optional<AddressRule> address_rule;
  std::vector<std::string> seeds;        // the hosts to join; each is a valid runtime::PeerTarget
  std::optional<Duration> join_timeout;  // if unset, the member keeps trying to join
  core::Profile profile = core::Profile::kLan;
  core::Options options;
  int min_members = 1;  // the host is not ready while fewer members are up
  bool exit_if_isolated = false;
  wire::Tags tags;               // the member's tags, sorted
  bool keeps_last_tags = false;  // true if no tags are configured, so the saved tags are reused
  // The data directory. If it is empty, nothing is saved, and the member gets a new id at each
  // start.
  std::string data_dir;
  KeySettings keys;
  std::vector<ServiceSettings> services;
  model::CheckOutput check_output = model::CheckOutput::kLog;
  // Whether this member is a host's agent, which saves its services across restarts. It is false in
  // the embedded library, whose services end with the application.
  bool serves_host = true;
  std::vector<std::string> notes;  // startup log messages about automatically chosen values
};

// Validates `config` and fills `settings`, except for `data_dir`, `keys` and `services`, which the
// owner resolves with its own defaults. Returns the first error in each group of options, in the
// format of common/start_failure.h.
std::vector<absl::Status> CheckSettings(const Config& config, const HostFacts& host,
                                        Settings* settings);

// These parts of CheckSettings() validate the tags, the join options and the timing options. They
// need no HostFacts, so they can also be called separately.
absl::Status ResolveTags(const Config& config, Settings* settings);
absl::Status ResolveJoin(const Config& config, Settings* settings);
absl::Status ResolveTiming(const Config& config, Settings* settings);

// Returns the seeds that are IP addresses, and skips host names and commands.
std::vector<Address> SeedAddresses(const std::vector<std::string>& seeds);

// ---- Helpers for the options that the agent or the library adds ----

inline constexpr size_t kListEntriesMax = 10'000;  // the limit on values of a repeatable option
absl::Status CheckCount(const char* what, const char* flag, size_t count, size_t limit,
                        const char* remedy);
absl::StatusOr<Duration> ParseTimeSetting(const char* flag, const std::string& value);
inline constexpr std::array<const char*, 4> kLogLevels = {"debug", "info", "warning", "error"};
// Returns the index of `value` in kLogLevels.
absl::StatusOr<size_t> ParseLogLevel(const std::string& value);
// Formats an IP for use in a name or path, with dashes instead of the colons of IPv6.
std::string IpAsWord(const Address& address);

}  // namespace muster::member
