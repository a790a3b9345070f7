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
  // The loopback address to listen on. Port 0 selects a free port.
  Address address;
  std::vector<std::string> domains = {kDefaultDomain};  // results of ParseDomain()
  Duration ttl = Duration::Zero();                      // rounded down to seconds
  // Determines which records a truncated response contains. It should differ between hosts, and
  // stay the same across restarts.
  uint64_t seed = 0;
  // A `near` query, which prefers the local zone, uses all zones if the local zone has fewer
  // instances than this.
  size_t near_min = 1;
};

// Validates a --dns-domain value, and returns it in lower case without a leading or trailing dot.
absl::StatusOr<std::string> ParseDomain(std::string_view text);

// These functions return whether NAME.service.DOMAIN or NAME.node.DOMAIN, respectively, is a valid
// DNS name. A name is invalid if a label is empty or exceeds 63 bytes, or if the full name is too
// long. A service also cannot have a reserved name, such as "localhost".
bool CanCarryService(std::string_view name, std::string_view domain);
bool CanCarryMember(std::string_view name, std::string_view domain);

}  // namespace muster::dns
