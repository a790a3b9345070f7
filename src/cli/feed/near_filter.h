#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "src/cli/feed/formats.h"

namespace muster::cli {

// Applies zone affinity (--near) to the output of `muster feed`. The filter remembers its previous
// result, so that it can report when traffic leaves or returns to the local zone.
class NearFilter {
 public:
  // Removes the instances in other zones from `all` and `counted`, for each service with at least
  // `minimum` local instances in `counted`. `counted` has the instances for the output file, and
  // `all` also has the draining ones. Returns messages for the user about what has changed.
  std::vector<std::string> Choose(const std::string& own_zone, size_t minimum,
                                  std::vector<Instance>* all, std::vector<Instance>* counted);

 private:
  std::vector<std::string> everywhere_;  // the services that currently use all zones, sorted
};

}  // namespace muster::cli
