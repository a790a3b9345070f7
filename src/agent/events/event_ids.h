#pragma once

#include <cstdint>
#include <set>

#include "src/base/ids.h"
#include "src/base/user_event.h"

// An event ID in an agent's stream consists of an epoch and a number. Every new data directory
// starts at epoch 1, so the numbers must distinguish its IDs from those of other directories.
namespace muster::agent {

// Returns the number from which this host counts its events after each start.
uint64_t FirstEventNumber(const HostId& host);

// The event IDs that this agent may have issued. The range is used to detect a client that resumes
// its stream with another agent's ID.
struct EventIdRange {
  uint64_t first_number = 0;
  Sequence last_stored;  // the newest ID stored before this start
  // The epochs of earlier agent processes that numbered events from FirstEventNumber(), rather than
  // from 0 as versions before 0.12.0 did.
  std::set<uint64_t> high_epochs = {};

  // Call this for each event that was stored before this start.
  void NoteStored(const Sequence& id);

  // Returns false if this agent cannot have issued `id`. `newest` is its newest ID.
  bool Contains(const Sequence& id, const Sequence& newest) const;
};

}  // namespace muster::agent
