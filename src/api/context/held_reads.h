#pragma once

#include <functional>
#include <list>

#include "src/api/context/schedule.h"
#include "src/api/offer/backend.h"
#include "src/base/time.h"
#include "src/member/standing/lists.h"

namespace muster::api {

// Delays read requests while the list that they need is still being synchronized. This protects
// clients that ignore the warning on an incomplete list. The backend and the timers must outlive
// this object, and the owner must call End before destroying it.
class HeldReads {
 public:
  // How often to check whether a list has been synchronized. Polling is necessary because no event
  // reports the end of synchronization.
  static constexpr Duration kLookEvery = Duration::Millis(5);

  HeldReads(const Backend* backend, Timers* timers) : backend_(*backend), timers_(*timers) {}

  // Calls `go_on` when `list` is no longer being synchronized, or when `until` has passed.
  void Add(standing::List list, TimePoint until, std::function<void()> go_on);
  // Resumes all waiting requests immediately.
  void End();

 private:
  struct Held {
    standing::List list;
    TimePoint until;
    std::function<void()> go_on;
  };

  void Plan();
  void Look();

  const Backend& backend_;
  Timers& timers_;
  Timers::Id timer_ = 0;
  std::list<Held> held_;
};

}  // namespace muster::api
