#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "src/base/address.h"

namespace muster::model {

// The hashes of a member or service instance that can own shard keys. They do not depend on the
// key, so callers can compute them once for many calls of FindOwners().
struct OwnerCandidate {
  // Computes the hashes, ignoring the "~ID" suffix that distinguishes members with the same name.
  static OwnerCandidate Of(std::string_view name, std::string_view zone, const Address& address);

  uint64_t name = 0, zone = 0, port = 0, address = 0;
};

// Returns the indexes in `places` of the key's first `count` owners, at most one for each name.
// Clients implement the same algorithm from src/manual/owners.md, so the result must never change.
std::vector<size_t> FindOwners(std::string_view key, absl::Span<const OwnerCandidate> places,
                               size_t count);

}  // namespace muster::model
