#include "src/core/events/pulls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "src/base/check.h"
#include "src/core/events/forks.h"

namespace muster::core::events {
namespace {

// Without progress. Far members ignore pulls for a large event that is still on its way.
constexpr Duration kTcpAfter = Duration::Seconds(10);
// Ages are rounded, and grow by the time on the way.
constexpr Duration kSlack = Duration::Seconds(1);

// Whether this member has waited for the events that it lacks before `later`. It wants all events
// of a sender after one that was sent during its run. An older event proves nothing: a new member
// fetches old values, but not the events between them.
bool HasWaitedBefore(const UserEvent& later, const History& history, TimePoint started) {
  for (UserEventRef event = history.After(later.sender, Sequence());
       event->sequence < later.sequence; event = history.After(later.sender, event->sequence)) {
    if (event->sent_at >= started) return true;
  }
  return false;
}

}  // namespace

void Pulls::Want(const Mark& mark, const HostId& holder, bool is_of_burst) {
  if (Wanted* known = wanted_.Find(mark.subject)) {
    if (known->mark.latest >= mark.latest) return;
    known->mark = mark;
    if (!known->is_asking) known->holder = holder;
    return;
  }
  Wanted& wanted = wanted_[mark.subject];
  wanted.mark = mark;
  Restart(&wanted, holder);
  TimePoint due = mark.sent_at + PatienceFor(mark, holder);
  if (is_of_burst) {
    wanted.burst_patience = mailer_.HopTimeTo(mark.subject) * kHopsInBurst;
    due = std::max(due, turn_.now + wanted.burst_patience);
  }
  due_.Set(mark.subject, std::max(turn_.now, due));
}

Duration Pulls::PatienceFor(const Mark& mark, const HostId& holder) {
  const Duration near = mailer_.hop_time() * 3 / 2;
  if (!roster_.has_zones()) return near;
  if (mailer_.IsFar(holder)) return kPatienceWithFar;
  return mailer_.IsFar(mark.subject)
             ? std::min(mailer_.HopTimeTo(mark.subject) * 3, kPatienceWithFar)
             : near;
}

void Pulls::Restart(Wanted* wanted, const HostId& holder) {
  wanted->began = turn_.now;
  wanted->holder = holder;
  wanted->asked = 0;
  wanted->has_asked_mate = false;
  wanted->refused.clear();
  wanted->lost = Sequence();
}

void Pulls::SpeedUp(Wanted* wanted) {
  wanted->run = std::min<uint8_t>(wanted->run * 2, kRunMax);
  wanted->waits = 1;
}

void Pulls::StopAsking(Wanted* wanted) {
  if (std::exchange(wanted->is_asking, false)) --asking_;
}

void Pulls::RepeatRound(Wanted* wanted, Duration delay) {
  StopAsking(wanted);
  wanted->refused.clear();
  wanted->asked = 0;
  due_.Set(wanted->mark.subject, turn_.now + delay);
}

void Pulls::Erase(const HostId& subject) {
  StopAsking(wanted_.Find(subject));
  wanted_.Erase(subject);
  due_.Clear(subject);
}

void Pulls::OnProgress(const HostId& subject, const Sequence& latest) {
  Wanted* wanted = wanted_.Find(subject);
  // Older members also answer with the value that we have.
  if (wanted == nullptr || latest <= wanted->after) return;
  if (latest < wanted->mark.latest) {
    const bool has_pulled = wanted->to != HostId();
    if (!has_pulled && wanted->burst_patience != Duration() && due_.contains(subject)) {
      return due_.Set(subject, std::max(due_.at(subject), turn_.now + wanted->burst_patience));
    }
    // The end of the run had overtaken its start. That is no reason to wait, or to slow down.
    const bool has_early_end = std::exchange(wanted->has_early_end, false);
    // A long event is a whole answer, and is not marked as the end of a run.
    const UserEventRef first = stores_.history.After(subject, wanted->after);
    const bool is_long = first != nullptr && Mailer::IsLong(*first);
    if (is_long ? has_pulled && due_.contains(subject) : wanted->is_asking && has_early_end) {
      const uint8_t waits = wanted->waits;
      StopAsking(wanted);
      SpeedUp(wanted);
      // The next one probably takes as long. Each needless timeout would add a supplier.
      if (is_long) wanted->waits = std::max<uint8_t>(waits / 4, 1);
      due_.Set(subject, turn_.now);
    }
    return Restart(wanted, wanted->to);
  }
  Erase(subject);
  AskNext();
}

void Pulls::OnEndOfRun(const HostId& subject, const Source& source) {
  Wanted* wanted = wanted_.Find(subject);
  if (wanted == nullptr || !wanted->is_asking || wanted->to != source.sender) return;
  mailer_.AddRoundTripTo(source.sender, turn_.now - wanted->sent);
  // Without progress, the start of the run is late or lost. The timeout asks another member.
  wanted->has_early_end = stores_.marks.LatestOf(subject) == wanted->after;
  if (wanted->has_early_end) return;
  SpeedUp(wanted);
  SendPull(subject, wanted);
}

std::optional<Sequence> Pulls::OnNone(const Source& source, const None& none) {
  Wanted* wanted = wanted_.Find(none.subject);
  if (wanted == nullptr || !wanted->is_asking || wanted->to != source.sender) return std::nullopt;
  if (none.lost > stores_.marks.LatestOf(none.subject)) {
    wanted->lost = wanted->lost.is_set() ? std::min(wanted->lost, none.lost) : none.lost;
  }
  wanted->refused.push_back(source.sender);
  // A member that has gone since its refusal must not count in place of one that has not answered.
  std::erase_if(wanted->refused, [this](const HostId& id) {
    const MemberView* member = view_.Find(id);
    return member == nullptr || !member->is_up();
  });
  if (wanted->refused.size() < std::min(kRefusalsMax, view_.others_up())) {
    SendPull(none.subject, wanted);
    return std::nullopt;
  }
  if (wanted->lost.is_set()) {
    if (wanted->age_limit != Wanted::AgeLimit::kUsed) return wanted->lost;
    // A member that reads a pull late, for example after a pause, applies its age limit to newer
    // events too. The delay lets the responses to further such pulls pass.
    wanted->age_limit = Wanted::AgeLimit::kRemoved;
    wanted->lost = Sequence();
    RepeatRound(wanted, mailer_.HopTimeTo(source.sender));
    AskNext();
    return std::nullopt;
  }
  const Duration patience = MayReturn(wanted->mark) ? kPatienceWithFailed : kPatience;
  if (turn_.now - wanted->began < patience && !wanted->mark.is_value) {
    RepeatRound(wanted, kPause);
    AskNext();
    return std::nullopt;
  }
  // After a restart, only the sender knows what it has dropped. No later event will show the gap.
  const MemberView* sender = view_.Find(none.subject);
  const bool is_gone = !wanted->mark.is_value && (sender == nullptr || sender->is_tombstone());
  if (is_gone && stores_.history.After(none.subject, wanted->after) == nullptr)
    return wanted->mark.latest;
  Erase(none.subject);
  AskNext();
  return Sequence();
}

bool Pulls::MayReturn(const Mark& mark) const {
  const MemberTable& table = view_.table();
  if (table.count(wire::State::kFailed) + table.count(wire::State::kAway) > 0) return true;
  // The sender was forgotten while it was failed, or this run has not met it yet.
  return view_.Find(mark.subject) == nullptr && turn_.now - mark.sent_at < kPatienceWithFailed;
}

const MemberView* Pulls::Choose(Wanted* wanted) {
  const auto may_ask = [this, wanted](const MemberView* member) {
    if (member == nullptr) return false;
    // A member that is away can still run, and be the only one with its own news.
    const bool is_holder = member->state == wire::State::kAway && member->id() == wanted->holder;
    return (member->is_up() || is_holder) && member->id() != turn_.identity.id &&
           std::find(wanted->refused.begin(), wanted->refused.end(), member->id()) ==
               wanted->refused.end();
  };
  if (roster_.has_zones() && mailer_.IsFar(wanted->holder) &&
      !std::exchange(wanted->has_asked_mate, true)) {
    const MemberView* mate = roster_.MateAfter(1);
    if (may_ask(mate)) return mate;
  }
  const HostId likely[] = {wanted->holder, wanted->mark.subject};
  while (wanted->asked < std::size(likely)) {
    const MemberView* member = view_.Find(likely[wanted->asked++]);
    if (may_ask(member)) return member;
  }
  for (size_t i = 0; i < view_.others_up(); ++i) {
    const MemberView* member = roster_.After(++wanted->asked);
    if (may_ask(member)) return member;
  }
  return nullptr;
}

void Pulls::SendPull(const HostId& subject, Wanted* wanted) {
  const MemberView* to = Choose(wanted);
  // The members that had not refused are gone. Only a whole round of refusals decides.
  if (to == nullptr) return RepeatRound(wanted, kPause);
  if (!wanted->is_asking) ++asking_;
  wanted->is_asking = true;
  wanted->has_early_end = false;
  wanted->to = to->id();
  wanted->after = stores_.marks.LatestOf(subject);
  Pull pull;
  pull.subject = subject;
  pull.is_value = wanted->mark.is_value;
  pull.after = wanted->after;
  pull.run = wanted->run;
  pull.since = turn_.now - kMemory;
  // Once we have taken an event of the sender, we want all that follow. Some can seem older,
  // because ages grow on slow ways.
  const Mark* const mark = stores_.marks.Find(subject);
  if ((mark == nullptr || mark->sent_at < begins_) && begins_ - kSlack > pull.since &&
      wanted->age_limit != Wanted::AgeLimit::kRemoved) {
    pull.since = begins_ - kSlack;
    wanted->age_limit = Wanted::AgeLimit::kUsed;
  }
  for (uint64_t i = 0; i < 32 && !pull.is_value; ++i) {
    const Sequence later = {pull.after.epoch, pull.after.number + 2 + i};
    if (stores_.history.Find(subject, later) != nullptr) pull.held |= uint32_t{1} << i;
  }
  wanted->sent = turn_.now;
  due_.Set(subject, turn_.now + std::min(mailer_.HopTimeTo(wanted->to) * wanted->waits, kPause));
  // A gap needs the word of each member.
  if (!pull.is_value && wanted->waits > 1 && turn_.now - wanted->began > kTcpAfter)
    turn_.out.Insist(to->attributes().address);
  mailer_.Send(to->attributes().address, pull);
}

void Pulls::AskNext() {
  while (asking_ < kAtOnce && !ready_.empty()) {
    const HostId subject = ready_.front();
    ready_.pop_front();
    Wanted* wanted = wanted_.Find(subject);
    // If it has a deadline, it was wanted anew, and waits.
    if (wanted == nullptr || due_.contains(subject)) continue;
    if (const TimePoint until = stores_.lanes.BusyUntil(wanted->mark); turn_.now < until) {
      due_.Set(subject, until);
    } else {
      SendPull(subject, wanted);
    }
  }
}

void Pulls::Run() {
  HostId subject;
  while (due_.PopDue(turn_.now, &subject)) {
    Wanted* wanted = wanted_.Find(subject);
    if (wanted->mark.is_value && turn_.now - wanted->began > kPatienceForValue) {
      Erase(subject);
      continue;
    }
    if (wanted->is_asking) {
      StopAsking(wanted);
      wanted->run = std::max<uint8_t>(wanted->run / 2, 1);
      wanted->waits = std::min<uint8_t>(wanted->waits * 2, 100);
    }
    ready_.push_back(subject);
  }
  AskNext();
}

void Pulls::Check() const {
  MUSTER_CHECK(asking_ <= kAtOnce && asking_ <= wanted_.size());
  MUSTER_CHECK(due_.size() <= wanted_.size());
}

Supplier::Supplier(Turn* turn, Mailer* mailer, Spreader* spreader, const Stores& stores)
    : turn_(*turn),
      mailer_(*mailer),
      spreader_(*spreader),
      stores_(stores),
      budget_(kBytesPerSecond, kBurstBytes, turn->now) {}

bool Supplier::Afford(const UserEvent& event) {
  const auto bytes = static_cast<int64_t>(event.bytes());
  const int64_t first = std::min<int64_t>(bytes, kContentBytesMax);
  if (!budget_.Take(turn_.now, first)) return false;
  budget_.Force(turn_.now, bytes - first);
  return true;
}

UserEventRef Supplier::FindNext(const Pull& pull, None* none) const {
  if (pull.is_value) {
    const UserEventRef value = stores_.retained.Find(pull.subject);
    return value != nullptr && value->rank() > pull.after ? value : nullptr;
  }
  const History& history = stores_.history;
  UserEventRef event = history.After(pull.subject, pull.after);
  for (; event != nullptr && event->sent_at < pull.since;
       event = history.After(pull.subject, event->sequence)) {
    none->lost = event->sequence;
    none->since = event->sent_at;
  }
  if (none->lost.is_set()) return nullptr;
  if (event != nullptr && event->Follows(pull.after)) return event;
  if (history.DroppedOf(pull.subject) > pull.after) {
    none->lost = history.DroppedOf(pull.subject);
    none->since = history.horizon();
  }
  // An older member takes a branch for a sender.
  const Mark* branch = ForkOf(pull.subject) ? stores_.marks.Find(pull.subject) : nullptr;
  if (branch != nullptr && branch->latest > pull.after) {
    *none = {pull.subject, branch->latest, branch->sent_at};
  }
  return nullptr;
}

void Supplier::OnPull(const Source& source, const Pull& pull) {
  None none{.subject = pull.subject};
  const UserEventRef event = FindNext(pull, &none);
  if (event == nullptr) {
    if (!pull.is_value && !none.lost.is_set()) ShowWayOn(source, pull, &none);
    return mailer_.Send(source.from, none);
  }
  if (IsHeldBack(*event)) return;  // the asker tries again
  if (!mailer_.CanRead(source.sender, *event)) {
    // When all members have said so, the asker reports a gap, and goes on with the next event.
    if (!pull.is_value) none = {pull.subject, event->sequence, event->sent_at};
    return mailer_.Send(source.from, none);
  }
  // The tree brings it over the link once, which takes a while.
  const bool is_young = turn_.now - event->sent_at < History::kYoung;
  if (event->is_large() && is_young && spreader_.GoesByZones() && mailer_.IsFar(source.sender))
    return;
  // A second flight would send the same fragments again, and delay the first one.
  if (Mailer::IsLong(*event) && spreader_.IsSending(event, source.sender)) return;
  if (!Afford(*event)) return;
  if (Mailer::IsLong(*event)) return spreader_.Give(event, source.sender);
  if (pull.is_value) return mailer_.SendEvent(source.from, event, {});
  SendRun(source, pull, event);
}

void Supplier::ShowWayOn(const Source& source, const Pull& pull, None* none) {
  UserEventRef later = stores_.history.After(pull.subject, pull.after);
  if (later == nullptr || later->sequence > stores_.marks.LatestOf(pull.subject)) return;
  if (HasWaitedBefore(*later, stores_.history, turn_.started)) {
    none->lost = later->previous;
    none->since = later->sent_at;
    return;
  }
  // We may never have wanted it. With a later event, the asker can decide by itself.
  while (later != nullptr && !mailer_.CanRead(source.sender, *later)) {
    later = stores_.history.After(pull.subject, later->sequence);
  }
  if (later == nullptr || IsHeldBack(*later) || !Afford(*later)) return;
  if (Mailer::IsLong(*later)) return spreader_.Give(later, source.sender);
  mailer_.SendEvent(source.from, later, {});
}

void Supplier::SendRun(const Source& source, const Pull& pull, UserEventRef event) {
  const auto is_held = [&pull](const Sequence& sequence) {
    const uint64_t i = sequence.number - pull.after.number - 2;
    return sequence.epoch == pull.after.epoch && i < 32 && (pull.held >> i & 1) != 0;
  };
  std::vector<UserEventRef> run;
  const size_t wanted = std::clamp<size_t>(pull.run, 1, kRunMax);
  for (; event != nullptr && run.size() < wanted && !Mailer::IsLong(*event);
       event = stores_.history.After(pull.subject, event->sequence)) {
    if (IsHeldBack(*event)) break;
    if (!is_held(event->sequence)) run.push_back(event);
  }
  for (const UserEventRef& each : run) {
    budget_.Force(turn_.now, static_cast<int64_t>(each->bytes()));
    mailer_.SendEvent(source.from, each, {.is_last = each == run.back()});
  }
}

}  // namespace muster::core::events
