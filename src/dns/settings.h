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
  // The domains that the server is authoritative for. Each must be a result of ParseDomain().
  std::vector<std::string> domains = {kDefaultDomain};
  Duration ttl = Duration::Zero();  // the TTL of all records, rounded down to seconds
  // The hash seed that selects the records for a response in which not all instances fit. It should
  // differ between hosts to spread the load, and survive restarts to keep each host's subset
  // stable.
  uint64_t seed = 0;
  // A query for SERVICE.near.DOMAIN returns only the instances in this agent's zone if there are at
  // least this many, and otherwise the instances of all zones.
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
