#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "src/base/address.h"

namespace muster::dns {

struct Instance {
  // The member's name, in upper or lower case. It must be empty unless FindMember() returns exactly
  // this IP for it. The SRV target is MEMBER.node, or HEX.addr if the name is invalid in DNS.
  std::string_view member;
  Address address;      // with the service's port
  uint16_t weight = 1;  // for SRV records
};

// The scope of a query: all instances, or preferably those in the local zone.
struct Reach {
  enum class Family : uint8_t { kAny, kV4, kV6 };
  // The minimum number of local instances for a response to omit other zones; 0 selects all zones.
  size_t near_min = 0;
  Family family = Family::kAny;  // the IP version of the requested records
};

// The interface through which the server looks up services and members. It is called for every
// query, so implementations must not allocate in the steady state. Names and tags are passed in
// lower case, and can contain dots or any other byte.
class Names {
 public:
  enum class State : uint8_t {
    kStarting,  // the answer is SERVFAIL, and the instances are ignored
    kSure,
    kStale,  // the response, even if empty, carries extended error 3 (Stale Answer)
  };
  // The result of a lookup. Its views are valid until the next lookup.
  struct Found {
    State state = State::kSure;
    std::span<const Instance> instances = {};  // in any order
    std::string_view why = {};                 // explains a state other than kSure; dig prints it
    bool is_known = false;  // the service exists, so the first label of its name is not a tag
    // A subdomain exists, so the response is NOERROR rather than NXDOMAIN (RFC 8020).
    bool is_suffix = false;
  };

  virtual ~Names() = default;
  // Returns the instances that clients should use. An empty `tag` selects all. Sets `is_suffix` if
  // a tag of the service ends in ".TAG" or, without `tag`, if a service name ends in ".NAME".
  virtual Found FindService(std::string_view name, std::string_view tag, Reach reach) = 0;
  // One instance for each member with this name. Ports are ignored.
  virtual Found FindMember(std::string_view name) = 0;
};

}  // namespace muster::dns
