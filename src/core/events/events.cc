#include "src/core/events/events.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/core/events/bundles.h"
#include "src/core/events/forks.h"
#include "src/core/events/patches.h"
#include "src/wire/level.h"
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

absl::Status CheckLimits(const Draft& draft) {
  if (!IsEventName(draft.name)) {
    return Error(errors::kBadEvent,
                 absl::StrCat("a name has 1 to ", UserEvent::kNameBytesMax,
                              " letters, digits and -._:/; this one does not: '", draft.name, "'"));
  }
  if (draft.key.size() > UserEvent::kKeyBytesMax) {
    return Error(errors::kBadEvent,
                 absl::StrCat("the key has ", draft.key.size(), " bytes, and the limit is ",
                              UserEvent::kKeyBytesMax),
                 "use a shorter key");
  }
  if (const size_t max = UserEvent::PayloadBytesMax(draft.is_retained);
      draft.payload.size() > max) {
    return Error(errors::kBadEvent, absl::StrCat("the payload has ", draft.payload.size(),
                                                 " bytes, and the limit is ", max));
  }
  if (draft.is_retained && draft.key.empty()) {
    return Error(errors::kBadEvent, "a retained event needs a key",
                 "add a key, such as --key default");
  }
  return absl::OkStatus();
}

absl::Status CheckReaders(const Draft& draft, const MemberTable& table) {
  if (draft.payload.size() <= UserEvent::kPayloadBytesMax) return absl::OkStatus();
  const int64_t older = table.IndexBelow(wire::Level::kThird);
  if (older < 0) return absl::OkStatus();
  const std::string name = table.DisplayName(static_cast<size_t>(older));
  return Error(
      errors::kMemberTooOld,
      absl::StrCat("the value has ", draft.payload.size(), " bytes, but the member ", name,
                   " reads at most ", UserEvent::kPayloadBytesMax),
      absl::StrCat("upgrade it to 0.8.0 or later; if it is gone for good, run 'muster force-leave ",
                   name, "'"));
}

// The members that a Fragment or a Have means.
Range RangeOf(const auto& message, const Roster& roster) {
  return {message.range.first, message.range.last, message.is_for_zone ? roster.own_zone() : 0};
}

// The patch that may travel in place of our next value. Null: the value itself travels.
std::shared_ptr<UserEvent> PatchFor(const GuestTools& tools, const Retained& retained,
                                    const ApplyChange& apply, const UserEvent& value,
                                    std::string_view change) {
  if (apply == nullptr || change.empty() || !value.is_retained()) return nullptr;
  // An older member would get the value late. And the last event of a member that is alone goes to
  // the first members that it meets, who have no value to patch.
  if (tools.view.table().level() < wire::Level::kThird || tools.view.others_up() == 0)
    return nullptr;
  const UserEventRef old = retained.Find(Retained::SubjectOf(value));
  if (old == nullptr || old->sender != tools.turn.identity.id) return nullptr;
  return MakePatch(apply, *old, value, change);
}

}  // namespace

Events::Events(const GuestTools& tools, const Start& start)
    : tools_(tools),
      turn_(tools.turn),
      only_values_(start.only_values),
      apply_change_(only_values_ ? start.apply_change : nullptr),
      begins_(start.away > kMemory ? turn_.now
                                   : TimePoint::FromMicros(std::numeric_limits<int64_t>::min())),
      history_(start.events_max, start.bytes_max),
      mailer_(&turn_, tools.view, tools.part),
      roster_(&turn_, tools.view),
      retained_({start.keys_max, start.retained_bytes_max, start.words}),
      outgoing_(&turn_, history_),
      receipts_(tools),
      spreader_(&turn_, tools.view, &mailer_, &roster_, &receipts_),
      supplier_(&turn_, &mailer_, &spreader_, {history_, retained_, outgoing_, marks_}),
      pulls_(&turn_, tools.view, &mailer_, &roster_, {marks_, history_, lanes_}, begins_),
      checks_(tools, &mailer_, &roster_, marks_, retained_, only_values_),
      confirmations_(&turn_, tools.view, &mailer_, &roster_, &history_),
      reaper_(tools, start.member_values, {marks_, retained_}) {
  history_.Confirm(turn_.identity.id, Sequence());
  if (only_values_) history_.IgnoreDrops();
  const TimePoint oldest = turn_.now - kMemory;
  for (const SenderMark& mark : start.senders) {
    if (mark.sent_at < oldest || start.away > kMemory) continue;
    marks_.Set({mark.sender, false, mark.last, mark.sent_at});
  }
  if (start.away > kMemory) {
    old_set_.Hold(turn_.now, start.retained);
  } else {
    for (const UserEventRef& event : start.history) {
      if (event->sent_at >= oldest) history_.Add(event);
    }
    for (const UserEventRef& event : start.retained) (void)TakeValue(event);
  }
  for (const SenderMark& mark : start.senders) {
    if (mark.sender != turn_.identity.id) continue;
    outgoing_.SetLast(mark.last, mark.sent_at);
    // Nobody else can be sure that these events are lost.
    history_.NoteDroppedBefore(mark.sender, mark.last, turn_.now);
  }
  if (!marks_.empty()) forget_at_ = turn_.now + kForgetEvery;
  checks_.ShowDigest();
}

// ---- Messages ----

void Events::OnPacket(const Source& source, std::string_view body) {
  if (!Dispatch(source, body)) turn_.Reject(wire::Reject::kMalformed);
  Pump();
}

bool Events::OnFrame(StreamId stream, std::string_view body) {
  std::vector<UserEventRef> values;
  const bool goes_on = checks_.OnFrame(stream, body, &values);
  for (const UserEventRef& value : values) {
    TakeValueAlone(value);
    pulls_.OnProgress(Retained::SubjectOf(*value), value->rank());
  }
  return goes_on;
}

void Events::OnMember(const HostId& id) {
  roster_.OnMember(id);
  reaper_.OnMember(id);
}

bool Events::Dispatch(const Source& source, std::string_view body) {
  const TimePoint now = turn_.now;
  switch (body.empty() ? 0 : body[0]) {
    case Fragment::kKind:
      return ReadMessage<Fragment>(now, body, [&](const Fragment& m) { OnFragment(source, m); });
    case Have::kKind:
      return ReadMessage<Have>(now, body, [&](const Have& m) { OnHave(source, m); });
    case Answer::kKind:
      return ReadMessage<Answer>(now, body,
                                 [&](const Answer& m) { spreader_.OnAnswer(source, m); });
    case MarkList::kKind:
      return ReadMessage<MarkList>(now, body, [&](const MarkList& m) { OnMarks(source, m); });
    case Ask::kKind:
      return ReadMessage<Ask>(now, body, [&](const Ask& m) { checks_.OnAsk(source, m); });
    case Pull::kKind:
      return ReadMessage<Pull>(now, body, [&](const Pull& m) { OnPull(source, m); });
    case None::kKind:
      return ReadMessage<None>(now, body, [&](const None& m) { OnNone(source, m); });
    case BundleFragment::kKind:
      return ReadMessage<BundleFragment>(now, body,
                                         [&](const Fragment& m) { OnBundle(source, m); });
    case BundleHave::kKind:
      return ReadMessage<BundleHave>(now, body, [&](const Have& m) { OnBundleHave(source, m); });
    case Position::kKind:
      return ReadMessage<Position>(
          now, body, [&](const Position& m) { confirmations_.OnPosition(source, m); });
    case TreeAsk::kKind:
      return ReadMessage<TreeAsk>(
          now, body, [&](const TreeAsk& m) { mailer_.Send(source.from, marks_.Compare(m)); });
    case TreeAnswer::kKind:
      return ReadMessage<TreeAnswer>(now, body, [&](const TreeAnswer& m) {
        if (checks_.OnTreeAnswer(source, m)) WantLacking(source, m.marks);
      });
    default:
      return false;
  }
}

void Events::OnFragment(const Source& source, const Fragment& fragment) {
  const HostId& sender = fragment.sender;
  const UserEventRef held = history_.Find(sender, fragment.sequence);
  if (!held && !Admit(source, fragment)) return;
  const UserEventRef event = held ? held : assembler_.Add(fragment);
  if (fragment.flight != 0 && (event || fragment.is_last)) {
    Answer answer{fragment.flight, event != nullptr, {}};
    if (!event) answer.fragments = assembler_.Missing(sender, fragment.sequence);
    mailer_.Send(source.from, answer);
  }
  if (event && !held) {
    lanes_.Free(sender, fragment.sequence);
    const uint64_t delivered = stats_.delivered;
    Take(event, source);
    if (fragment.flight == 0) stats_.recovered += stats_.delivered - delivered;
  } else if (held && !only_values_ && held->sequence <= LatestOf(sender)) {
    // It may have waited here until a later run passed it. Its value still counts.
    Take(held, source);
  }
  if (fragment.flight == 0) {
    if (fragment.is_last) pulls_.OnEndOfRun(sender, source);
  } else if (event && history_.BeginRange(sender, fragment.sequence, RangeOf(fragment, roster_))) {
    spreader_.Cover(event, RangeOf(fragment, roster_), held != nullptr);
  }
}

bool Events::Admit(const Source& source, const Fragment& fragment) {
  if (!fragment.is_of_large_value()) return true;
  const Lanes::Flight flight = {source.sender, fragment.flight / Spreader::kTriesMax,
                                fragment.sender, fragment.sequence};
  if (lanes_.Admit(turn_.now, flight, mailer_.hop_time())) return true;
  if (fragment.is_last)
    mailer_.Send(source.from, Answer{fragment.flight, false, {Answer::kBusy, 0}});
  return false;
}

void Events::OnHave(const Source& source, const Have& have) {
  const UserEventRef event = history_.Find(have.sender, have.sequence);
  Answer answer{have.flight, event != nullptr, {}};
  if (!event) answer.fragments = assembler_.Missing(have.sender, have.sequence);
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
    if (history_.Find(event->sender, event->sequence) == nullptr) Take(event, source, true);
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

// If the history has dropped the first event of this run, the asker will never see the fork.
void Events::OnPull(const Source& source, const Pull& pull) {
  const bool is_ours = !only_values_ && !pull.is_value && pull.subject == turn_.identity.id;
  const Fork fork = {pull.subject.hi, is_ours ? outgoing_.EpochThatBypasses(pull.after) : 0};
  if (fork.epoch != 0 && marks_.LatestOf(SubjectOf(fork)) < pull.after &&
      history_.Find(pull.subject, {fork.epoch, 1}) == nullptr) {
    TakeBranch(fork, {SubjectOf(fork), false, pull.after, turn_.now});
  }
  supplier_.OnPull(source, pull);
}

void Events::OnPoll(const Source& source, const Mark& sent) {
  if (only_values_ || sent.is_value || sent.subject != source.sender) return;
  if (LatestOf(sent.subject) < sent.latest) pulls_.Want(sent, source.sender, true);
  mailer_.Send(source.from,
               Position{confirmations_.is_behind() ? Sequence() : LatestOf(sent.subject)});
}

void Events::OnMarks(const Source& source, const MarkList& list) {
  if (list.digest == MarkList::kPoll && list.marks.size() == 1)
    return OnPoll(source, list.marks[0]);
  checks_.OnMarks(source, list, WantLacking(source, list.marks));
}

bool Events::WantLacking(const Source& source, const std::vector<Mark>& marks) {
  bool is_news = false;
  for (const Mark& mark : marks) {
    if (LatestOf(mark.subject) >= mark.latest) continue;
    // Others will forget this sender soon.
    const bool is_old = mark.sent_at < turn_.now - kMemory;
    if (!mark.is_value && (only_values_ || is_old)) continue;
    const std::optional<Fork> fork = ForkOf(mark.subject);
    if (fork && !mark.is_value && tools_.view.Find(mark.subject) == nullptr) {
      is_news |= TakeBranch(*fork, mark);
      continue;
    }
    is_news = true;
    if (!mark.is_value && IsBeforeUs(mark.subject, mark.sent_at)) {
      PassOver(EventReport::Kind::kBegin, mark.subject, mark.latest, mark.sent_at);
    } else {
      pulls_.Want(mark, source.sender);
    }
  }
  return is_news;
}

void Events::OnNone(const Source& source, const None& none) {
  const Sequence latest = LatestOf(none.subject);
  if (none.lost > latest && IsBeforeUs(none.subject, none.since)) {
    return PassOver(EventReport::Kind::kBegin, none.subject, none.lost, none.since);
  }
  const std::optional<Sequence> lost = pulls_.OnNone(source, none);
  if (!lost.has_value()) return;
  if (lost->is_set()) {
    // The last refusal may name no time. With too early a time in our mark, other members would
    // take the events for older than themselves, and skip them without a gap.
    const TimePoint sent_by = none.lost >= *lost ? none.since : turn_.now;
    PassOver(EventReport::Kind::kGap, none.subject, *lost, sent_by);
  } else if (const UserEventRef later = history_.After(none.subject, latest)) {
    PassOver(EventReport::Kind::kGap, none.subject, later->previous, later->sent_at);
  }
}

// ---- Delivery ----

Sequence Events::LatestOf(const HostId& subject) const {
  const Sequence latest = marks_.LatestOf(subject);
  return subject == turn_.identity.id ? std::max(latest, outgoing_.last()) : latest;
}

bool Events::IsBeforeUs(const HostId& sender, TimePoint sent_at) const {
  if (sent_at >= begins_) return false;
  // After the first event that we took, we take all.
  const Mark* mark = marks_.Find(sender);
  return mark == nullptr || mark->sent_at < begins_;
}

void Events::Take(const UserEventRef& event, const Source& source, bool is_of_burst) {
  const HostId& sender = event->sender;
  if (event->is_retained()) {
    pulls_.OnProgress(Retained::SubjectOf(*event), event->rank());
  }
  const bool is_old = event->sent_at < turn_.now - kMemory;
  if (!is_old) history_.Add(event);
  const Sequence latest = LatestOf(sender);
  if (only_values_ || event->sequence <= latest || is_old || IsBeforeUs(sender, event->sent_at)) {
    // Only its value counts, if it has one.
    TakeValueAlone(event);
    if (apply_change_ != nullptr) TakePatches(Retained::SubjectOf(*event));
    if (event->sequence > latest && !is_old) {
      PassOver(EventReport::Kind::kBegin, sender, event->sequence, event->sent_at);
    }
  } else if (event->Follows(latest)) {
    Deliver(event);
    DeliverHeld(sender);
  } else {
    pulls_.Want({sender, false, event->sequence, event->sent_at}, source.sender, is_of_burst);
  }
}

void Events::Deliver(const UserEventRef& event) {
  if (event->previous.epoch != event->sequence.epoch) {
    // It can bypass events of a lost run that wait here for an earlier one.
    TakeHeldValues(event->sender, LatestOf(event->sender), {event->sequence.epoch, 0});
  }
  if (!event->is_readable()) {
    // A later version sent it. Readers learn that they miss it, and others get it from here.
    ++stats_.lost;
    tools_.Report({.kind = EventReport::Kind::kGap,
                   .sender = event->sender,
                   .first = event->sequence,
                   .last = event->sequence,
                   .sent_at = event->sent_at});
    return Move(*event);
  }
  const bool is_shown = !event->is_retained() || TakeValue(event);
  ++stats_.delivered;
  tools_.Report({.event = event, .is_shown = is_shown});
  Move(*event);
}

void Events::DeliverHeld(const HostId& sender) {
  while (true) {
    const Sequence latest = LatestOf(sender);
    const UserEventRef next = history_.After(sender, latest);
    if (next == nullptr || !next->Follows(latest)) return;
    Deliver(next);
  }
}

bool Events::TakeValue(const UserEventRef& event) {
  if (event->is_removal() && event->sent_at < turn_.now - kMemory) return false;
  if (!retained_.Merge(event)) return false;
  SetMark({Retained::SubjectOf(*event), true, event->rank(), event->sent_at});
  return true;
}

void Events::TakeValueAlone(const UserEventRef& event) {
  if (!event->is_retained() || !TakeValue(event)) return;
  tools_.Report({.kind = EventReport::Kind::kValue, .event = event});
}

// If no patch fits, the checks find that we lack a value, and we pull it whole.
void Events::TakePatches(const HostId& subject) {
  UserEventRef value = retained_.Find(subject);
  if (value == nullptr) return;
  for (UserEventRef event = history_.After(value->sender, value->sequence); event != nullptr;
       event = history_.After(event->sender, event->sequence)) {
    UserEventRef next = ApplyPatch(apply_change_, *value, *event);
    if (next == nullptr) continue;
    value = std::move(next);
    TakeValueAlone(value);
    pulls_.OnProgress(subject, value->rank());
  }
}

void Events::PassOver(EventReport::Kind kind, const HostId& sender, const Sequence& last,
                      TimePoint sent_at) {
  if (only_values_) return;
  const Sequence latest = LatestOf(sender);
  EventReport report{.kind = kind, .sender = sender, .last = last, .sent_at = sent_at};
  if (kind == EventReport::Kind::kGap) {
    // If we have had nothing of the sender, events of its earlier runs may be lost too.
    report.first = latest.is_set() ? latest.Next() : Sequence{1, 1};
    ++stats_.lost;
  }
  tools_.Report(std::move(report));
  // A lost run has sent higher numbers than this one, so the others take none of ours.
  if (sender == turn_.identity.id && outgoing_.has_sent()) KeepBranch(sender, last.epoch);
  TakeHeldValues(sender, latest, last);
  Move(sender, last, sent_at);
  DeliverHeld(sender);
}

void Events::TakeHeldValues(const HostId& sender, const Sequence& after, const Sequence& last) {
  for (UserEventRef event = history_.After(sender, after); event && event->sequence <= last;
       event = history_.After(sender, event->sequence)) {
    TakeValueAlone(event);
  }
}

// ---- Forks (RESTORES.md) ----

void Events::KeepBranch(const HostId& sender, uint64_t epoch) {
  const Mark* end = marks_.Find(sender);
  if (end == nullptr) return;
  MarkBranch({SubjectOf({sender.hi, epoch}), false, end->latest, end->sent_at});
}

void Events::MarkBranch(const Mark& branch) {
  if (branch.latest <= marks_.LatestOf(branch.subject)) return;
  tools_.Report({.kind = EventReport::Kind::kBegin,
                 .sender = branch.subject,
                 .last = branch.latest,
                 .sent_at = branch.sent_at});
  SetMark(branch);
}

bool Events::TakeBranch(const Fork& fork, const Mark& branch) {
  const Mark* sender = marks_.FindSender(fork.sender_half);
  if (sender == nullptr || sender->latest.epoch < fork.epoch) return false;
  if (!IsBeforeUs(branch.subject, branch.sent_at)) {
    // What we had last: on the branch, or else before the fork.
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

// ---- Marks ----

void Events::Move(const UserEvent& event) {
  const Sequence latest = marks_.LatestOf(event.sender);
  if (event.previous < latest && latest < event.sequence) {
    KeepBranch(event.sender, event.sequence.epoch);
  }
  Move(event.sender, event.sequence, event.sent_at);
}

void Events::Move(const HostId& sender, const Sequence& latest, TimePoint sent_at) {
  const Mark* old = marks_.Find(sender);
  if (only_values_ || (old != nullptr && latest < old->latest)) return;
  SetMark({sender, false, latest, old == nullptr ? sent_at : std::max(old->sent_at, sent_at)});
  if (sender == turn_.identity.id) outgoing_.SetLast(latest, sent_at);
  pulls_.OnProgress(sender, latest);
}

void Events::SetMark(const Mark& mark) {
  marks_.Set(mark);
  reaper_.OnValue(mark.subject);
  if (forget_at_.is_never()) forget_at_ = turn_.now + kForgetEvery;
  checks_.OnNews(mark.subject);
}

// ---- Time ----

TimePoint Events::next() const {
  if (MustTell()) return turn_.now;
  // Without room, a question waits for the end of another flight.
  const TimePoint ask_at = spreader_.HasRoom() ? receipts_.ask_at() : TimePoint::Never();
  return std::min({ask_at, receipts_.next(), spreader_.next(), pulls_.next(), checks_.next(),
                   confirmations_.next(), reaper_.next(), forget_at_, old_set_.next()});
}

void Events::Run() {
  if (turn_.now < next()) return;
  if (MustTell()) spreader_.Cover(std::exchange(untold_, nullptr), Range(), false);
  receipts_.Run();
  spreader_.Run();
  pulls_.Run();
  checks_.Run();
  reaper_.Run();
  if (turn_.now >= forget_at_) Forget();
  for (const UserEventRef& value : old_set_.Run(tools_, retained_)) (void)TakeValue(value);
  Pump();
}

// An hour later than others may tell us of these senders and removals (kMemory).
void Events::Forget() {
  const TimePoint before = turn_.now - kMemory - kForgetEvery;
  for (const HostId& sender : marks_.SilentSince(before)) {
    marks_.Erase(sender);
    history_.Forget(sender);
  }
  for (const HostId& subject : retained_.Forget(before)) marks_.Erase(subject);
  forget_at_ = marks_.empty() ? TimePoint::Never() : turn_.now + kForgetEvery;
  checks_.ShowDigest();
}

void Events::Check() const {
  marks_.Check();
  history_.Check();
  retained_.Check();
  spreader_.Check();
  pulls_.Check();
}

// ---- Own events ----

SendResult Events::Send(Draft draft) {
  SendResult result;
  result.status = CheckLimits(draft);
  if (result.status.ok()) result.status = CheckReaders(draft, tools_.view.table());
  if (!result.status.ok()) return result;
  if (turn_.is_leaving()) {
    result.status = Error(errors::kAgentLeaving, "this agent is leaving the cluster");
    return result;
  }
  const size_t bytes = draft.name.size() + draft.key.size() + draft.payload.size();
  const HostId subject = Retained::SubjectOf(draft.name, draft.key);
  if (draft.is_retained && draft.payload.empty()) {
    // To remove a key that is not there takes no record.
    const UserEventRef old = retained_.Find(subject);
    draft.is_retained = old != nullptr && !old->is_removal();
    if (draft.is_early && !draft.is_retained) {
      result.status = retained_.CheckRoom(turn_.now, draft.name, draft.key, bytes);
      if (!result.status.ok()) return result;
      draft.is_retained = true;
    }
  } else if (draft.is_retained) {
    result.status = retained_.CheckRoom(turn_.now, draft.name, draft.key, bytes);
    if (!result.status.ok()) return result;
  }
  auto draft_event = std::make_shared<UserEvent>();
  draft_event->name = std::move(draft.name);
  draft_event->key = std::move(draft.key);
  draft_event->payload = std::move(draft.payload);
  const bool is_confirming = !only_values_ && confirmations_.is_possible();
  result.retry_after = outgoing_.WaitFor(history_.BytesOf(*draft_event),
                                         is_confirming && !confirmations_.is_behind());
  // A confirmation can come at any moment.
  if (is_confirming) result.retry_after = std::min(result.retry_after, Outgoing::kWaitMax);
  if (draft.receipts > 0 && receipts_.is_full()) result.retry_after = Outgoing::kWaitMax;
  if (result.retry_after > Duration()) {
    ++stats_.refused;
    confirmations_.Hurry();
    result.status =
        Error(errors::kSendingTooFast, "this agent sends more than the cluster can keep",
              absl::StrCat("try again in ", FormatDuration(result.retry_after)));
    return result;
  }

  if (draft.is_retained) {
    draft_event->version = outgoing_.VersionAfter(retained_.Find(subject).get(), draft.is_early);
  }
  const auto patch = draft.receipts == 0
                         ? PatchFor(tools_, retained_, apply_change_, *draft_event, draft.change)
                         : nullptr;
  if (patch != nullptr) outgoing_.Stamp(patch.get());
  outgoing_.Stamp(draft_event.get());
  const UserEventRef event = std::move(draft_event);
  const UserEventRef travels = patch != nullptr ? patch : event;
  history_.Add(travels);
  outgoing_.Add(travels);
  if (event->is_retained()) (void)TakeValue(event);
  if (draft.receipts > 0) {
    result.request = receipts_.Begin(event, roster_.Others(), draft.receipts, draft.patience);
  }
  ++stats_.sent;
  ++stats_.delivered;
  tools_.Report({.event = event});
  result.sequence = event->sequence;
  return result;
}

void Events::Written(const Sequence& last) {
  outgoing_.Written(last);
  Pump();
}

bool Events::SendNext() {
  UserEventRef first = outgoing_.Take();
  if (first == nullptr) return false;
  std::vector<UserEventRef> run = {std::move(first)};
  const bool is_alone = tools_.view.others_up() == 0;
  if (!only_values_ && !is_alone && tools_.view.table().level() >= wire::Level::kFourth)
    outgoing_.TakeMore(&run);
  for (const UserEventRef& event : run) Move(*event);
  spreader_.Cover(run.size() == 1 ? run.back() : Bundle(run), Range(), false);
  if (is_alone) untold_ = run.back();
  for (const UserEventRef& event : run) {
    receipts_.Left(event->sequence, mailer_.LongestHopTime() * 2);
    if (!only_values_) confirmations_.Count(*event);
  }
  return true;
}

void Events::Pump() {
  while (spreader_.HasRoom() && SendNext()) {
  }
  confirmations_.Run();
  while (spreader_.HasRoom()) {
    const std::optional<Receipts::Question> question = receipts_.Take();
    if (!question.has_value()) break;
    spreader_.Give(question->event, question->member, question->request);
  }
}

Stats Events::stats() const {
  Stats stats = stats_;
  stats.waiting = outgoing_.size();
  stats.history_events = history_.size();
  stats.history_bytes = history_.bytes();
  retained_.AddTo(&stats);
  return stats;
}

}  // namespace muster::core::events
