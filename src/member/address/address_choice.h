#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/member/common/host_facts.h"

namespace muster::member {

// How to find the address to advertise, if the user gives none.
struct AddressRule {
  // kByPeers: IPv4, unless the host has none, or its cluster uses IPv6.
  enum class Versions : uint8_t { kIpv4, kIpv6, kBoth, kByPeers };
  Versions versions = Versions::kIpv4;
  std::string interface = {};  // empty: any

  friend bool operator==(const AddressRule&, const AddressRule&) = default;
};

struct AddressChoice {
  enum class Basis : uint8_t { kInterface, kPeer, kDefaultRoute, kGuess };
  InterfaceAddress own;
  Basis basis = Basis::kGuess;
  std::string why;  // for the log
};

// README.md has the rules. kFailedPrecondition lists the host's addresses. `peers`: those
// that it dials. `members`: the present ones, or else those of the last run.
absl::StatusOr<AddressChoice> ChooseAddress(const HostFacts& host, const AddressRule& rule,
                                            std::vector<Address> peers,
                                            const std::vector<Address>& members = {});

}  // namespace muster::member
