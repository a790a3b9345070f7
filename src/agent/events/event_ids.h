#pragma once

#include <cstdint>
#include <set>

#include "src/base/ids.h"
#include "src/base/user_event.h"

// The id of an event in an agent's stream is an epoch and a number. A new data folder begins at the
// epoch 1 again, so the numbers must tell its ids from those of an earlier folder or another agent.
namespace muster::agent {

// Each run of this host counts its events from this number on.
uint64_t FirstEventNumber(const HostId& host);

struct EventIdRange {
  uint64_t first_number = 0;
  Sequence last_stored;  // by earlier runs
  // The epochs of earlier runs that are known not to have counted from 0.
  std::set<uint64_t> high_epochs = {};

  // Learns from an event that an earlier run has stored.
  void NoteStored(const Sequence& id);

  // False if this agent cannot have given out `id`. `newest` is its newest id.
  bool Contains(const Sequence& id, const Sequence& newest) const;
};

}  // namespace muster::agent
