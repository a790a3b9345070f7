#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "src/base/address.h"

namespace muster::dns {

// A service instance or a member that a DNS lookup has found.
struct Instance {
  // The name of the member that runs the instance, in any letter case. It becomes the SRV target
  // MEMBER.node.DOMAIN, so it must be empty unless FindMember() resolves it to exactly the IP in
  // `address`. If it is empty or invalid in DNS, the target is HEX.addr.DOMAIN, where HEX is the IP
  // in hexadecimal.
  std::string_view member;
  Address address;      // the instance's IP address and port
  uint16_t weight = 1;  // the load balancing weight in the instance's SRV record
};

// Specifies whether a service lookup returns all instances, or prefers the instances in this
// agent's zone (its location, not a DNS zone).
struct Reach {
  enum class Family : uint8_t { kAny, kV4, kV6 };
  // If at least this many instances are in this agent's zone, the instances in other zones are
  // omitted. 0 disables this preference.
  size_t near_min = 0;
  Family family = Family::kAny;  // the IP version of the requested records
};

// The interface through which the DNS server looks up services and members. It is called for every
// query, so implementations must reuse their buffers instead of allocating for each call. Names and
// tags are passed in lower case, and can contain dots or any other byte.
class Names {
 public:
  enum class State : uint8_t {
    kStarting,  // the data is not available yet, so the server responds with SERVFAIL
    kSure,      // the data is up to date
    // The data may be outdated. The response, even if empty, has Extended DNS Error 3 (Stale
    // Answer).
    kStale,
  };
  // The result of a lookup. `instances` and `why` are valid only until the next lookup.
  struct Found {
    State state = State::kSure;
    std::span<const Instance> instances = {};  // the matching instances, in any order
    // Why the data is unavailable or stale. Clients receive it as the text of an Extended DNS
    // Error.
    std::string_view why = {};
    // True if a service with the requested name exists, even if it has no usable instance. The
    // server then does not try to interpret a name with dots as TAG.SERVICE.
    bool is_known = false;
    // True if longer names exist below the requested name. A response without records must then be
    // NOERROR rather than NXDOMAIN (RFC 8020).
    bool is_suffix = false;
  };

  virtual ~Names() = default;
  // Returns the instances of the service `name` that clients should use. A non-empty `tag` selects
  // only the instances with that tag. Sets Found::is_suffix if one of the service's tags ends in
  // "." + `tag` or, if `tag` is empty, if another service's name ends in "." + `name`.
  virtual Found FindService(std::string_view name, std::string_view tag, Reach reach) = 0;
  // Returns one Instance with the address of each member called `name`. The caller ignores the
  // ports.
  virtual Found FindMember(std::string_view name) = 0;
};

}  // namespace muster::dns
