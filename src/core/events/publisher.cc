#include "src/core/events/publisher.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/core/events/bundles.h"
#include "src/wire/level.h"

namespace muster::core::events {
namespace {

absl::Status CheckLimits(const Draft& draft) {
  if (!IsEventName(draft.name)) {
    return Error(errors::kBadEvent,
                 absl::StrCat("a name must consist of 1 to ", UserEvent::kNameBytesMax,
                              " letters, digits and -._:/, but this one is '", draft.name, "'"));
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
      absl::StrCat(
          "upgrade it to 0.8.0 or later; if it is permanently gone, run 'muster force-leave ", name,
          "'"));
}

}  // namespace

absl::Status Publisher::Validate(Draft* draft) const {
  MUSTER_RETURN_IF_ERROR(CheckLimits(*draft));
  MUSTER_RETURN_IF_ERROR(CheckReaders(*draft, tools_.view.table()));
  if (tools_.turn.is_leaving() || parts_.handoff.is_draining())
    return Error(errors::kAgentLeaving, "this agent is leaving the cluster");
  if (!draft->is_retained) return absl::OkStatus();
  if (draft->payload.empty()) {
    const UserEventRef old = parts_.retained.Find(Retained::SubjectOf(draft->name, draft->key));
    if (old != nullptr && !old->is_removal()) return absl::OkStatus();
    // Retain the removal although we have no value, to override an earlier value across a
    // partition. Avoid that while an older agent is a member: its versions are counters, so the
    // removal would override its later values too.
    if (parts_.values.keeps_removals() && parts_.retained.has_spare_removals())
      return absl::OkStatus();
    draft->is_retained = draft->is_early;
    if (!draft->is_retained) return absl::OkStatus();
  }
  const size_t bytes = draft->name.size() + draft->key.size() + draft->payload.size();
  return parts_.retained.CheckRoom(tools_.turn.now, draft->name, draft->key, bytes);
}

SendResult Publisher::Send(Draft draft) {
  SendResult result;
  result.status = Validate(&draft);
  if (!result.status.ok()) return result;
  auto draft_event = std::make_shared<UserEvent>();
  draft_event->name = std::move(draft.name);
  draft_event->key = std::move(draft.key);
  draft_event->payload = std::move(draft.payload);
  const bool is_confirming = !only_values_ && parts_.confirmations.is_possible();
  result.retry_after = parts_.outgoing.WaitFor(parts_.history.BytesOf(*draft_event),
                                               is_confirming && !parts_.confirmations.is_behind());
  // Cap the delay, because a confirmation can free the quota at any moment.
  if (is_confirming) result.retry_after = std::min(result.retry_after, Outgoing::kWaitMax);
  if (draft.receipts > 0 && parts_.receipts.is_full()) result.retry_after = Outgoing::kWaitMax;
  if (result.retry_after > Duration()) {
    ++parts_.stats.refused;
    parts_.confirmations.Hurry();
    result.status =
        Error(errors::kSendingTooFast, "this agent has exceeded the rate limit for events",
              absl::StrCat("try again in ", FormatDuration(result.retry_after)));
    return result;
  }

  if (draft.is_retained) {
    const UserEventRef old = parts_.retained.Find(Retained::SubjectOf(*draft_event));
    draft_event->version = only_values_ ? parts_.outgoing.VersionAfter(old.get())
                                        : parts_.outgoing.VersionAt(draft.time_us, old.get());
  }
  const auto patch =
      draft.receipts == 0 ? parts_.values.PatchFor(*draft_event, draft.change) : nullptr;
  if (patch != nullptr) parts_.outgoing.Stamp(patch.get());
  parts_.outgoing.Stamp(draft_event.get());
  const UserEventRef event = std::move(draft_event);
  const UserEventRef travels = patch != nullptr ? patch : event;
  parts_.history.Add(travels);
  parts_.outgoing.Add(travels);
  parts_.handoff.OnAccepted(*event);
  if (event->is_retained()) (void)parts_.values.TakeValue(event);
  if (draft.receipts > 0) {
    result.request =
        parts_.receipts.Begin(event, parts_.roster.Others(), draft.receipts, draft.patience);
  }
  ++parts_.stats.sent;
  ++parts_.stats.delivered;
  tools_.Report({.event = event});
  result.sequence = event->sequence;
  return result;
}

// On a long route, a stream that has turned to bundles might never catch up, because few of them
// are in transit at a time. Shorter events must share datagrams, or they would need too many.
bool Publisher::MayBeginBundle(const UserEvent& event) const {
  if (is_queue_paced_ && Mailer::FragmentsMax(event) > 2) return false;
  return !only_values_ && tools_.view.table().level() >= wire::Level::kFourth;
}

bool Publisher::SendNext() {
  UserEventRef first = parts_.outgoing.Take();
  if (first == nullptr) return false;
  std::vector<UserEventRef> run = {std::move(first)};
  const bool is_alone = tools_.view.others_up() == 0;
  if (!is_alone && MayBeginBundle(*run.front())) parts_.outgoing.TakeMore(&run);
  for (const UserEventRef& event : run) parts_.delivery.Move(*event);
  parts_.spreader.Cover(run.size() == 1 ? run.back() : Bundle(run), Range(), false);
  if (is_alone) untold_ = run.back();
  for (const UserEventRef& event : run) {
    parts_.receipts.Left(event->sequence, parts_.mailer.LongestHopTime() * 2);
    if (!only_values_) parts_.confirmations.Count(*event);
  }
  return true;
}

void Publisher::Pump() {
  while (parts_.spreader.HasRoom() && SendNext()) {
  }
  is_queue_paced_ =
      parts_.spreader.WaitsForLongRoute() || (is_queue_paced_ && parts_.outgoing.size() > 0);
  parts_.confirmations.Run();
  while (parts_.spreader.HasRoom()) {
    const std::optional<Receipts::Question> question = parts_.receipts.Take();
    if (!question.has_value()) break;
    parts_.spreader.Give(question->event, question->member, question->request);
  }
}

TimePoint Publisher::next() const {
  // While the send window is full, requests for receipts wait for another transmission to end.
  const TimePoint ask_at =
      parts_.spreader.HasRoom() ? parts_.receipts.ask_at() : TimePoint::Never();
  return std::min({ask_at, parts_.receipts.next(), parts_.confirmations.next()});
}

void Publisher::Run() {
  if (MustTell()) parts_.spreader.Cover(std::exchange(untold_, nullptr), Range(), false);
  parts_.receipts.Run();
}

}  // namespace muster::core::events
