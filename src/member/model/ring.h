#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "src/base/address.h"

namespace muster::model {

// A member or a server that can own keys, as hashes. It is the same for all keys.
struct RingPlace {
  // `name` may end with the mark of a namesake, as in lists.
  static RingPlace Of(std::string_view name, std::string_view zone, const Address& address);

  uint64_t name = 0, zone = 0, port = 0, address = 0;
};

// The indexes of the first `count` owners of the key; fewer if there are fewer names. Clients
// compute the same from src/manual/owners.md, so the result must never change.
std::vector<size_t> FindOwners(std::string_view key, absl::Span<const RingPlace> places,
                               size_t count);

}  // namespace muster::model
