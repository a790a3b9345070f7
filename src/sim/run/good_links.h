#pragma once

#include <cstddef>
#include <vector>

#include "src/base/time.h"
#include "src/core/node.h"
#include "src/sim/run/plan.h"

namespace muster::sim {

// Tracks the injected faults of a simulation in order to recognize false positives. A failure
// report is false if the link between the two members has been good for twice the tolerance plus 2
// s. A link is good while neither member has a fault and no partition separates them. This is the
// property "neighbour" of tests/referee. The caller must record all actions in time order.
class GoodLinks {
 public:
  GoodLinks(size_t members, const core::Options& options);

  // Records an action that is applied to `member`.
  void Note(TimePoint now, const Action& action, int member);
  // Records the start or end of a partition, and ignores other actions.
  void NoteNetwork(TimePoint now, const Action& action);

  bool IsFalseFailure(TimePoint now, int observer, int subject) const;

 private:
  enum class Fault { kStopped, kPaused, kBlocked, kShortOfCpu, kLossy };
  struct Member {
    unsigned faults = 0;  // one bit for each active Fault
    TimePoint good_since;
    // Counts recent fault episodes. Repeated faults let flap damping keep the member failed longer.
    int spells = 0;
    TimePoint troubled_at;
  };
  struct Break {
    std::vector<bool> from, to;
    // Whether the partition separates the `from` (or `to`) side from at least half of its peers.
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

  // How long after a fault has ended a failure report about it is still accepted as correct.
  const Duration in_flight_;
  const Duration probation_;
  std::vector<Member> members_;
  std::vector<Break> breaks_;
};

}  // namespace muster::sim
