#include "src/core/judging/votes.h"

#include <algorithm>
#include <utility>

namespace muster::core {

void Ballot::Ask(const HostId& id, uint32_t sequence) {
  if (Voter* voter = FindBy(voters_, &Voter::id, id)) {
    voter->sequence = sequence;
    voter->is_awaited = true;
  } else if (!full()) {
    voters_.push_back({id, sequence});
  }
}

bool Ballot::Count(const HostId& id, uint32_t sequence, wire::Vote vote) {
  Voter* voter = FindBy(voters_, &Voter::id, id);
  if (voter == nullptr || voter->sequence != sequence || !voter->is_awaited) return false;
  voter->is_awaited = false;
  voter->vote = vote;
  return true;
}

int Ballot::Votes(wire::Vote vote) const {
  return static_cast<int>(std::ranges::count(voters_, vote, &Voter::vote));
}

void LossyVotes::Note(TimePoint now, const HostId& subject, const HostId& voter) {
  std::erase_if(entries_, [&](const Entry& entry) {
    return now - entry.at > kFor || (entry.subject == subject && entry.voter == voter);
  });
  if (entries_.size() >= kMax) entries_.erase(entries_.begin());
  entries_.push_back({subject, voter, now});
}

bool LossyVotes::Has(TimePoint now, const HostId& subject, const HostId& voter) const {
  return std::any_of(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    return entry.subject == subject && entry.voter == voter && now - entry.at <= kFor;
  });
}

void LossyVotes::DropOn(const HostId& subject) {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.subject == subject; });
}

void LossyVotes::Forget(const HostId& id) {
  std::erase_if(entries_,
                [&](const Entry& entry) { return entry.subject == id || entry.voter == id; });
}

}  // namespace muster::core
