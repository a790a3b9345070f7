#include "src/core/events/delivery.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace muster::core::events {

// ---- Branches ----

void Branches::KeepBranch(const HostId& sender, uint64_t epoch) {
  const Mark* end = marks_.Find(sender);
  if (end == nullptr) return;
  MarkBranch({SubjectOf({sender.hi, epoch}), false, end->latest, end->sent_at});
}

void Branches::MarkBranch(const Mark& branch) {
  if (branch.latest <= marks_.LatestOf(branch.subject)) return;
  tools_.Report({.kind = EventReport::Kind::kBegin,
                 .sender = branch.subject,
                 .last = branch.latest,
                 .sent_at = branch.sent_at});
  mark_keeper_.SetMark(branch);
}

bool Branches::TakeBranch(const Fork& fork, const Mark& branch) {
  const Mark* sender = marks_.FindSender(fork.sender_half);
  if (sender == nullptr || sender->latest.epoch < fork.epoch) return false;
  if (!mark_keeper_.PredatesThisMember(branch.subject, branch.sent_at)) {
    // The last event that we have: on the abandoned branch, or else before the fork.
    Sequence had = marks_.LatestOf(branch.subject);
    const UserEventRef bypass = history_.After(sender->subject, {fork.epoch, 0});
    if (bypass != nullptr && bypass->previous < branch.latest)
      had = std::max(had, bypass->previous);
    ++stats_.lost;
    tools_.Report({.kind = EventReport::Kind::kGap,
                   .is_bypassed = true,
                   .sender = sender->subject,
                   .first = had.is_set() ? had.Next() : Sequence{1, 1},
                   .last = branch.latest,
                   .sent_at = branch.sent_at});
  }
  MarkBranch(branch);
  return true;
}

void Branches::OnPull(const Pull& pull) {
  if (pull.is_value || pull.subject != tools_.turn.identity.id) return;
  const Fork fork = {pull.subject.hi, outgoing_.EpochThatBypasses(pull.after)};
  if (fork.epoch != 0 && marks_.LatestOf(SubjectOf(fork)) < pull.after &&
      history_.Find(pull.subject, {fork.epoch, 1}) == nullptr) {
    TakeBranch(fork, {SubjectOf(fork), false, pull.after, tools_.turn.now});
  }
}

// ---- Delivery ----

Sequence Delivery::LatestOf(const HostId& subject) const {
  const Sequence latest = parts_.marks.LatestOf(subject);
  return subject == tools_.turn.identity.id ? std::max(latest, parts_.outgoing.last()) : latest;
}

void Delivery::Take(const UserEventRef& event, const Source& source, bool is_of_burst) {
  const HostId& sender = event->sender;
  if (event->is_retained()) {
    parts_.pulls.OnProgress(Retained::SubjectOf(*event), event->rank());
  }
  const bool is_old = event->sent_at < tools_.turn.now - kMemory;
  if (!is_old) parts_.history.Add(event);
  const Sequence latest = LatestOf(sender);
  if (only_values_ || event->sequence <= latest || is_old ||
      parts_.mark_keeper.PredatesThisMember(sender, event->sent_at)) {
    // The event is not delivered, but any retained value or patch in it is applied.
    parts_.values.TakeValueAlone(event);
    parts_.values.TakePatches(*event);
    if (event->sequence > latest && !is_old) {
      PassOver(EventReport::Kind::kBegin, sender, event->sequence, event->sent_at);
    }
  } else if (event->Follows(latest)) {
    Deliver(event);
    DeliverHeld(sender);
  } else {
    parts_.pulls.Want({sender, false, event->sequence, event->sent_at}, source.sender, is_of_burst);
  }
}

bool Delivery::WantLacking(const Source& source, const std::vector<Mark>& marks) {
  bool is_news = false;
  for (const Mark& mark : marks) {
    if (LatestOf(mark.subject) >= mark.latest) continue;
    // Do not fetch events of a sender that has been inactive for longer than kMemory, because other
    // members will soon forget it.
    const bool is_old = mark.sent_at < tools_.turn.now - kMemory;
    if (!mark.is_value && (only_values_ || is_old)) continue;
    const std::optional<Fork> fork = ForkOf(mark.subject);
    if (fork && !mark.is_value && tools_.view.Find(mark.subject) == nullptr) {
      is_news |= parts_.branches.TakeBranch(*fork, mark);
      continue;
    }
    is_news = true;
    if (!mark.is_value && parts_.mark_keeper.PredatesThisMember(mark.subject, mark.sent_at)) {
      PassOver(EventReport::Kind::kBegin, mark.subject, mark.latest, mark.sent_at);
    } else {
      parts_.pulls.Want(mark, source.sender);
    }
  }
  return is_news;
}

void Delivery::OnNone(const Source& source, const None& none) {
  const Sequence latest = LatestOf(none.subject);
  if (none.lost > latest && parts_.mark_keeper.PredatesThisMember(none.subject, none.since)) {
    return PassOver(EventReport::Kind::kBegin, none.subject, none.lost, none.since);
  }
  const std::optional<Sequence> lost = parts_.pulls.OnNone(source, none);
  if (!lost.has_value()) return;
  if (lost->is_set()) {
    // Use the current time unless the last None reply covers all lost events. If our mark had too
    // early a time, other members would assume that the events predate their first start, and skip
    // them without reporting a gap.
    const TimePoint sent_by = none.lost >= *lost ? none.since : tools_.turn.now;
    PassOver(EventReport::Kind::kGap, none.subject, *lost, sent_by);
  } else if (const UserEventRef later = parts_.history.After(none.subject, latest)) {
    PassOver(EventReport::Kind::kGap, none.subject, later->previous, later->sent_at);
  }
}

void Delivery::Deliver(const UserEventRef& event) {
  if (event->previous.epoch != event->sequence.epoch) {
    // If the sender was restored from a backup, this can skip buffered events. Keep their values.
    parts_.values.TakeHeldValues(event->sender, LatestOf(event->sender),
                                 {event->sequence.epoch, 0});
  }
  if (!event->is_readable()) {
    // We cannot decode this event from a newer version. Report a gap, but still relay it to peers.
    ++parts_.stats.lost;
    tools_.Report({.kind = EventReport::Kind::kGap,
                   .sender = event->sender,
                   .first = event->sequence,
                   .last = event->sequence,
                   .sent_at = event->sent_at});
    return Move(*event);
  }
  const bool is_shown = !event->is_retained() || parts_.values.TakeValue(event);
  ++parts_.stats.delivered;
  tools_.Report({.event = event, .is_shown = is_shown});
  Move(*event);
}

void Delivery::DeliverHeld(const HostId& sender) {
  while (true) {
    const Sequence latest = LatestOf(sender);
    const UserEventRef next = parts_.history.After(sender, latest);
    if (next == nullptr || !next->Follows(latest)) return;
    Deliver(next);
  }
}

void Delivery::PassOver(EventReport::Kind kind, const HostId& sender, const Sequence& last,
                        TimePoint sent_at) {
  if (only_values_) return;
  const Sequence latest = LatestOf(sender);
  EventReport report{.kind = kind, .sender = sender, .last = last, .sent_at = sent_at};
  if (kind == EventReport::Kind::kGap) {
    // If we have no event from this sender, start the gap at 1-1, because the events of its earlier
    // processes may be lost too.
    report.first = latest.is_set() ? latest.Next() : Sequence{1, 1};
    ++parts_.stats.lost;
  }
  tools_.Report(std::move(report));
  // Skipping our own events means that we were restored from a backup. Peers have higher sequence
  // numbers from before the restore and reject the events that we have sent since, so record those
  // as an abandoned branch.
  if (sender == tools_.turn.identity.id && parts_.outgoing.has_sent())
    parts_.branches.KeepBranch(sender, last.epoch);
  parts_.values.TakeHeldValues(sender, latest, last);
  Move(sender, last, sent_at);
  DeliverHeld(sender);
}

void Delivery::Move(const UserEvent& event) {
  const Sequence latest = parts_.marks.LatestOf(event.sender);
  if (event.previous < latest && latest < event.sequence) {
    parts_.branches.KeepBranch(event.sender, event.sequence.epoch);
  }
  Move(event.sender, event.sequence, event.sent_at);
}

void Delivery::Move(const HostId& sender, const Sequence& latest, TimePoint sent_at) {
  const Mark* old = parts_.marks.Find(sender);
  if (only_values_ || (old != nullptr && latest < old->latest)) return;
  parts_.mark_keeper.SetMark(
      {sender, false, latest, old == nullptr ? sent_at : std::max(old->sent_at, sent_at)});
  if (sender == tools_.turn.identity.id) parts_.outgoing.SetLast(latest, sent_at);
  parts_.pulls.OnProgress(sender, latest);
}

}  // namespace muster::core::events
