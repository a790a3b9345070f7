#pragma once

#include <vector>

#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/events/retained.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// A member that was away for longer than kMemory may hold keys that the others have removed and
// forgotten. So it starts without its old set, and takes theirs. If they have none after a while,
// all were away, and it takes its old set back.
class OldSet {
 public:
  void Hold(TimePoint now, std::vector<UserEventRef> values);

  TimePoint next() const { return decide_at_; }
  // Returns the values to take back.
  std::vector<UserEventRef> Run(GuestTools& tools, const Retained& present);

 private:
  std::vector<UserEventRef> values_;
  TimePoint decide_at_ = TimePoint::Never();
};

}  // namespace muster::core::events
