#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "src/cli/feed/formats.h"

namespace muster::cli {

// Applies "near first" to the lists of a feed, and tells when traffic leaves the zone or returns.
class NearFilter {
 public:
  // Removes the far instances of each service that has enough near ones. `counted`: those that go
  // into the file. `all` also has those that drain. Returns what has changed, for the user.
  std::vector<std::string> Choose(const std::string& own_zone, size_t minimum,
                                  std::vector<Instance>* all, std::vector<Instance>* counted);

 private:
  std::vector<std::string> everywhere_;  // sorted
};

}  // namespace muster::cli
