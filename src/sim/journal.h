#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "src/base/time.h"
#include "src/core/node.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/member_process.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

// One event of a node.
struct Recorded {
  TimePoint at;
  int host = 0;
  core::Event event;
};

// Records what members tell their users, and passes it to listeners. The events are part of the
// run's digest.
class Journal {
 public:
  // `records`: false if thousands of hosts would fill the memory.
  Journal(Timeline* timeline, const HostTable& hosts, bool records)
      : timeline_(*timeline), hosts_(hosts), records_(records) {}

  void Add(int host, const core::Event& event);
  void Add(int host, Sighting sighting);

  const std::vector<Recorded>& events() const { return events_; }
  void SetListener(std::function<void(const Recorded&)> listener) {
    listener_ = std::move(listener);
  }
  // Gets every change in every view, for all protocols, but not a member's view of itself.
  void SetSightingListener(std::function<void(const Sighting&)> listener) {
    sighting_listener_ = std::move(listener);
  }

 private:
  Timeline& timeline_;
  const HostTable& hosts_;
  const bool records_;
  std::vector<Recorded> events_;
  std::function<void(const Recorded&)> listener_;
  std::function<void(const Sighting&)> sighting_listener_;
};

}  // namespace muster::sim
