#pragma once

#include <cstdint>
#include <set>

#include "src/base/ids.h"
#include "src/base/user_event.h"

// An event ID in an agent's stream consists of an epoch, which increases with each start of the
// agent, and a counter. Every new data directory begins at epoch 1, so only the counter can
// distinguish the IDs of different agents. Its initial value is therefore derived from the host ID.
namespace muster::agent {

// Returns the initial value of the counter in `host`'s event IDs, which applies after each start.
uint64_t FirstEventNumber(const HostId& host);

// The event IDs that this agent may have issued. The range is used to detect a client that resumes
// its stream with another agent's ID.
struct EventIdRange {
  uint64_t first_number = 0;
  // The newest event ID that was on disk when this process started.
  Sequence last_stored;
  // The epochs of earlier agent processes that numbered events from FirstEventNumber(), rather than
  // from 0 as versions before 0.12.0 did.
  std::set<uint64_t> high_epochs = {};

  // Updates `high_epochs`. Call it with the ID of each event that was on disk when this process
  // started.
  void NoteStored(const Sequence& id);

  // Returns false if this agent cannot have issued `id`. `newest` is the agent's newest event ID.
  bool Contains(const Sequence& id, const Sequence& newest) const;
};

}  // namespace muster::agent
