#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"

namespace muster::agent {

// Buffers the events that this host sends under a new cluster name before it has a peer. They are
// meant for the new cluster, so they must be sent again if the journal is archived.
class ResendBuffer {
 public:
  static constexpr size_t kBytesMax = size_t{8} << 20;

  // Buffers the events that `self` has sent. Retained values are left to member::PreSyncValues.
  void Collect(const std::vector<core::EventReport>& reports, const HostId& self);
  void Clear();
  // Resends the events, and returns how many could not be sent. Call it within Driver::Command().
  size_t SendAgain(core::events::Port* port);

  // Returns whether HideCopies() still has resent events to filter out. Local readers must not see
  // those, because they have already received the originals.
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
