#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/common/long_text.h"
#include "src/api/handlers.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/shapes.h"
#include "src/base/strings.h"

// Lists and removes rows of the datastore.

namespace muster::api {
namespace {

// Below the default --timeout of the commands (10 s), above PresenceStore::kOperationBudget (5 s).
constexpr Duration kStoreFor = Duration::Seconds(9);

const char* HintFor(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kUnauthenticated:
    case absl::StatusCode::kPermissionDenied:
      return "check the user, the password and the user's rights: --datastore, --datastore-file";
    case absl::StatusCode::kResourceExhausted:
      return "make room in the datastore, or try again later";
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kDeadlineExceeded:
      return "check that the datastore runs and answers; the agent works without it";
    default:
      return "see the state of the datastore with 'muster status'";
  }
}

Reply StoreError(const absl::Status& status) {
  return MakeError("unavailable", ToStd(status.message()), HintFor(status));
}

// One request that waits for the datastore. It gets the result, or an error after kStoreFor. Its
// timer and its operations own it, so late results are safe.
class StoreCall {
 public:
  // Null if the request is refused. The client then has its answer already.
  static std::shared_ptr<StoreCall> Begin(const std::shared_ptr<Context>& context,
                                          const std::shared_ptr<Exchange>& exchange) {
    const Presence* presence = context->backend->presence();
    if (presence == nullptr || presence->status().state == store::PresenceStatus::State::kOff) {
      exchange->Answer(
          MakeError("conflict", "this agent has no datastore",
                    "start it with --datastore URL, such as --datastore redis://HOST"));
      return nullptr;
    }
    if (context->presence_calls >= context->limits.presence_calls_max) {
      exchange->Answer(MakeError(
          "busy",
          absl::StrCat(context->presence_calls, " requests are waiting for the datastore already"),
          "try again when one of them has ended"));
      return nullptr;
    }
    auto call = std::make_shared<StoreCall>(context, exchange);
    call->timer_ = context->timers.Set(context->backend->now() + kStoreFor, [call] {
      call->Answer(StoreError(absl::DeadlineExceededError(
          absl::StrCat("the datastore did not answer within ", kStoreFor.seconds(), " s"))));
    });
    return call;
  }
  StoreCall(const std::shared_ptr<Context>& context, std::shared_ptr<Exchange> exchange)
      : context_(context), exchange_(std::move(exchange)) {
    ++context->presence_calls;
  }
  ~StoreCall() {
    if (const auto context = context_.lock()) --context->presence_calls;
  }

  const std::shared_ptr<Exchange>& exchange() const { return exchange_; }
  // Null if the request has its answer, or the server is stopping.
  std::shared_ptr<Context> context() const {
    auto context = context_.lock();
    return answered_ || context == nullptr || context->stopping ? nullptr : context;
  }
  void Answer(Reply reply) {
    if (std::exchange(answered_, true)) return;
    if (const auto context = context_.lock()) context->timers.Cancel(timer_);
    exchange_->Answer(std::move(reply));
  }

 private:
  std::weak_ptr<Context> context_;
  std::shared_ptr<Exchange> exchange_;
  Timers::Id timer_ = 0;
  bool answered_ = false;
};

// Removes rows one after the other, so that a long list does not fill the store's queue.
class Purge : public std::enable_shared_from_this<Purge> {
 public:
  Purge(std::shared_ptr<StoreCall> call, std::string text)
      : call_(std::move(call)), text_(std::move(text)) {}

  void Start(absl::StatusOr<std::vector<store::PresenceRow>> rows) {
    const auto context = call_->context();
    if (context == nullptr) return;
    if (!rows.ok()) {
      call_->Answer(StoreError(rows.status()));
      return;
    }
    const std::optional<HostId> id = HostId::FromHex(text_);
    for (const store::PresenceRow& row : *rows) {
      if (row.record.name == text_ || row.record.id == id) meant_.push_back(row.record);
    }
    if (meant_.empty()) {
      call_->Answer(MakeError("not_found",
                              absl::StrCat("the datastore has no row for '", Shown(), "'"),
                              "list the rows with 'muster presence list'"));
      return;
    }
    Next(*context);
  }

 private:
  std::string Shown() const { return text_.substr(0, 200); }

  void Next(Context& context) {
    if (next_ == meant_.size()) {
      Finish();
      return;
    }
    const store::PresenceRecord& record = meant_[next_];
    context.backend->presence()->Purge(
        record.id, record.incarnation,
        [self = shared_from_this()](const absl::StatusOr<bool>& removed) { self->Ended(removed); });
  }

  void Ended(const absl::StatusOr<bool>& removed) {
    const auto context = call_->context();
    if (context == nullptr) return;
    if (!removed.ok()) {
      const std::string before =
          removed_.empty() ? "" : absl::StrCat("removed ", removed_.size(), " rows, then: ");
      call_->Answer(StoreError(
          absl::Status(removed.status().code(), absl::StrCat(before, removed.status().message()))));
      return;
    }
    if (*removed) {
      const store::PresenceRecord& record = meant_[next_];
      removed_.push_back({Refer(record.name, record.id, record.address),
                          StatusInView(*context->backend, record.id),
                          {}});
    }
    ++next_;
    Next(*context);
  }

  void Finish() {
    if (removed_.empty()) {
      call_->Answer(MakeError(
          "not_found",
          absl::StrCat("the row of '", Shown(), "' is gone, or a newer one has replaced it"),
          "list the rows with 'muster presence list'"));
      return;
    }
    const auto removed = static_cast<int64_t>(removed_.size());
    call_->Answer(MakeReply(ToJson(PurgeAnswer{removed, std::move(removed_)})));
  }

  std::shared_ptr<StoreCall> call_;
  std::string text_;  // name or host id
  std::vector<store::PresenceRecord> meant_;
  size_t next_ = 0;
  std::vector<MemberStatus> removed_;
};

// The answer to GET /v1/presence, written one row at a time.
class RowList {
 public:
  RowList(std::shared_ptr<StoreCall> call, std::vector<store::PresenceRow> rows)
      : call_(std::move(call)), rows_(std::move(rows)) {}

  // True when the list is complete and sent.
  bool Step() {
    const auto context = call_->context();
    if (context == nullptr) return true;
    if (next_ < rows_.size()) {
      items_.Add(DumpJson(RowShape(*context->backend, rows_[next_++])));
      return false;
    }
    const PresenceAnswer frame{StoreShape(*context->backend), {}};
    Reply reply;
    reply.body = items_.PutInto(DumpJson(ToJson(frame)) + "\n", KeyOf(&PresenceAnswer::rows));
    call_->Answer(std::move(reply));
    return true;
  }

 private:
  std::shared_ptr<StoreCall> call_;
  std::vector<store::PresenceRow> rows_;
  size_t next_ = 0;
  ItemList items_;
};

}  // namespace

void ListPresence(const std::shared_ptr<Context>& context, const Call& call) {
  const std::shared_ptr<StoreCall> waiting = StoreCall::Begin(context, call.exchange);
  if (waiting == nullptr) return;
  context->backend->presence()->List(
      [waiting](absl::StatusOr<std::vector<store::PresenceRow>> rows) {
        const auto alive = waiting->context();
        if (alive == nullptr) return;
        if (!rows.ok()) {
          waiting->Answer(StoreError(rows.status()));
          return;
        }
        const auto list = std::make_shared<RowList>(waiting, *std::move(rows));
        alive->slices.Add(waiting->exchange(), [list] { return list->Step(); });
      });
}

void PurgePresence(const std::shared_ptr<Context>& context, const Call& call) {
  std::shared_ptr<StoreCall> waiting = StoreCall::Begin(context, call.exchange);
  if (waiting == nullptr) return;
  const auto purge = std::make_shared<Purge>(std::move(waiting), call.subject);
  context->backend->presence()->List([purge](absl::StatusOr<std::vector<store::PresenceRow>> rows) {
    purge->Start(std::move(rows));
  });
}

}  // namespace muster::api
