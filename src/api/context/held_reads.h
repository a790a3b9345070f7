#pragma once

#include <functional>
#include <list>
#include <optional>

#include "src/api/context/schedule.h"
#include "src/api/offer/backend.h"
#include "src/base/time.h"
#include "src/member/standing/lists.h"

namespace muster::api {

// What a request waits for before it runs.
struct Needs {
  std::optional<standing::List> list = {};  // the synchronization of this list
  bool name = false;                        // the end of standing::AwaitsName()

  bool IsPending(const standing::Facts& facts) const {
    return (name && AwaitsName(facts)) || (list && IsOnItsWay(facts, *list));
  }
};

// Delays requests for a list, such as the member or service list, while the agent is still fetching
// that list from its peers. An immediate response would be incomplete, and some clients ignore the
// warning that says so. The backend and the timers must outlive this object, and the owner must
// call End() before destroying it.
class HeldReads {
 public:
  // How often to check whether the delayed requests can resume. Polling is necessary because no
  // event reports that the agent has finished synchronizing a list with its peers.
  static constexpr Duration kLookEvery = Duration::Millis(5);

  HeldReads(const Backend* backend, Timers* timers) : backend_(*backend), timers_(*timers) {}

  // Delays one request. Calls `go_on` once `needs` is no longer pending, or at the client's
  // `deadline`. The wait for the list takes at most kHoldMax, after any wait for the name.
  void Add(Needs needs, TimePoint deadline, std::function<void()> go_on);
  // Resumes all waiting requests immediately.
  void End();

 private:
  struct Held {
    Needs needs;
    TimePoint deadline;
    TimePoint list_awaited_since;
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
