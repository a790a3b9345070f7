#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "src/base/address.h"

namespace muster::model {

// A member or service instance to which FindOwners() can assign shard keys, reduced to the hashes
// of its attributes. The hashes do not depend on the shard key, so callers can compute them once.
struct OwnerCandidate {
  // Computes the hashes, ignoring the "~ID" suffix that distinguishes members with the same name.
  static OwnerCandidate Of(std::string_view name, std::string_view zone, const Address& address);

  uint64_t name = 0, zone = 0, port = 0, address = 0;
};

// Assigns the shard key `key` to up to `count` candidates by rendezvous hashing, and returns their
// indexes in `places`, best first. The owners have distinct member names, and are spread across
// zones. Clients implement this algorithm too (src/manual/owners.md), so it must never change.
std::vector<size_t> FindOwners(std::string_view key, absl::Span<const OwnerCandidate> places,
                               size_t count);

}  // namespace muster::model
