#pragma once

#include <functional>
#include <list>

#include "src/api/context/schedule.h"
#include "src/api/offer/backend.h"
#include "src/base/time.h"
#include "src/member/standing/lists.h"

namespace muster::api {

// Requests that wait until their list is whole. So a client that never reads a warning is right,
// too.
class HeldReads {
 public:
  // No event tells that a list has become whole.
  static constexpr Duration kLookEvery = Duration::Millis(5);

  HeldReads(const Backend* backend, Timers* timers) : backend_(*backend), timers_(*timers) {}

  // `go_on` runs when the list is no longer on its way, or at `until`.
  void Add(standing::List list, TimePoint until, std::function<void()> go_on);
  // Lets all go on now.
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
