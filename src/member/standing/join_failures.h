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
  // Copies the recorded join failures into `key_refusal`, `command_refusal`, `rows.refusing` and
  // `rows.failing` of `facts`, whose other fields must already be set. `is_seed` returns whether
  // the `join` setting lists an address.
  void AddTo(Facts* facts, const core::Node& node,
             const std::function<bool(const Address&)>& is_seed) const;

 private:
  std::map<Address, Error> failures_;  // the errors of automatic join attempts
  // Why a peer rejected the last join that a user requested. It is cleared by a successful join,
  // and by a membership event about any other member.
  Error of_command_;
};

}  // namespace muster::standing
