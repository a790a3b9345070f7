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
  // Restricts each service to `own_zone` if `counted` has at least `minimum` instances of it that
  // are up in that zone. `counted` holds the instances for the output file, and `all` can also hold
  // draining ones; the instances of other zones are removed from both vectors. Returns a message
  // for each service that has started or stopped using other zones.
  std::vector<std::string> Choose(const std::string& own_zone, size_t minimum,
                                  std::vector<Instance>* all, std::vector<Instance>* counted);

 private:
  // The sorted names of the services that use all zones, because too few local instances are up.
  std::vector<std::string> everywhere_;
};

}  // namespace muster::cli
