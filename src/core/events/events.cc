#include "src/core/events/events.h"

#include <algorithm>

#include "src/core/events/bundles.h"
#include "src/core/events/flight.h"
#include "src/wire/message.h"

namespace muster::core::events {
namespace {

template <typename Message, typename Handler>
bool ReadMessage(TimePoint now, std::string_view body, const Handler& handle) {
  Message message;
  if (!Decode(now, body, &message)) return false;
  handle(message);
  return true;
}

// The members that a Fragment or a Have means.
Range RangeOf(const auto& message, const Roster& roster) {
  return {message.range.first, message.range.last, message.is_for_zone ? roster.own_zone() : 0};
}

// The answer of a member that has the event, and has delivered its sender's events up to `latest`.
// An event that waits for earlier ones is neither on disk nor with readers, so it gets no receipt.
// Receipts use flights for a single id, which "busy" ends without sending the event again.
Answer AnswerOfHolder(const auto& message, const UserEvent& event, const Sequence& latest) {
  const bool is_waiting = latest < event.sequence && !event.Follows(latest);
  if (is_waiting && message.range.is_direct()) {
    return {message.flight, false, {Answer::kBusy, 0}};
  }
  return {message.flight, true, {}};
}

}  // namespace

[[gnu::cold]] Events::Events(const GuestTools& tools, const Start& start)
    : turn_(tools.turn),
      only_values_(start.only_values),
      history_(start.events_max, start.bytes_max),
      mailer_(&turn_, tools.view, tools.part),
      roster_(&turn_, tools.view),
      retained_({start.keys_max, start.retained_bytes_max, start.words}),
      outgoing_(&turn_, history_),
      receipts_(tools),
      spreader_(&turn_, tools.view, &mailer_, &roster_, &receipts_, only_values_),
      supplier_(&turn_, &mailer_, &spreader_, {history_, retained_, outgoing_, marks_}),
      checks_(tools, &mailer_, &roster_, marks_, retained_, only_values_),
      confirmations_(&turn_, tools.view, &mailer_, &roster_, &history_),
      mark_keeper_(tools, start, &marks_, &history_, &retained_, &checks_),
      pulls_(&turn_, tools.view, &mailer_, &roster_, {marks_, history_, lanes_},
             mark_keeper_.begins()),
      values_(tools, start, history_, &retained_, &mark_keeper_, &pulls_),
      branches_(tools, marks_, history_, outgoing_, &mark_keeper_, &stats_),
      delivery_(tools, only_values_,
                {marks_, history_, outgoing_, pulls_, mark_keeper_, values_, branches_, stats_}),
      handoff_(&turn_, &mailer_, &roster_, marks_),
      publisher_(tools, only_values_,
                 {history_, retained_, mailer_, roster_, outgoing_, receipts_, spreader_,
                  confirmations_, values_, delivery_, handoff_, stats_}) {
  history_.Confirm(turn_.identity.id, Sequence());
  if (only_values_) history_.IgnoreDrops();
  for (const UserEventRef& event : start.history) {
    if (start.away <= kMemory && event->sent_at >= turn_.now - kMemory) history_.Add(event);
  }
  for (const SenderMark& mark : start.senders) {
    const bool is_own = mark.sender == turn_.identity.id;
    if (is_own) outgoing_.SetLast(mark.last, mark.sent_at);
    // Other events that the history lacks were sent before this member joined, and may still exist.
    if (is_own || (mark.has_gap && marks_.Find(mark.sender) != nullptr)) {
      history_.NoteDroppedBefore(mark.sender, mark.last, turn_.now);
    }
  }
  checks_.ShowDigest();
}

void Events::Written(const Sequence& last) {
  outgoing_.Written(last);
  publisher_.Pump();
}

Stats Events::stats() const {
  Stats stats = stats_;
  stats.waiting = outgoing_.size();
  stats.history_events = history_.size();
  stats.history_bytes = history_.bytes();
  retained_.AddTo(&stats);
  stats.keeps_removals = mark_keeper_.keeps_removals();
  stats.has_undelivered = handoff_.has_undelivered();
  return stats;
}

// ---- Messages ----

void Events::OnPacket(const Source& source, std::string_view body) {
  if (!Dispatch(source, body)) turn_.Reject(wire::Reject::kMalformed);
  publisher_.Pump();
}

bool Events::OnFrame(StreamId stream, std::string_view body) {
  std::vector<UserEventRef> values;
  const bool goes_on = checks_.OnFrame(stream, body, &values);
  for (const UserEventRef& value : values) {
    values_.TakeValueAlone(value);
    pulls_.OnProgress(Retained::SubjectOf(*value), value->rank());
  }
  return goes_on;
}

void Events::OnMember(const HostId& id) {
  roster_.OnMember(id);
  mark_keeper_.OnMember(id);
  checks_.OnMember(id);
}

bool Events::Dispatch(const Source& source, std::string_view body) {
  const TimePoint now = turn_.now;
  switch (body.empty() ? 0 : body[0]) {
    case Fragment::kKind:
      return ReadMessage<Fragment>(now, body, [&](const Fragment& m) { OnFragment(source, m); });
    case Have::kKind:
      return ReadMessage<Have>(now, body, [&](const Have& m) { OnHave(source, m); });
    case Answer::kKind:
      return ReadMessage<Answer>(now, body, [&](const Answer& m) {
        if (const UserEventRef event = spreader_.OnAnswer(source, m)) handoff_.OnReceived(*event);
      });
    case MarkList::kKind:
      return ReadMessage<MarkList>(now, body, [&](const MarkList& m) { OnMarks(source, m); });
    case Ask::kKind:
      return ReadMessage<Ask>(now, body, [&](const Ask& m) { checks_.OnAsk(source, m); });
    case Pull::kKind:
      return ReadMessage<Pull>(now, body, [&](const Pull& m) { OnPull(source, m); });
    case None::kKind:
      return ReadMessage<None>(now, body, [&](const None& m) { delivery_.OnNone(source, m); });
    case BundleFragment::kKind:
      return ReadMessage<BundleFragment>(now, body,
                                         [&](const Fragment& m) { OnBundle(source, m); });
    case BundleHave::kKind:
      return ReadMessage<BundleHave>(now, body, [&](const Have& m) { OnBundleHave(source, m); });
    case Position::kKind:
      return ReadMessage<Position>(now, body, [&](const Position& m) {
        confirmations_.OnPosition(source, m);
        handoff_.OnPosition(m.latest);
      });
    case TreeAsk::kKind:
      return ReadMessage<TreeAsk>(now, body,
                                  [&](const TreeAsk& m) { checks_.OnTreeAsk(source, m); });
    case TreeAnswer::kKind:
      return ReadMessage<TreeAnswer>(now, body, [&](const TreeAnswer& m) {
        if (checks_.OnTreeAnswer(source, m)) delivery_.WantLacking(source, m.marks);
      });
    default:
      return false;
  }
}

void Events::OnFragment(const Source& source, const Fragment& fragment) {
  const HostId& sender = fragment.sender;
  const UserEventRef held = history_.Find(sender, fragment.sequence);
  if (!held && !Admit(source, fragment)) return;
  const UserEventRef event = held ? held : assembler_.Add(fragment, {source.sender, turn_.now});
  if (fragment.flight != 0 && (event || fragment.is_last)) {
    Answer answer{fragment.flight, event != nullptr, {}};
    if (!event) answer.fragments = MissingAfter(source, fragment);
    if (event && !only_values_) {
      answer = AnswerOfHolder(fragment, *event, delivery_.LatestOf(sender));
    }
    mailer_.Send(source.from, answer);
  }
  if (event && !held) {
    lanes_.Free(sender, fragment.sequence);
    const uint64_t delivered = stats_.delivered;
    delivery_.Take(event, source);
    if (fragment.flight == 0) stats_.recovered += stats_.delivered - delivered;
  } else if (held && !only_values_ && held->sequence <= delivery_.LatestOf(sender)) {
    // It may have waited here until a later run passed it. Its value still counts.
    delivery_.Take(held, source);
  }
  if (fragment.flight == 0) {
    if (fragment.is_last) pulls_.OnEndOfRun(sender, source);
  } else if (event && history_.BeginRange(sender, fragment.sequence, RangeOf(fragment, roster_))) {
    spreader_.Cover(event, RangeOf(fragment, roster_), held != nullptr);
  }
}

Window Events::MissingAfter(const Source& source, const Fragment& last) const {
  // A pull that times out goes to another member, so several can be sending the same fragments.
  if (last.range.is_direct() && assembler_.IsOvertaken(last.sender, last.sequence, source.sender))
    return {Answer::kBusy, 0};
  return assembler_.Missing(last.sender, last.sequence);
}

bool Events::Admit(const Source& source, const Fragment& fragment) {
  if (!fragment.is_of_large_value()) return true;
  const Lanes::Flight flight = {source.sender, Flight::NumberOf(fragment.flight), fragment.sender,
                                fragment.sequence};
  if (lanes_.Admit(turn_.now, flight, mailer_.hop_time())) return true;
  if (fragment.is_last)
    mailer_.Send(source.from, Answer{fragment.flight, false, {Answer::kBusy, 0}});
  return false;
}

void Events::OnHave(const Source& source, const Have& have) {
  const UserEventRef event = history_.Find(have.sender, have.sequence);
  const bool is_busy = event ? spreader_.IsCrossingZones(event)
                             : assembler_.HasSupplier(have, {source.sender, turn_.now});
  if (is_busy) return mailer_.Send(source.from, Answer{have.flight, false, {Answer::kBusy, 0}});
  Answer answer{have.flight, event != nullptr, {}};
  if (!event) answer.fragments = assembler_.Missing(have.sender, have.sequence);
  if (event && !only_values_) {
    answer = AnswerOfHolder(have, *event, delivery_.LatestOf(have.sender));
  }
  mailer_.Send(source.from, answer);
  if (event && history_.BeginRange(have.sender, have.sequence, RangeOf(have, roster_))) {
    spreader_.Cover(event, RangeOf(have, roster_), true);
  }
}

// A member keeps no bundle. So it "has" one only if it has passed it on in this range.
void Events::OnBundle(const Source& source, const Fragment& fragment) {
  const Range range = RangeOf(fragment, roster_);
  const bool is_done = history_.HasPassedOn(fragment.sender, fragment.sequence, range);
  const UserEventRef bundle = is_done ? nullptr : bundles_.Add(fragment);
  if (bundle == nullptr) {
    if (!fragment.is_last) return;
    return mailer_.Send(source.from, Answer{fragment.flight, is_done,
                                            bundles_.Missing(fragment.sender, fragment.sequence)});
  }
  const std::vector<UserEventRef> events = Unbundle(*bundle);
  if (events.empty()) return turn_.Reject(wire::Reject::kMalformed);
  mailer_.Send(source.from, Answer{fragment.flight, true, {}});
  for (const UserEventRef& event : events) {
    if (history_.Find(event->sender, event->sequence) == nullptr)
      delivery_.Take(event, source, true);
  }
  if (history_.BeginRange(bundle->sender, bundle->sequence, range))
    spreader_.Cover(bundle, range, false);
}

void Events::OnBundleHave(const Source& source, const Have& have) {
  mailer_.Send(
      source.from,
      Answer{have.flight, history_.HasPassedOn(have.sender, have.sequence, RangeOf(have, roster_)),
             bundles_.Missing(have.sender, have.sequence)});
}

void Events::OnPull(const Source& source, const Pull& pull) {
  if (!only_values_) branches_.OnPull(pull);
  if (pull.subject == turn_.identity.id) handoff_.OnPull(source.from);
  supplier_.OnPull(source, pull);
}

void Events::OnPoll(const Source& source, const Mark& sent) {
  if (only_values_ || sent.is_value || sent.subject != source.sender) return;
  if (delivery_.LatestOf(sent.subject) < sent.latest) pulls_.Want(sent, source.sender, true);
  mailer_.Send(
      source.from,
      Position{confirmations_.is_behind() ? Sequence() : delivery_.LatestOf(sent.subject)});
}

void Events::OnMarks(const Source& source, const MarkList& list) {
  if (list.digest == MarkList::kPoll && list.marks.size() == 1)
    return OnPoll(source, list.marks[0]);
  handoff_.OnMarks(list.marks);
  checks_.OnMarks(source, list, delivery_.WantLacking(source, list.marks));
}

// ---- Time ----

TimePoint Events::next() const {
  if (publisher_.MustTell()) return turn_.now;
  return std::min({publisher_.next(), spreader_.next(), pulls_.next(), checks_.next(),
                   mark_keeper_.next(), handoff_.next()});
}

void Events::Run() {
  if (turn_.now < next()) return;
  publisher_.Run();
  spreader_.Run();
  pulls_.Run();
  checks_.Run();
  mark_keeper_.Run();
  handoff_.Run();
  publisher_.Pump();
}

void Events::Check() const {
  marks_.Check();
  history_.Check();
  retained_.Check();
  spreader_.Check();
  pulls_.Check();
}

}  // namespace muster::core::events
