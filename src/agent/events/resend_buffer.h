#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"

namespace muster::agent {

// Buffers the events that this host sends after its cluster name has changed, until it knows
// whether it has moved to another cluster. After a move, the event journal is archived with those
// events in it. They were meant for the new cluster, so the caller must then call SendAgain().
class ResendBuffer {
 public:
  static constexpr size_t kBytesMax = size_t{8} << 20;

  // Buffers the events in `reports` that this host, `self`, has sent. Retained values are skipped,
  // because ClusterBinding resends them separately.
  void Collect(const std::vector<core::EventReport>& reports, const HostId& self);
  void Clear();
  // Resends the buffered events, and returns how many were rejected or did not fit into the buffer.
  // Call it within Driver::Command().
  size_t SendAgain(core::events::Port* port);

  // Returns whether any event resent by SendAgain() has yet to pass through HideCopies(). Resent
  // events are hidden from local subscribers, which have already received the originals.
  bool awaits_copies() const { return !copies_.empty(); }
  std::vector<core::EventReport> HideCopies(std::vector<core::EventReport> reports,
                                            const HostId& self);

 private:
  std::vector<UserEventRef> events_;
  size_t bytes_ = 0;
  size_t dropped_ = 0;
  std::set<Sequence> copies_;
};

}  // namespace muster::agent
