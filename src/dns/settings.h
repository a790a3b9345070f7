#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/time.h"

namespace muster::dns {

inline constexpr char kDefaultDomain[] = "muster.internal";

struct Settings {
  Address address;                                      // loopback; port 0 takes a free port
  std::vector<std::string> domains = {kDefaultDomain};  // results of ParseDomain()
  Duration ttl = Duration::Zero();                      // rounded down to seconds
  // It chooses the records of a cut answer. Hosts should differ, and keep theirs over a restart.
  uint64_t seed = 0;
  size_t near_min = 1;  // with fewer instances in the own zone, `near` uses all zones
};

// A domain as the user wrote it, in lower case and without a dot at its ends. kInvalidArgument has
// three lines: the value, what is wrong, and the remedy with --dns-domain.
absl::StatusOr<std::string> ParseDomain(std::string_view text);

// Whether DNS can carry the name of a service or member in front of ".service.DOMAIN" or
// ".node.DOMAIN". It cannot if a label is empty or above 63 bytes, or the whole is too long.
// A service cannot have a reserved name either.
bool CanCarryService(std::string_view name, std::string_view domain);
bool CanCarryMember(std::string_view name, std::string_view domain);

}  // namespace muster::dns
