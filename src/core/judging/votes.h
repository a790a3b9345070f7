#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/lists.h"
#include "src/wire/message.h"

namespace muster::core {

// The votes of a member's other observers on one suspicion (README.md, "Votes"). The accuser's own
// vote always counts, in favour. A verdict needs 7/9 of the votes for or against. A third of the
// observers is enough to announce the suspicion. These are H and L of Rapid (Suresh et al. 2018,
// section 4) for nine observers.
class Ballot {
 public:
  // The most voters that are asked, replacements included.
  static constexpr size_t kVotersMax = 32;

  struct Voter {
    HostId id;
    uint32_t sequence = 0;   // the last request's
    bool is_awaited = true;  // the last request has no answer yet
    wire::Vote vote = wire::Vote::kNone;
  };

  bool full() const { return voters_.size() >= kVotersMax; }
  bool Knows(const HostId& id) const { return FindBy(voters_, &Voter::id, id) != nullptr; }
  // Notes that `id` was asked, for the first time or again.
  void Ask(const HostId& id, uint32_t sequence);
  // False if the vote answers no request, or one that was already answered.
  bool Count(const HostId& id, uint32_t sequence, wire::Vote vote);
  const std::vector<Voter>& voters() const { return voters_; }

  // Votes for or against, ours included; and votes for.
  int answers() const { return 1 + Votes(wire::Vote::kFor) + Votes(wire::Vote::kAgainst); }
  int in_favour() const { return 1 + Votes(wire::Vote::kFor); }
  bool HasQuorum() const { return in_favour() * 9 >= answers() * 7; }
  // Whether to announce the suspicion: enough of the `electors` agree, and nobody reaches it.
  bool HasDoubt(int electors) const {
    return in_favour() * 3 >= electors && Votes(wire::Vote::kAgainst) == 0;
  }

 private:
  int Votes(wire::Vote vote) const;
  std::vector<Voter> voters_;
};

// Votes that say that a member loses many packets. Each vote counts for kFor.
class LossyVotes {
 public:
  static constexpr Duration kFor = Duration::Seconds(30);
  static constexpr size_t kMax = 1024;

  void Note(TimePoint now, const HostId& subject, const HostId& voter);
  bool Has(TimePoint now, const HostId& subject, const HostId& voter) const;
  void DropOn(const HostId& subject);
  // Drops the votes on a member, and those by it.
  void Forget(const HostId& id);
  template <typename Test>
  bool All(const Test& test) const {
    return std::ranges::all_of(entries_, [&test](const Entry& entry) {
      return test(entry.subject, entry.at) && test(entry.voter, entry.at);
    });
  }

 private:
  struct Entry {
    HostId subject;
    HostId voter;
    TimePoint at;
  };
  std::vector<Entry> entries_;
};

}  // namespace muster::core
