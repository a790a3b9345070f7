#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "src/base/time.h"
#include "src/cli/common/failure.h"
#include "src/cli/settings/memory_room.h"
#include "src/sim/run/plan.h"

namespace muster::cli {

// The estimated time and memory that a simulation needs on one core.
struct SimCost {
  Duration start;  // the part of `total` that is spent on forming the cluster
  Duration total;
  int64_t bytes = 0;

  static SimCost Of(const sim::Plan& plan);
  // Returns a text such as "about 20 min (19 min of it for startup) and 7.2 GiB of memory".
  std::string ToText() const;
};

// Returns a failure if the simulation would not fit in memory. The failure suggests a cluster size
// that fits, if there is one.
std::optional<Failure> CheckMemory(const sim::Plan& plan, const MemoryRoom& room);

}  // namespace muster::cli
