#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "src/cli/feed/formats.h"

namespace muster::cli {

// Applies zone affinity (--near) to a feed. It remembers its previous result, so that it can report
// when traffic leaves the local zone or returns to it.
class NearFilter {
 public:
  // Removes the instances in other zones from both lists, for each service with at least `minimum`
  // local instances in `counted`. `counted` has the instances for the output file, and `all` also
  // has the draining ones. Returns messages for the user about what has changed.
  std::vector<std::string> Choose(const std::string& own_zone, size_t minimum,
                                  std::vector<Instance>* all, std::vector<Instance>* counted);

 private:
  std::vector<std::string> everywhere_;  // the services that currently use all zones, sorted
};

}  // namespace muster::cli
