#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/api/common/long_text.h"
#include "src/api/handlers.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/pattern.h"
#include "src/api/offer/shapes.h"
#include "src/base/strings.h"

// Sends user events, lists the retained ones, and moves cursors.

namespace muster::api {
namespace {

constexpr Duration kReceiptsFor = Duration::Seconds(5);

// `wait` of a request: how many members must have the event.
struct Wanted {
  bool is_share = false;  // in percent
  size_t number = 0;

  size_t Of(size_t members) const { return is_share ? (members * number + 99) / 100 : number; }

  static absl::StatusOr<Wanted> Parse(const std::string& text) {
    if (text == "all") return Wanted{true, 100};
    Wanted wanted;
    wanted.is_share = text.ends_with('%');
    const std::string_view number = std::string_view(text).substr(0, text.size() - wanted.is_share);
    if (absl::SimpleAtoi(ToAbsl(number), &wanted.number) && wanted.number > 0 &&
        (!wanted.is_share || wanted.number <= 100)) {
      return wanted;
    }
    return absl::InvalidArgumentError(
        absl::StrCat("wait '", text, "' is not all, a number such as 3, or a share such as 90%"));
  }
};

// What a request asks for.
struct Order {
  core::events::Draft draft;
  std::optional<Wanted> wanted;  // unset: no receipts
};

absl::Status ReadWait(const Context& context, const SendRequest& request, Order* order) {
  if (!request.wait) {
    if (!request.timeout) return absl::OkStatus();
    return absl::InvalidArgumentError("timeout needs wait: without it, the answer comes at once");
  }
  const absl::StatusOr<Wanted> wanted = Wanted::Parse(*request.wait);
  if (!wanted.ok()) return wanted.status();
  order->wanted = *wanted;
  Duration& patience = order->draft.patience;
  patience = kReceiptsFor;
  const Duration longest = context.limits.wait_max;
  if (request.timeout && (!ParseDuration(*request.timeout, &patience) ||
                          patience <= Duration::Zero() || patience > longest)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "timeout '", *request.timeout, "' is not a duration of at most ", FormatDuration(longest)));
  }
  const StatusView status = context.backend->status();
  const size_t up = status.counts[static_cast<size_t>(wire::State::kAlive)] +
                    status.counts[static_cast<size_t>(wire::State::kSuspect)];
  // Nobody can wait for more members than there are.
  order->draft.receipts = std::clamp<size_t>(wanted->Of(up), 1, std::max<size_t>(up, 1));
  return absl::OkStatus();
}

absl::StatusOr<Order> ParseOrder(const Context& context, const std::string& body) {
  absl::StatusOr<SendRequest> request = ReadRequest<SendRequest>(body);
  if (!request.ok()) return request.status();
  if (!IsEventName(request->name)) {
    return absl::InvalidArgumentError(absl::StrCat("event name '", request->name.substr(0, 100),
                                                   "' is not 1 to ", UserEvent::kNameBytesMax,
                                                   " letters, digits, and -._:/"));
  }
  if (request->payload && request->payload_base64) {
    return absl::InvalidArgumentError("send either payload or payload_base64, not both");
  }
  Order order;
  core::events::Draft& draft = order.draft;
  draft.name = std::move(request->name);
  draft.key = std::move(request->key).value_or("");
  draft.is_retained = request->retain.value_or(false);
  draft.payload = std::move(request->payload).value_or("");
  if (request->payload_base64 && !absl::Base64Unescape(*request->payload_base64, &draft.payload)) {
    return absl::InvalidArgumentError("payload_base64 is not base64");
  }
  const absl::Status wait = ReadWait(context, *request, &order);
  if (!wait.ok()) return wait;
  return order;
}

Reply Refusal(const core::events::SendResult& result) {
  if (result.status.code() != absl::StatusCode::kResourceExhausted) return MakeError(result.status);
  const int64_t seconds = std::max<int64_t>(1, (result.retry_after.millis_ceil() + 999) / 1000);
  Reply reply =
      MakeError(result.status, absl::StrCat("send the event again after ", seconds, " s"));
  reply.retry_after = std::to_string(seconds);
  return reply;
}

// The answer with receipts, written one missing member at a time.
class Receipts {
 public:
  Receipts(std::weak_ptr<Context> context, std::shared_ptr<Exchange> exchange, const Wanted& wanted,
           std::string id, UserEvents::Sent sent)
      : context_(std::move(context)), exchange_(std::move(exchange)), sent_(std::move(sent)) {
    const size_t received = sent_.expected - std::min(sent_.expected, sent_.missing.size());
    frame_.id = std::move(id);
    frame_.enough = received >= wanted.Of(sent_.expected);
    frame_.received = static_cast<int64_t>(received);
    frame_.expected = static_cast<int64_t>(sent_.expected);
    frame_.missing.emplace();
  }

  // True when the answer is complete and sent.
  bool Step() {
    const auto context = context_.lock();
    if (context == nullptr) return true;
    if (next_ < sent_.missing.size()) {
      const Backend& backend = *context->backend;
      missing_.Add(DumpJson(ToJson(StatusOf(backend, sent_.missing[next_++]))));
      return false;
    }
    if (std::vector<MemberStatus> absent = Absent(*context->backend); !absent.empty()) {
      frame_.absent = std::move(absent);
    }
    Reply reply;
    reply.body = missing_.PutInto(DumpJson(ToJson(frame_)) + "\n", KeyOf(&SendAnswer::missing));
    exchange_->Answer(std::move(reply));
    return true;
  }

 private:
  // Members from which no receipt was expected.
  std::vector<MemberStatus> Absent(const Backend& backend) const {
    const std::set<HostId> missing(sent_.missing.begin(), sent_.missing.end());
    std::vector<MemberStatus> absent;
    for (size_t i = 0; i < backend.size(); ++i) {
      const core::MemberView member = backend.view(i);
      if (member.state != wire::State::kFailed || missing.contains(member.id())) continue;
      absent.push_back(StatusOf(backend, member.id()));
    }
    return absent;
  }

  std::weak_ptr<Context> context_;
  std::shared_ptr<Exchange> exchange_;
  UserEvents::Sent sent_;
  SendAnswer frame_;
  ItemList missing_;
  size_t next_ = 0;
};

// The answer to GET /v1/retained, written one event at a time.
class RetainedList {
 public:
  RetainedList(const Context& context, std::shared_ptr<Exchange> exchange,
               std::optional<Pattern> name)
      : backend_(*context.backend),
        exchange_(std::move(exchange)),
        name_(std::move(name)),
        events_(backend_.user_events()->retained()) {}

  // True when the list is complete and sent.
  bool Step() {
    if (next_ < events_.size()) {
      const UserEvent& event = *events_[next_++];
      if (name_ && !name_->Matches(event.name)) return false;
      items_.Add(DumpJson(ToJson(RetainedShape(backend_, event))));
      return false;
    }
    Reply reply;
    reply.body =
        items_.PutInto(DumpJson(ToJson(RetainedAnswer())) + "\n", KeyOf(&RetainedAnswer::events));
    exchange_->Answer(std::move(reply));
    return true;
  }

 private:
  const Backend& backend_;
  std::shared_ptr<Exchange> exchange_;
  std::optional<Pattern> name_;
  std::vector<UserEventRef> events_;
  size_t next_ = 0;
  ItemList items_;
};

}  // namespace

void SendUserEvent(const std::shared_ptr<Context>& context, const Call& call) {
  absl::StatusOr<Order> order = ParseOrder(*context, call.request().body);
  if (!order.ok()) {
    call.exchange->Answer(MakeError(order.status()));
    return;
  }
  if (const size_t size = order->draft.payload.size(); size > UserEvent::kPayloadBytesMax) {
    call.exchange->Answer(MakeError("too_large",
                                    absl::StrCat("the payload has ", size, " bytes; at most ",
                                                 UserEvent::kPayloadBytesMax, " are allowed"),
                                    "store the data elsewhere, and send where it is"));
    return;
  }
  context->backend->user_events()->Send(
      std::move(order->draft), [weak = std::weak_ptr<Context>(context), exchange = call.exchange,
                                wanted = order->wanted](const UserEvents::Sent& sent) {
        const auto alive = weak.lock();
        if (alive == nullptr || alive->stopping) return;
        if (!sent.result.status.ok()) {
          exchange->Answer(Refusal(sent.result));
          return;
        }
        std::string id =
            absl::StrCat(alive->backend->self().ToHex(), ":", sent.result.sequence.ToString());
        if (!wanted) {
          exchange->Answer(MakeReply(ToJson(SendAnswer{std::move(id), {}, {}, {}, {}})));
          return;
        }
        const auto receipts =
            std::make_shared<Receipts>(weak, exchange, *wanted, std::move(id), sent);
        alive->slices.Add(exchange, [receipts] { return receipts->Step(); });
      });
}

void ListRetained(const std::shared_ptr<Context>& context, const Call& call) {
  std::optional<Pattern> name;
  if (const std::string* const glob = call.target.Find("name")) {
    absl::StatusOr<Pattern> pattern = Pattern::Glob(*glob);
    if (!pattern.ok()) {
      call.exchange->Answer(MakeError(pattern.status()));
      return;
    }
    name = *std::move(pattern);
  }
  const auto list = std::make_shared<RetainedList>(*context, call.exchange, std::move(name));
  context->slices.Add(call.exchange, [list] { return list->Step(); });
}

absl::StatusOr<Sequence> ParsePlace(const Context& context, const std::string& text) {
  const std::optional<Sequence> place = Sequence::FromString(text);
  if (!place) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", text.substr(0, 100), "' is not the id of an event, such as 3-118"));
  }
  if (*place <= context.backend->user_events()->newest()) return *place;
  return absl::NotFoundError(absl::StrCat("this agent has no event '", text,
                                          "': it comes from another agent, or the data folder is "
                                          "new; begin without an id"));
}

void SetCursor(const std::shared_ptr<Context>& context, const Call& call) {
  UserEvents& events = *context->backend->user_events();
  const absl::StatusOr<CursorPosition> request = ReadRequest<CursorPosition>(call.request().body);
  const absl::StatusOr<Sequence> place =
      request.ok() ? ParsePlace(*context, request->after) : request.status();
  if (!place.ok()) {
    call.exchange->Answer(MakeError(place.status()));
    return;
  }
  if (events.FindCursor(call.subject) == nullptr) {
    call.exchange->Answer(
        MakeError("not_found",
                  absl::StrCat("there is no cursor '", call.subject.substr(0, 100),
                               "'; it never existed, or has expired"),
                  "create it: read events with GET /v1/events?cursor=NAME"));
    return;
  }
  if (const absl::Status moved = events.SetCursor(call.subject, *place); !moved.ok()) {
    call.exchange->Answer(MakeError(moved));
    return;
  }
  call.exchange->Answer(
      MakeReply(ToJson(CursorPosition{events.FindCursor(call.subject)->after.ToString()})));
}

}  // namespace muster::api
