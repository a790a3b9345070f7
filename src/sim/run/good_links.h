#pragma once

#include <cstddef>
#include <vector>

#include "src/base/time.h"
#include "src/core/node.h"
#include "src/sim/run/plan.h"

namespace muster::sim {

// Knows the faults of a run, and so whether a report of a failure is false: the link between the
// two members has been good for 2 T + 2 s. A link is good while neither member has a fault, and
// nothing between them is cut. This is the property "neighbour" of tests/referee.
class GoodLinks {
 public:
  GoodLinks(size_t members, const core::Options& options);

  // The action happens to this member.
  void Note(TimePoint now, const Action& action, int member);
  // Takes cuts and their end, and ignores other actions.
  void NoteNetwork(TimePoint now, const Action& action);

  bool IsFalseFailure(TimePoint now, int observer, int subject) const;

 private:
  enum class Fault { kStopped, kPaused, kBlocked, kShortOfCpu, kLossy };
  struct Member {
    unsigned faults = 0;  // a bit for each
    TimePoint good_since;
    int spells = 0;  // troubles of its own that add up
    TimePoint troubled_at;
  };
  struct Break {
    std::vector<bool> from, to;
    bool hits_from = false, hits_to = false;  // that side lacks half of the others
    TimePoint healed_at = TimePoint::Never();

    bool Hits(size_t member) const {
      return (hits_from && from[member]) || (hits_to && to[member]);
    }
  };
  static void BeginSpell(TimePoint now, Member* member);
  void Set(TimePoint now, int index, Fault fault, bool is_on);
  void Start(TimePoint now, int member);
  void Cut(TimePoint now, const std::vector<int>& from, const std::vector<int>& to);
  void HealAll(TimePoint now);

  const Duration in_flight_;  // a verdict that was true may be on its way
  const Duration probation_;
  std::vector<Member> members_;
  std::vector<Break> breaks_;
};

}  // namespace muster::sim
