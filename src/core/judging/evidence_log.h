#pragma once

#include <cstddef>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/evidence.h"
#include "src/core/common/flight.h"
#include "src/core/judging/votes.h"
#include "src/wire/message.h"

namespace muster::core {

// How a silence ends if the member is in this state then.
Evidence::End EndIn(wire::State state);

// Remembers why this member thought that others are silent. Decides nothing.
class EvidenceLog {
 public:
  // A new record replaces the oldest one, but those that led to a verdict stay longest.
  static constexpr size_t kMax = 64;

  // A probe got no answer. The first one begins a record.
  Evidence& Note(const Flight& flight, TimePoint last_answer);
  // The member loses too many packets, and was declared failed for it.
  void NoteLossy(TimePoint now, const HostId& subject);
  void NoteVotes(const HostId& subject, const Ballot& ballot);
  void End(TimePoint now, const HostId& subject, Evidence::End end);

  // The oldest first.
  const std::vector<Evidence>& all() const { return all_; }

 private:
  Evidence* FindOpen(const HostId& subject);
  Evidence& FindOrBegin(const HostId& subject, TimePoint began);

  std::vector<Evidence> all_;
};

}  // namespace muster::core
