#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/api/common/long_text.h"
#include "src/api/handlers.h"
#include "src/api/offer/parts.h"
#include "src/base/strings.h"

// GET /v1/history

namespace muster::api {
namespace {

// The answer, written one event at a time.
class EventList {
 public:
  EventList(std::shared_ptr<Exchange> exchange, std::vector<StreamEvent> events)
      : exchange_(std::move(exchange)), events_(std::move(events)) {}

  // True when the list is complete and sent.
  bool Step() {
    if (next_ < events_.size()) {
      items_.Add(std::exchange(events_[next_++].data, {}));
      return false;
    }
    Reply reply;
    reply.body = absl::Cord("[");
    reply.body.Append(items_.Take());
    reply.body.Append("]\n");
    exchange_->Answer(std::move(reply));
    return true;
  }

 private:
  std::shared_ptr<Exchange> exchange_;
  std::vector<StreamEvent> events_;
  size_t next_ = 0;
  ItemList items_;
};

absl::StatusOr<HistoryQuery> ParseQuery(const Context& context, const RequestTarget& target) {
  HistoryQuery query;
  absl::StatusOr<EventFilter> filter = ParseEventFilter(target);
  if (!filter.ok()) return filter.status();
  query.filter = *std::move(filter);
  if (!query.filter.wants_history()) {
    return absl::InvalidArgumentError(
        "the history has no events of users: read them with GET /v1/events");
  }
  for (const auto& [key, field] :
       {std::pair("since", &query.since_us), std::pair("until", &query.until_us)}) {
    const absl::StatusOr<std::optional<int64_t>> moment = ParseMoment(context, target, key);
    if (!moment.ok()) return moment.status();
    *field = moment->value_or(*field);
  }
  const std::string* const limit = target.Find("limit");
  if (limit != nullptr && (!absl::SimpleAtoi(*limit, &query.max) || query.max == 0)) {
    return absl::InvalidArgumentError(
        absl::StrCat("limit '", limit->substr(0, 100), "' is not a number from 1"));
  }
  query.wants_last = true;
  return query;
}

}  // namespace

absl::StatusOr<std::optional<int64_t>> ParseMoment(const Context& context,
                                                   const RequestTarget& target,
                                                   std::string_view key) {
  const std::string* const text = target.Find(key);
  if (text == nullptr) return std::optional<int64_t>();
  if (const std::optional<int64_t> time = ParseTime(*text)) return time;
  Duration age;
  if (ParseDuration(*text, &age)) {
    return std::optional<int64_t>(context.backend->ToUnixMicros(context.backend->now()) -
                                  age.micros());
  }
  return absl::InvalidArgumentError(
      absl::StrCat(ToAbsl(key), " '", text->substr(0, 100),
                   "' is neither a duration such as 1h, nor a time such as 2026-12-22T18:00:00Z"));
}

void ShowHistory(const std::shared_ptr<Context>& context, const Call& call) {
  absl::StatusOr<HistoryQuery> query = ParseQuery(*context, call.target);
  if (!query.ok()) {
    call.exchange->Answer(MakeError(query.status()));
    return;
  }
  context->backend->history()->Read(
      *std::move(query), [weak = std::weak_ptr<Context>(context), exchange = call.exchange](
                             absl::StatusOr<std::vector<StreamEvent>> events) {
        const auto alive = weak.lock();
        if (alive == nullptr || alive->stopping) return;
        if (!events.ok()) {
          exchange->Answer(MakeError("unavailable", ToStd(events.status().message())));
          return;
        }
        const auto list = std::make_shared<EventList>(exchange, *std::move(events));
        alive->slices.Add(exchange, [list] { return list->Step(); });
      });
}

}  // namespace muster::api
