#include "src/core/probing/rounds.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"

namespace muster::core {
namespace {

// The first slot at or after `t`. Times are above zero.
int64_t SlotFrom(TimePoint t, Duration period) {
  return (t.micros() + period.micros() - 1) / period.micros();
}

}  // namespace

Rounds::Rounds(Turn* turn, const View& view)
    : Part(turn),
      view_(view),
      rings_(turn->identity.id, turn->options.rings),
      pacer_(turn->options.period) {
  const Duration every = turn_.options.period * turn_.options.extra_probe_periods;
  const uint64_t phase = turn_.rng.Below(static_cast<uint64_t>(every.micros()));
  next_random_probe_ = turn_.now + every + Duration::Micros(static_cast<int64_t>(phase));
}

bool Rounds::PopDue(HostId* id, TimePoint* due) {
  *due = schedule_.next();
  const Duration round = turn_.options.period * observers();
  return schedule_.PopDue(turn_.now, turn_.now + round, id);
}

bool Rounds::PopRandomDue(TimePoint* due) {
  if (next_random_probe_ > turn_.now) return false;
  *due = next_random_probe_;
  next_random_probe_ = turn_.now + turn_.options.period * turn_.options.extra_probe_periods;
  return view_.others_up() > 1;
}

void Rounds::ProbeWithin(const HostId& id, Duration span) {
  const uint64_t jitter = turn_.rng.Below(static_cast<uint64_t>(span.micros()));
  ProbeAfter(id, Duration::Micros(static_cast<int64_t>(jitter)));
}

void Rounds::ReprobeAfter(const HostId& id, Duration wait) {
  if (!doubtful_.contains(id)) doubtful_.Set(id, turn_.now + wait);
}

void Rounds::OnPace(const HostId& id, Duration wait) {
  // Limit the wait, so that a target can neither cause a storm of probes nor keep observers away.
  const Duration period = turn_.options.period;
  wait = std::clamp(wait, period / 2, period * observers() * 3 / 2);
  schedule_.SetPace(id, turn_.now + wait);
}

std::vector<HostId> Rounds::ObserversOf(const HostId& id) const {
  return rings_.ObserversOf(id, view_.table());
}

void Rounds::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  if (member.is_tombstone()) doubtful_.Clear(member.id());
  const bool was_up = change.kind != Change::Kind::kAdded && wire::IsUp(change.from);
  if (change.index == 0 || was_up == member.is_up()) return;
  const bool has_changed = member.is_up() ? rings_.MemberUp(member.id(), view_.table())
                                          : rings_.MemberDown(member.id(), view_.table());
  if (has_changed) ResetSchedule();
}

void Rounds::Rebuild() {
  rings_.Rebuild(view_.table());
  ResetSchedule();
}

// A new target is first probed within two periods. Its answer then sets the pace.
void Rounds::ResetSchedule() {
  schedule_.SetTargets(rings_.targets(), turn_.now, turn_.options.period * 2, &turn_.rng);
}

TimePoint Rounds::next() const {
  const TimePoint next = std::min(schedule_.next(), doubtful_.next());
  return view_.others_up() > 1 ? std::min(next, next_random_probe_) : next;
}

void Rounds::Check() const {
  MUSTER_CHECK(view_.HasAll(doubtful_) && pacer_.AreAllIn(view_));
  MUSTER_CHECK(schedule_.size() == rings_.targets().size());
  for (const Rings::Target& target : rings_.targets()) {
    MUSTER_CHECK(schedule_.contains(target.id));
    const MemberView* member = view_.Find(target.id);
    MUSTER_CHECK(member != nullptr && member->is_up());
  }
}

Pacer::Pacer(Duration period) : period_(period) { MUSTER_CHECK(period > Duration::Zero()); }

Duration Pacer::NextProbe(TimePoint now, const HostId& observer) {
  const Duration memory = period_ * 2 * static_cast<int64_t>(std::max<size_t>(slots_.size(), 1));
  std::erase_if(slots_, [&](const Slot& slot) {
    return slot.observer == observer || slot.heard_at + memory < now;
  });
  // Slots are in the order in which their observers were heard.
  if (slots_.size() >= kSlotsMax) slots_.erase(slots_.begin());
  const Duration round = period_ * (static_cast<int64_t>(slots_.size()) + 1);
  const int64_t last = (now + round + round / 2).micros() / period_.micros();
  int64_t index = SlotFrom(now + round / 2, period_);
  while (index < last && FindBy(slots_, &Slot::index, index) != nullptr) ++index;
  slots_.push_back({observer, index, now});
  return TimePoint::FromMicros(index * period_.micros()) - now;
}

void ProbeSchedule::SetTargets(const std::vector<Rings::Target>& targets, TimePoint now,
                               Duration spread, Rng* rng) {
  MUSTER_CHECK(spread > Duration::Zero());
  std::vector<Entry> entries;
  for (const Rings::Target& target : targets) {
    const Entry* held = Find(target.id);
    entries.push_back({target.id, target.ring, held != nullptr && held->is_asked});
  }
  entries_.swap(entries);
  for (const Entry& old : entries) {
    if (Find(old.id) == nullptr) due_.Clear(old.id);
  }
  for (const Rings::Target& target : targets) {
    if (due_.contains(target.id)) continue;
    const uint64_t offset = rng->Below(static_cast<uint64_t>(spread.micros()));
    due_.Set(target.id, now + Duration::Micros(static_cast<int64_t>(offset)));
  }
}

bool ProbeSchedule::PopDue(TimePoint now, TimePoint again, HostId* id) {
  if (!due_.PopDue(now, id)) return false;
  due_.Set(*id, again);
  Find(*id)->is_asked = true;
  return true;
}

void ProbeSchedule::Hasten(const HostId& id, TimePoint at) {
  if (due_.contains(id)) due_.Set(id, std::min(due_.at(id), at));
}

uint8_t ProbeSchedule::RingToAsk(const HostId& id) const {
  const Entry* entry = FindBy(entries_, &Entry::id, id);
  return entry != nullptr && entry->is_asked ? entry->ring : 0;
}

bool ProbeSchedule::SetPace(const HostId& id, TimePoint at) {
  Entry* entry = Find(id);
  if (entry == nullptr || !std::exchange(entry->is_asked, false)) return false;
  due_.Set(id, at);
  return true;
}

}  // namespace muster::core
