#pragma once

#include <functional>
#include <map>

#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/core/node.h"
#include "src/member/standing/facts.h"

namespace muster::standing {

// Whether the two sides do not have the same key.
bool IsAboutKey(const Error& error);

// Remembers the attempts to join that have failed. The next result from an address replaces the
// previous one.
class Refusals {
 public:
  void OnEvent(const core::Event& event, const HostId& self);
  // Sets the two refusals, and the results in `rows`. The other facts must be set already.
  // `is_seed` says whether the `join` setting names an address.
  void AddTo(Facts* facts, const core::Node& node,
             const std::function<bool(const Address&)>& is_seed) const;

 private:
  std::map<Address, Error> failures_;  // of the attempts that no command has asked for
  Error of_command_;                   // it ends when another member changes
};

}  // namespace muster::standing
