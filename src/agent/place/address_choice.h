#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/agent/common/host_facts.h"
#include "src/base/address.h"

namespace muster::agent {

// How to find the address to advertise, if the user gives none.
struct AddressRule {
  bool is_ipv4_only = true;    // the sockets are on 0.0.0.0
  std::string interface = {};  // empty: any

  friend bool operator==(const AddressRule&, const AddressRule&) = default;
};

struct AddressChoice {
  enum class Basis : uint8_t { kInterface, kPeer, kDefaultRoute, kGuess };
  Address address;  // port 0
  Basis basis = Basis::kGuess;
  std::string why;  // for the log
};

// README.md has the rules. kFailedPrecondition lists the host's addresses.
absl::StatusOr<AddressChoice> ChooseAddress(const HostFacts& host, const AddressRule& rule,
                                            const std::vector<Address>& peers);

}  // namespace muster::agent
