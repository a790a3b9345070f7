#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/context/call.h"
#include "src/api/requests/batch_scanner.h"
#include "src/api/requests/drafts.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/shared_limits.h"
#include "src/base/status_macros.h"

// Sends many user events in one request.

namespace muster::api {
namespace {

// How long a batch is retried while the cluster applies backpressure. The retries use exponential
// backoff.
constexpr Duration kRoomWithin = Duration::Seconds(2);
constexpr Duration kFirstLookAfter = Duration::Millis(1);
constexpr Duration kLooksAtLeastEvery = Duration::Millis(50);
// Limits the JSON values in a request. An event has up to six; the limit allows twice as many, so
// that a slightly oversized batch gets the more specific error about its number of events.
constexpr size_t kBatchValuesMax = 12 * kBatchEventsMax;

absl::StatusOr<Json> ReadBatch(const std::string& body) {
  MUSTER_ASSIGN_OR_RETURN(Json json, ParseJson(body, kBatchValuesMax));
  // The events are checked one by one, so that an error can name its event.
  Json events = Json::array();
  if (json.is_object() && json.contains("events") && json["events"].is_array())
    events.swap(json["events"]);
  MUSTER_RETURN_IF_ERROR(ReadRequestOf<BatchRequest>(json).status());
  if (!events.empty() && events.size() <= kBatchEventsMax) return events;
  return Error(errors::kBadField, absl::StrCat("the field 'events' has ", events.size(), " events"),
               absl::StrCat("send 1 to ", kBatchEventsMax, " events per request"));
}

// The events of a request, up to the first one that is invalid.
struct BatchDrafts {
  std::vector<core::events::Draft> valid;
  absl::Status mistake;  // the error of the first invalid event, if there is one

  absl::Status Add(absl::StatusOr<BatchEvent> event) {
    if (!event.ok()) return event.status();
    MUSTER_ASSIGN_OR_RETURN(core::events::Draft draft, DraftOf(*std::move(event)));
    valid.push_back(std::move(draft));
    return absl::OkStatus();
  }
};

absl::StatusOr<BatchDrafts> ReadDrafts(const std::string& body) {
  BatchDrafts drafts;
  if (auto scanned = ScanBatch(body)) {
    for (BatchEvent& event : *scanned) {
      if (drafts.mistake.ok()) drafts.mistake = drafts.Add(std::move(event));
    }
    return drafts;
  }
  MUSTER_ASSIGN_OR_RETURN(const Json events, ReadBatch(body));
  for (const Json& event : events) {
    if (drafts.mistake.ok()) drafts.mistake = drafts.Add(ReadRequestOf<BatchEvent>(event));
  }
  return drafts;
}

class Batch : public std::enable_shared_from_this<Batch> {
 public:
  Batch(Context& context, Call& call, BatchDrafts drafts)
      : context_(context),
        call_(call),
        drafts_(std::move(drafts)),
        until_(context.backend.now() + kRoomWithin) {}

  Outcome Begin() { return drafts_.valid.empty() ? Answer({}) : Send(); }

 private:
  Outcome Send() {
    context_.backend.user_events()->SendAll(
        std::span(drafts_.valid).subspan(answer_.ids.size()),
        call_.Later([self = shared_from_this()](const UserEvents::SentAll& sent) {
          return self->Take(sent);
        }));
    return kLater;
  }

  Outcome Take(const UserEvents::SentAll& sent) {
    const std::string sender = context_.backend.self().ToHex();
    for (const Sequence& each : sent.taken) answer_.ids.push_back(EventId(sender, each));
    if (!sent.unsaved.empty()) {
      call_.WarnOfUnsaved(sent.unsaved);
      answer_.unsaved = true;
    }
    const bool has_no_room = absl::IsResourceExhausted(sent.refusal.status);
    if (!has_no_room || context_.backend.now() >= until_) return Answer(sent.refusal);
    pause_ = sent.taken.empty() ? std::min(pause_ * 2, kLooksAtLeastEvery) : kFirstLookAfter;
    call_.SetDeadline(pause_, [self = shared_from_this()] { return self->Send(); });
    return kLater;
  }

  Outcome Answer(core::events::SendResult refusal) {
    if (refusal.status.ok()) refusal.status = drafts_.mistake;
    if (refusal.status.ok()) return MakeReply(std::move(answer_));
    refusal.status = Error::Of(refusal.status).At(absl::StrCat("events[", answer_.ids.size(), "]"));
    Reply reply = RefusalOf(refusal);
    MUSTER_ASSIGN_OR_RETURN(Json body, ParseJson(std::string(reply.body)));
    body.update(ToJson(std::move(answer_)));
    reply.body = MakeReply(body).body;
    return reply;
  }

  Context& context_;
  Call& call_;
  const BatchDrafts drafts_;
  const TimePoint until_;
  Duration pause_ = kFirstLookAfter;
  BatchAnswer answer_;
};

}  // namespace

Outcome SendUserEvents(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(BatchDrafts drafts, ReadDrafts(call.request().body));
  return std::make_shared<Batch>(context, call, std::move(drafts))->Begin();
}

}  // namespace muster::api
