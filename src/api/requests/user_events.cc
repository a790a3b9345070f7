#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/api/http/long_text.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/pattern.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/drafts.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"

// Sends user events, and lists the retained ones.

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
    return Error(errors::kBadField,
                 absl::StrCat("wait '", text,
                              "' is not all, a number such as 3, or a percentage such as 90%"));
  }
};

// What a request asks for.
struct Sending {
  core::events::Draft draft;
  std::optional<Wanted> wanted;  // unset: no receipts
};

absl::Status ReadWait(const Context& context, const SendRequest& request, Sending* order) {
  if (!request.wait) {
    if (!request.timeout) return absl::OkStatus();
    return Error(errors::kBadField,
                 "timeout requires wait, because without wait the agent responds immediately");
  }
  MUSTER_ASSIGN_OR_RETURN(order->wanted, Wanted::Parse(*request.wait));
  Duration& patience = order->draft.patience;
  patience = kReceiptsFor;
  const Duration longest = context.limits.wait_max;
  if (request.timeout && (!ParseDuration(*request.timeout, &patience) ||
                          patience <= Duration::Zero() || patience > longest)) {
    return Error(errors::kBadField,
                 absl::StrCat("timeout '", *request.timeout, "' is not a duration of at most ",
                              FormatDuration(longest)));
  }
  const size_t up = context.backend.status().up();
  // Nobody can wait for more members than there are.
  order->draft.receipts = std::clamp<size_t>(order->wanted->Of(up), 1, std::max<size_t>(up, 1));
  return absl::OkStatus();
}

absl::StatusOr<Sending> ParseSending(const Context& context, const std::string& body) {
  MUSTER_ASSIGN_OR_RETURN(auto request, ReadRequest<SendRequest>(body));
  Sending order;
  MUSTER_RETURN_IF_ERROR(ReadWait(context, request, &order));
  MUSTER_ASSIGN_OR_RETURN(
      core::events::Draft draft,
      DraftOf({std::move(request.name), std::move(request.payload),
               std::move(request.payload_base64), std::move(request.key), request.retain}));
  draft.receipts = order.draft.receipts;
  draft.patience = order.draft.patience;
  order.draft = std::move(draft);
  return order;
}

// Members from which no receipt was expected.
std::vector<MemberStatus> Absent(const Backend& backend, const UserEvents::Sent& sent) {
  const std::set<HostId> missing(sent.missing.begin(), sent.missing.end());
  std::vector<MemberStatus> absent;
  for (size_t i = 0; i < backend.size(); ++i) {
    const core::MemberView member = backend.view(i);
    if (member.state != wire::State::kFailed || missing.contains(member.id())) continue;
    absent.push_back(StatusOf(backend, member.id()));
  }
  return absent;
}

Outcome AnswerSent(const Backend& backend, Call& call, const std::optional<Wanted>& wanted,
                   const UserEvents::Sent& sent) {
  if (!sent.result.status.ok()) return RefusalOf(sent.result);
  SendAnswer answer;
  if (!sent.unsaved.empty()) {
    call.WarnOfUnsaved(sent.unsaved);
    answer.unsaved = true;
  }
  answer.id = EventId(backend.self().ToHex(), sent.result.sequence);
  if (!wanted) return MakeReply(std::move(answer));
  const size_t received = sent.expected - std::min(sent.expected, sent.missing.size());
  answer.enough = received >= wanted->Of(sent.expected);
  answer.received = static_cast<int64_t>(received);
  answer.expected = static_cast<int64_t>(sent.expected);
  answer.missing.emplace();
  if (auto absent = Absent(backend, sent); !absent.empty()) answer.absent = std::move(absent);
  const auto shape = [&backend](const HostId& id) { return StatusOf(backend, id); };
  return call.List(sent.missing, shape, std::move(answer), &SendAnswer::missing);
}

}  // namespace

// It takes or refuses the event at once. The JavaScript client relies on that for its order.
Outcome SendUserEvent(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(Sending order, ParseSending(context, call.request().body));
  const auto then = [&context, &call, wanted = order.wanted](const UserEvents::Sent& sent) {
    return AnswerSent(context.backend, call, wanted, sent);
  };
  context.backend.user_events()->Send(std::move(order.draft), call.Later(then));
  return kLater;
}

Outcome ListRetained(Context& context, Call& call) {
  std::optional<Pattern> name;
  if (const std::string* const glob = call.target().Find("name")) {
    MUSTER_ASSIGN_OR_RETURN(name, Pattern::Glob(*glob));
  }
  RetainedAnswer frame;
  if (std::string warning = context.backend.warning(standing::List::kValues); !warning.empty()) {
    frame.warning = std::move(warning);
  }
  return call.InSteps([&context, name, frame, events = context.backend.user_events()->retained(),
                       items = ItemList(&context.blocks), next = size_t{0}]() mutable -> Outcome {
    if (next == events.size()) return items.AsReply(frame, &RetainedAnswer::events);
    const UserEvent& event = *events[next++];
    if (name && !name->Matches(event.name)) return kLater;
    items.Add(DumpJson(ToJson(RetainedShape(context.backend, event))));
    return kLater;
  });
}

}  // namespace muster::api
