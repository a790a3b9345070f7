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
  // Determines which records a truncated response contains. It should differ between hosts, and
  // stay the same across restarts.
  uint64_t seed = 0;
  size_t near_min = 1;  // `near` uses all zones if the local one has fewer instances
};

// Validates a --dns-domain value, and returns it in lower case without a leading or trailing dot.
absl::StatusOr<std::string> ParseDomain(std::string_view text);

// Both return whether `name` is valid in DNS in front of ".service.DOMAIN" or ".node.DOMAIN". It is
// invalid if a label is empty or exceeds 63 bytes, or if the full name is too long. A service
// cannot have a reserved name either.
bool CanCarryService(std::string_view name, std::string_view domain);
bool CanCarryMember(std::string_view name, std::string_view domain);

}  // namespace muster::dns
