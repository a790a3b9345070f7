#pragma once

#include <cstddef>
#include <vector>

#include "src/base/time.h"
#include "src/core/node.h"
#include "src/sim/run/plan.h"

namespace muster::sim {

// Tracks the faults injected into a simulation, in order to recognize false positives of the
// failure detector. The link between two members is good while neither has a fault and no partition
// separates them. One member's report that the other has failed is false if their link has been
// good for twice the failure detection timeout plus 2 s, or longer after repeated faults.
// tests/referee checks this property under the name "neighbour". The caller must pass all scenario
// actions to Note() or NoteNetwork(), in time order.
class GoodLinks {
 public:
  GoodLinks(size_t members, const core::Options& options);

  // Records a scenario action that starts or ends a fault of `member`, such as a pause or restart.
  void Note(TimePoint now, const Action& action, int member);
  // Records the start or end of a partition, and ignores other actions.
  void NoteNetwork(TimePoint now, const Action& action);

  bool IsFalseFailure(TimePoint now, int observer, int subject) const;

 private:
  enum class Fault { kStopped, kPaused, kBlocked, kShortOfCpu, kLossy };
  struct Member {
    unsigned faults = 0;  // one bit for each active Fault
    TimePoint good_since;
    // The number of recent faults of this member. After repeated faults, flap damping may keep the
    // member marked as failed, so failure reports are accepted as correct for longer.
    int spells = 0;
    TimePoint troubled_at;
  };
  struct Break {
    std::vector<bool> from, to;
    // Whether the partition separates the members in `from` (or in `to`, respectively) from at
    // least half of their peers. If so, the partition counts as a fault of those members.
    bool hits_from = false, hits_to = false;
    TimePoint healed_at = TimePoint::Never();

    bool Hits(size_t member) const {
      return (hits_from && from[member]) || (hits_to && to[member]);
    }
  };
  static void BeginFaultEpisode(TimePoint now, Member* member);
  void Set(TimePoint now, int index, Fault fault, bool is_on);
  void Start(TimePoint now, int member);
  void Cut(TimePoint now, const std::vector<int>& from, const std::vector<int>& to);
  void HealAll(TimePoint now);

  // For this long after a fault has ended, a report that the affected member has failed still
  // counts as correct, because detection and gossip take time.
  const Duration in_flight_;
  const Duration probation_;
  std::vector<Member> members_;
  std::vector<Break> breaks_;
};

}  // namespace muster::sim
