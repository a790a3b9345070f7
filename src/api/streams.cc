#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/common/event_source.h"
#include "src/api/common/long_text.h"
#include "src/api/handlers.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/routes.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"

// GET /v1/events

namespace muster::api {
namespace {

// Where a stream begins.
struct Beginning {
  Sequence after;
  bool has_new_cursor = false;
};

// Creates the cursor if it is new, and confirms the event in Last-Event-ID. `otherwise`: where the
// stream begins without both.
absl::StatusOr<Beginning> FindBeginning(const Context& context, const Call& call,
                                        const std::optional<Sequence>& otherwise) {
  UserEvents& events = *context.backend->user_events();
  bool from_start = false;
  MUSTER_RETURN_IF_ERROR(ParseFlag(call.target, "from_start", &from_start));
  Beginning beginning;
  beginning.after = from_start ? Sequence() : otherwise.value_or(events.newest());
  const std::string* const name = call.target.Find("cursor");
  const store::JournalCursor* const cursor = name == nullptr ? nullptr : events.FindCursor(*name);
  if (cursor != nullptr) beginning.after = cursor->after;
  if (const std::string& id = call.request().last_event_id; !id.empty()) {
    const absl::StatusOr<Sequence> place = ParsePlace(context, id);
    if (!place.ok()) return place.status();
    // A cursor never moves back.
    beginning.after = cursor == nullptr ? *place : std::max(*place, cursor->after);
  }
  if (name == nullptr) return beginning;
  beginning.has_new_cursor = cursor == nullptr;
  MUSTER_RETURN_IF_ERROR(events.SetCursor(*name, beginning.after));
  return beginning;
}

Framing FramingFor(const std::string& accept) {
  for (const char* type :
       {"application/jsonl", "application/x-ndjson", "application/x-jsonlines"}) {
    if (accept.find(type) != std::string::npos) return Framing::kJsonLines;
  }
  return Framing::kServerSent;
}

// The first event of a stream, written one member at a time.
class Hello {
 public:
  // `stream` sends `text` first. It keeps events that arrive before `text` is complete.
  Hello(const Context& context, const Call& call, const Beginning& beginning, Framing framing,
        std::shared_ptr<absl::Cord> text, std::unique_ptr<ByteSource> stream)
      : exchange_(call.exchange),
        framing_(framing),
        text_(std::move(text)),
        stream_(std::move(stream)),
        // A client that reconnects after this event must not miss those between.
        id_(beginning.after.ToString()),
        json_(HelloShape(*context.backend, beginning.after, beginning.has_new_cursor)),
        members_(*context.backend) {}

  // True when the event is complete and the client has the stream.
  bool Step() {
    if (!members_.Sort()) return false;
    if (const Listed* next = members_.Next()) {
      items_.Add(DumpJson(MemberShape(next->member, next->shown)));
      return false;
    }
    *text_ = WriteEvent(framing_, id_, "hello", items_.PutInto(DumpJson(json_), "members"));
    exchange_->AnswerStream(
        framing_ == Framing::kJsonLines ? "application/jsonl" : "text/event-stream",
        std::move(stream_));
    return true;
  }

 private:
  std::shared_ptr<Exchange> exchange_;
  Framing framing_;
  std::shared_ptr<absl::Cord> text_;
  std::unique_ptr<ByteSource> stream_;
  std::string id_;
  Json json_;
  MemberWalk members_;
  ItemList items_;
};

// `since_us`: older events on disk are left out.
void OpenStream(const std::shared_ptr<Context>& context, const Call& call, EventFilter filter,
                const std::optional<Sequence>& after, int64_t since_us) {
  if (const std::string& id = call.request().last_event_id;
      !id.empty() && IsEventSource(call.request()) && !ParsePlace(*context, id).ok()) {
    return call.exchange->Answer(ResetOfEventSource(
        ResetText(*context->backend, "", "the last id comes from another agent or data folder")));
  }
  const absl::StatusOr<Beginning> beginning = FindBeginning(*context, call, after);
  if (!beginning.ok()) {
    call.exchange->Answer(MakeError(beginning.status()));
    return;
  }
  EventStreams::Options options;
  options.framing = FramingFor(call.request().accept);
  options.hello = std::make_shared<absl::Cord>();
  options.reader.filter = std::move(filter);
  options.reader.after = beginning->after;
  options.reader.since_us = since_us;
  options.reader.wake = [weak = std::weak_ptr<Exchange>(call.exchange)] {
    if (const auto exchange = weak.lock()) exchange->Wake();
  };
  const Framing framing = options.framing;
  const std::shared_ptr<absl::Cord> text = options.hello;
  std::unique_ptr<ByteSource> stream = context->streams.Open(std::move(options));
  if (stream == nullptr) {
    call.exchange->Answer(MakeError(
        "busy", absl::StrCat(context->limits.streams_max, " event streams are open already"),
        "close one of them"));
    return;
  }
  const auto hello =
      std::make_shared<Hello>(*context, call, *beginning, framing, text, std::move(stream));
  context->slices.Add(call.exchange, [hello] { return hello->Step(); });
}

}  // namespace

absl::StatusOr<EventFilter> ParseEventFilter(const RequestTarget& target) {
  std::vector<std::string> types;
  for (const auto& [key, value] : target.query) {
    if (key != "type") continue;
    std::string_view rest = value;
    while (!rest.empty()) {
      const std::string_view type = rest.substr(0, rest.find(','));
      rest.remove_prefix(std::min(rest.size(), type.size() + 1));
      types.emplace_back(type);
    }
  }
  // A reader of user events must know if some of them are lost.
  if (std::find(types.begin(), types.end(), "user") != types.end()) types.emplace_back("gap");
  const std::string* const name = target.Find("name");
  return EventFilter::Create(std::move(types), name == nullptr ? "" : *name);
}

void StreamEvents(const std::shared_ptr<Context>& context, const Call& call) {
  // A cursor is a change of this agent.
  if (call.target.Find("cursor") != nullptr) {
    if (std::optional<Reply> refusal =
            CheckPermission(call.request(), Right::kUse, context->access)) {
      call.exchange->Answer(*std::move(refusal));
      return;
    }
  }
  absl::StatusOr<EventFilter> filter = ParseEventFilter(call.target);
  absl::StatusOr<std::optional<int64_t>> since =
      filter.ok() ? ParseMoment(*context, call.target, "since") : filter.status();
  if (since.ok() && since->has_value() && call.target.Find("cursor") != nullptr) {
    since = absl::InvalidArgumentError("use either since or cursor, not both");
  }
  if (!since.ok()) {
    call.exchange->Answer(MakeError(since.status()));
    return;
  }
  // A client that reconnects wants all that it has missed.
  if (!since->has_value() || !call.request().last_event_id.empty()) {
    OpenStream(context, call, *std::move(filter), std::nullopt, 0);
    return;
  }
  // The stream begins after the last event before that time.
  const int64_t since_us = **since;
  HistoryQuery query;
  query.until_us = since_us - 1;
  query.max = 1;
  query.wants_last = true;
  context->backend->history()->Read(
      std::move(query), [weak = std::weak_ptr<Context>(context), call, filter = *std::move(filter),
                         since_us](const absl::StatusOr<std::vector<StreamEvent>>& events) {
        const auto alive = weak.lock();
        if (alive == nullptr || alive->stopping) return;
        if (!events.ok()) {
          call.exchange->Answer(MakeError("unavailable", ToStd(events.status().message())));
          return;
        }
        OpenStream(alive, call, filter, events->empty() ? Sequence() : events->back().place,
                   since_us);
      });
}

}  // namespace muster::api
