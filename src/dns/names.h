#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "src/base/address.h"

namespace muster::dns {

struct Instance {
  // The member's name, in any case. It must be empty unless FindMember() finds exactly this IP
  // under that name. The SRV target is MEMBER.node, or HEX.addr if DNS cannot carry the name.
  std::string_view member;
  Address address;      // with the service's port
  uint16_t weight = 1;  // for SRV records
};

// Whether a query is for all instances, or for the near ones first.
struct Reach {
  enum class Family : uint8_t { kAny, kV4, kV6 };
  size_t near_min = 0;           // as in Settings; 0: all instances
  Family family = Family::kAny;  // of the records that the client asks for
};

// The source of all answers. It is asked for each query, so it must not allocate once it is warm.
// Names and tags come in lower case. They can have dots, and any other byte.
class Names {
 public:
  enum class State : uint8_t {
    kStarting,  // the answer is SERVFAIL, and the instances are ignored
    kSure,
    kStale,  // the answer has the extended error 3, also if it is empty
  };
  // Its views are valid until the next call.
  struct Found {
    State state = State::kSure;
    std::span<const Instance> instances = {};  // in any order
    std::string_view why = {};                 // unless kSure: a short text, which dig shows
    bool is_known = false;   // the service exists, so the first label of its name is not a tag
    bool is_suffix = false;  // a name below it exists: NOERROR, not NXDOMAIN (RFC 8020)
  };

  virtual ~Names() = default;
  // The instances that clients should use. An empty `tag` selects all. `is_suffix`: a tag of the
  // service ends in ".TAG"; without `tag`, the name of a service ends in ".NAME".
  virtual Found FindService(std::string_view name, std::string_view tag, Reach reach) = 0;
  // One instance for each member with this name. Ports are ignored.
  virtual Found FindMember(std::string_view name) = 0;
};

}  // namespace muster::dns
