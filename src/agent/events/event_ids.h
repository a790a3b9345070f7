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

// The IDs that this agent may have issued. It detects a client that resumes with a foreign ID.
struct EventIdRange {
  uint64_t first_number = 0;
  Sequence last_stored;  // the newest ID stored before this start
  // The epochs of earlier runs that are known not to have counted from 0.
  std::set<uint64_t> high_epochs = {};

  // Call this for each event that was stored before this start.
  void NoteStored(const Sequence& id);

  // Returns false if this agent cannot have issued `id`. `newest` is its newest ID.
  bool Contains(const Sequence& id, const Sequence& newest) const;
};

}  // namespace muster::agent
