#pragma once

#include <cstddef>
#include <set>
#include <vector>

#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"

namespace muster::agent {

// The events that this host has sent under a new cluster name, before it had a peer. They are meant
// for the new cluster, so they are sent again if the journal is archived.
class CarriedEvents {
 public:
  static constexpr size_t kBytesMax = size_t{8} << 20;

  // Keeps the own events of these reports. Retained values are carried by member::EarlyValues.
  void Collect(const std::vector<core::EventReport>& reports, const HostId& self);
  void Clear();
  // Call it within a command of the driver. Returns the number of events that could not be sent.
  size_t SendAgain(core::events::Port* port);

  // Local readers have had the events already, so they must not see the copies.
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
