#pragma once

#include <cstddef>

#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"

namespace muster::core {

// Unknown members that ping this one by its id. A newcomer does that once, before the news of it
// arrives. If a member goes on, we have forgotten it, and it does not know.
class Strangers {
 public:
  static constexpr size_t kMax = 64;

  // Notes a ping. True if the first one of that member came at least `patience` ago.
  bool Insists(TimePoint now, const HostId& id, Duration patience) {
    if (const TimePoint* first = first_ping_.Find(id)) return now - *first >= patience;
    if (first_ping_.size() >= kMax) first_ping_.clear();
    first_ping_[id] = now;
    return false;
  }
  void Forget(const HostId& id) { first_ping_.Erase(id); }

 private:
  LookupMap<HostId, TimePoint> first_ping_;
};

}  // namespace muster::core
