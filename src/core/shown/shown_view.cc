#include "src/core/shown/shown_view.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"

namespace muster::core {
namespace {

constexpr wire::Reason kCutOffReason = wire::Unconfirmed(wire::Reason::kHostUnreachable);
// A member of the last run that is stated as failed is news for this long.
constexpr uint32_t kRecalledNewsSeconds = 5;

EventType TypeOf(bool is_new, bool is_new_run, wire::State from, wire::State to) {
  using wire::State;
  if (is_new) return EventType::kMemberJoined;
  if (is_new_run && wire::IsUp(from) && to == State::kAlive) {
    return EventType::kMemberRestarted;
  }
  if (from == to) return EventType::kMemberUpdated;
  switch (to) {
    case State::kSuspect:
      return MemberView::IsTombstone(from) ? EventType::kMemberReturned
                                           : EventType::kMemberSuspected;
    case State::kAlive:
      return from == State::kSuspect ? EventType::kMemberRefuted : EventType::kMemberReturned;
    case State::kAway:
      return EventType::kMemberAway;
    case State::kFailed:
      return EventType::kMemberFailed;
    case State::kLeaving:
      return EventType::kMemberLeaving;
    case State::kLeft:
      return EventType::kMemberLeft;
    default:
      return EventType::kMemberReaped;
  }
}

}  // namespace

void ShownView::Begin(TimePoint now, Effects* effects) {
  now_ = now;
  effects_ = effects;
  is_showing_ = false;
}

void ShownView::Changed(const Change& change, const wire::Update& claim) {
  has_news_ = true;
  const MemberView& member = table_[change.index];
  if (member.is_nameless()) return;
  const bool is_new =
      change.kind == Change::Kind::kAdded || (change.before.record && change.before.is_nameless());
  const bool has_moved = is_new || change.from != change.to;
  if (!has_moved && !change.attributes_changed) return;
  const bool was_up = !is_new && wire::IsUp(change.from);
  if (member.is_up() && (!was_up || change.attributes_changed)) names_.Arrived(now_, member.id());
  if (member.is_up() && !was_up && cut_off_.is_ending()) cut_off_.NoteHeard(member.id());
  const bool is_pruned = change.from == wire::State::kPruned && change.to == wire::State::kPruned;
  Batcher::Held news;
  news.id = member.id();
  news.state = member.state;
  news.by = claim.by;
  news.reason = claim.reason;
  news.attributes_changed = change.attributes_changed;
  news.is_new_run = change.is_new_run;
  news.versions = is_pruned ? 0 : 1;
  if (!is_new) news.shown = std::make_unique<MemberView>(has_moved ? change.before : member);
  if (member.is_unlisted_arrival) {
    member.is_unlisted_arrival = 0;
    batcher_.List(news.id);
  }
  if (Batcher::Held* held = batcher_.Find(news.id)) return ChangedFurther(held, news, has_moved);
  if (is_new && member.is_tombstone()) {
    // Users never saw this member alive, except before a restart.
    const bool is_news = wire::IsUnconfirmed(claim.reason) && claim.age_s < kRecalledNewsSeconds;
    if (!member.is_recalled() || !is_news) return;
    news.shown = std::make_unique<MemberView>();
    return Show(news);
  }
  const bool may_hold = may_hold_ && change.index != 0;
  if (may_hold && has_moved && Batcher::KindOf(news.shown.get(), news.state, &news.kind)) {
    if (!batcher_.HoldUnlisted(now_, news)) return batcher_.Hold(now_, std::move(news));
    member.is_unlisted_arrival = 1;
    return;
  }
  Show(news);
}

// Another change of a member that already has a held change.
void ShownView::ChangedFurther(Batcher::Held* held, const Batcher::Held& now, bool has_moved) {
  held->attributes_changed |= now.attributes_changed;
  held->is_new_run |= now.is_new_run;
  batcher_.AddVersions(held, now.versions);
  if (!has_moved) return;
  held->state = now.state;
  held->by = now.by;
  held->reason = now.reason;
  if (Batcher::IsStillHeld(*held)) return;
  // The change was undone, or is no longer one that is held. Show what is left of it.
  const bool was_undone =
      !held->is_hidden() && held->shown->state == held->state && !held->attributes_changed;
  const Batcher::Held taken = batcher_.Take(now.id, was_undone);
  const bool is_shown = !taken.is_hidden() && !was_undone;
  // Users already see the member as failed. Do not show a second failure.
  const bool is_failure_shown = is_shown && taken.from() != wire::State::kFailed;
  if (taken.state == wire::State::kFailed && !is_failure_shown) TellOfVerdict(taken);
  if (is_shown) Show(taken);
}

Event& ShownView::Tell(EventType type, const MemberView& member, wire::State from, wire::State to) {
  Event& event = effects_->AddEvent(type);
  event.member = member.id();
  event.record = member.record;
  event.from = from;
  event.to = to;
  event.incarnation = member.incarnation;
  return event;
}

// Gives an event the version and batch that users see.
void ShownView::Stamp(Event* event) {
  if (!std::exchange(is_showing_, true)) ++batch_;
  event->version = version();
  event->batch = batch_;
}

// Shows a change: from what users saw to what the table has now.
void ShownView::Show(const Batcher::Held& change) {
  if (const MemberView* member = table_.Find(change.id)) Show(change, *member);
}

void ShownView::Show(const Batcher::Held& change, const MemberView& member) {
  const bool is_new = (member.is_up() && relisted_.erase(change.id) > 0) || change.is_hidden();
  const bool is_self = change.id == table_.self().id();
  const wire::State from = is_self ? change.from() : cut_off_.Shown(change.id, change.from());
  const wire::State to = is_self ? member.state : cut_off_.Shown(change.id, member.state);
  if (cut_off_.is_on() && !is_new && from == to && !change.attributes_changed) {
    // Users see that state already, because this node is cut off.
    if (member.state == wire::State::kFailed) TellOfVerdict(change);
    return;
  }
  Event& event = Tell(TypeOf(is_new, change.is_new_run, from, to), member, is_new ? to : from, to);
  const bool is_veiled = to != member.state;
  event.by = is_veiled ? 0 : change.by;
  event.reason = is_veiled ? kCutOffReason : change.reason;
  event.has_foreign_listener = !is_veiled && member.has_foreign_listener;
  losses_.Note(now_, event.from, event.to);
  Stamp(&event);
}

// Tells the host of a verdict that users do not see yet, or never.
void ShownView::TellOfVerdict(const Batcher::Held& change) {
  const MemberView* member = table_.Find(change.id);
  Event& event = Tell(EventType::kVerdictHeld, *member, change.from(), member->state);
  event.by = change.by;
  event.reason = change.reason;
}

// ---- Cut off ----

LookupSet<HostId> ShownView::MissedBefore(TimePoint time) const {
  LookupSet<HostId> missed;
  for (size_t i = 1; i < table_.size(); ++i) {
    const MemberView* const member = table_[i].is_up() ? at(i) : nullptr;
    if (member != nullptr && member->state >= wire::State::kSuspect && member->since() < time)
      missed.Insert(member->id());
  }
  return missed;
}

void ShownView::SetCutOff(bool is_cut_off, TimePoint silent_since) {
  const bool is_known = cut_off_.is_on() && !cut_off_.is_ending();
  if (is_cut_off == is_known) return;
  const CutOff before = cut_off_;
  if (is_cut_off) {
    cut_off_.Begin(now_, silent_since, MissedBefore(silent_since));
  } else {
    cut_off_.End(now_);
  }
  TellOfCutOff(before);
}

void ShownView::NoteHeard(const HostId& id) {
  if (!cut_off_.is_ending()) return;
  const int64_t index = table_.IndexOf(id);
  const MemberView* member = index <= 0 ? nullptr : Unveiled(static_cast<size_t>(index));
  if (member == nullptr) return;
  const wire::State before = cut_off_.Shown(id, member->state);
  cut_off_.NoteHeard(id);
  TellOfCutOff(*member, before);
}

void ShownView::TellOfCutOff(const CutOff& before) {
  for (size_t i = 1; i < table_.size(); ++i) {
    const MemberView* member = Unveiled(i);
    if (member != nullptr) TellOfCutOff(*member, before.Shown(member->id(), member->state));
  }
}

void ShownView::TellOfCutOff(const MemberView& member, wire::State before) {
  const wire::State now = cut_off_.Shown(member.id(), member.state);
  if (now == before) return;
  ++cut_off_versions_;
  Event& event = Tell(TypeOf(false, false, before, now), member, before, now);
  event.reason = now > before ? kCutOffReason : wire::Reason::kNone;
  losses_.Note(now_, before, now);
  Stamp(&event);
}

void ShownView::Run() {
  if (now_ >= cut_off_.next()) {
    const CutOff before = cut_off_;
    cut_off_.Run(now_);
    TellOfCutOff(before);
  }
  for (const uint32_t index : names_.TakeShared(now_, table_)) {
    const MemberView& member = table_[index];
    Event& event = Tell(EventType::kConflict, member, member.state, member.state);
    event.address = member.attributes().address;
    event.version = version();
    event.detail = "several live members are called '" + member.attributes().name +
                   "'; this one is shown as '" + table_.DisplayName(index) + "'";
  }
}

void ShownView::Reaped(const MemberView& tombstone) {
  if (tombstone.is_nameless()) return;
  losses_.Note(now_, tombstone.state, wire::State::kPruned);
  Event& event = Tell(EventType::kMemberReaped, tombstone, tombstone.state, tombstone.state);
  Stamp(&event);
}

void ShownView::Forget(const HostId& id) {
  relisted_.erase(id);
  if (batcher_.Find(id) != nullptr) batcher_.Take(id, false);
}

bool ShownView::IsLookDue() {
  if (batcher_.empty()) {
    is_arriving_ = false;
    return false;
  }
  return has_news_ || now_ >= batcher_.next();
}

void ShownView::ShowDue(const Outlook& outlook) {
  has_news_ = false;
  std::vector<Batcher::Held> due;
  const size_t unlisted = batcher_.unlisted();
  for (const Batcher::Kind kind : {Batcher::Kind::kFailure, Batcher::Kind::kArrival}) {
    if (batcher_.IsDue(now_, kind, table_.up_count(), outlook)) batcher_.TakeAll(kind, &due);
  }
  effects_->ExpectEvents(due.size() + unlisted - batcher_.unlisted());
  for (const Batcher::Held& change : due) Show(change);
  if (batcher_.unlisted() != unlisted) ShowUnlisted();
  for (const Batcher::Held* held : batcher_.Announce()) TellOfVerdict(*held);
  is_arriving_ = is_arriving_ && holds_arrivals();
}

void ShownView::ShowUnlisted() {
  for (const MemberView& member : table_.all()) {
    if (!member.is_unlisted_arrival) continue;
    member.is_unlisted_arrival = 0;
    Show(Batcher::PlainArrival(member.id()), member);
  }
}

const MemberView* ShownView::at(size_t index) const {
  const MemberView* member = Unveiled(index);
  if (member == nullptr || index == 0 || !cut_off_.is_on()) return member;
  const wire::State state = cut_off_.Shown(member->id(), member->state);
  if (state == member->state) return member;
  veiled_ = *member;
  veiled_.state = state;
  veiled_.since_us = cut_off_.since().micros();
  veiled_.reason = kCutOffReason;
  return &veiled_;
}

const MemberView* ShownView::Unveiled(size_t index) const {
  const MemberView& member = table_[index];
  if (member.is_nameless() || member.is_unlisted_arrival) return nullptr;
  if (batcher_.empty()) return &member;
  const Batcher::Held* held = batcher_.Find(member.id());
  if (held == nullptr) return &member;
  return held->shown.get();
}

size_t ShownView::count(wire::State state) const {
  if (cut_off_.is_on()) {
    size_t count = 0;
    for (size_t i = 0; i < table_.size(); ++i) {
      const MemberView* member = at(i);
      count += member != nullptr && member->state == state ? 1 : 0;
    }
    return count;
  }
  const size_t named = table_.count(state) - table_.nameless(state);
  return static_cast<size_t>(static_cast<int64_t>(named) + batcher_.Surplus(state));
}

// ---- Doubts ----

Doubt ShownView::DescribeLoss() const {
  const size_t lost = losses_.lost();
  size_t refusing = 0;
  for (const MemberView& member : table_.all()) {
    const bool is_lost = member.state == wire::State::kFailed && losses_.Includes(member.since());
    if (is_lost && wire::CauseOf(member.reason) == wire::Reason::kProcessGone) ++refusing;
  }
  refusing = std::min(refusing, lost);
  const size_t silent = lost - refusing;
  Doubt doubt;
  doubt.finding = absl::StrCat(lost, " of ", lost + up_count(), " members failed at once (");
  if (refusing > 0) {
    absl::StrAppend(&doubt.finding, refusing, refusing == 1 ? " refuses" : " refuse",
                    " connections", silent > 0 ? ", " : ")");
  }
  if (silent > 0)
    absl::StrAppend(&doubt.finding, silent, silent == 1 ? " is" : " are", " unresponsive)");
  doubt.remedy = absl::StrCat(
      silent > 0 ? "this may be the smaller side of a network partition" : "start their agents",
      ". If they are permanently gone, run: muster force-leave '*'");
  return doubt;
}

Doubt DescribeIsolation(const std::vector<std::string_view>& missed, uint16_t port) {
  Doubt doubt;
  if (missed.size() == 1) {
    const std::string name(missed[0]);
    doubt.finding = name +
                    " does not respond, and there is no third member to determine which of the two "
                    "hosts is isolated";
    doubt.remedy = "check both hosts. If it is permanently gone, run: muster force-leave " + name;
  } else {
    doubt.finding =
        absl::StrCat("isolated: none of the ", missed.size(), " other members responds");
    doubt.remedy =
        absl::StrCat("check this host's network and port ", port,
                     " (UDP and TCP). If they are permanently gone, run: muster force-leave '*'");
  }
  return doubt;
}

void ShownView::Check() const {
  MUSTER_CHECK(batcher_.versions_behind() <= table_.version());
  size_t held = 0;
  size_t unlisted = 0;
  for (const MemberView& member : table_.all()) {
    const Batcher::Held* change = batcher_.Find(member.id());
    if (member.is_unlisted_arrival) {
      MUSTER_CHECK(change == nullptr && member.state == wire::State::kAlive);
      ++unlisted;
    }
    if (change == nullptr) continue;
    ++held;
    MUSTER_CHECK(change->state == member.state);
  }
  // Every held change belongs to a member in the table.
  MUSTER_CHECK(unlisted == batcher_.unlisted() && held + unlisted == batcher_.size());
}

}  // namespace muster::core
