#pragma once

#include <functional>
#include <map>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/core/node.h"
#include "src/member/standing/facts.h"

namespace muster::standing {

// Whether `error` means that two members have different encryption keys, or only one uses a key.
bool IsKeyMismatch(const Error& error);

// Remembers the latest failed join attempt for each address, so that the self-checks can explain
// why a member has no peers. The owner must pass every node event to OnEvent().
class JoinFailures {
 public:
  void OnEvent(const core::Event& event, const HostId& self);
  // Sets `key_refusal`, `command_refusal` and the failure counts of `rows` in `facts`, whose other
  // fields must already be set. `is_seed` returns whether the `join` setting lists an address.
  void AddTo(Facts* facts, const core::Node& node,
             const std::function<bool(const Address&)>& is_seed) const;

 private:
  std::map<Address, Error> failures_;  // the errors of automatic join attempts
  // The rejection of the last join command. A successful join or a change of a peer clears it.
  Error of_command_;
};

}  // namespace muster::standing
