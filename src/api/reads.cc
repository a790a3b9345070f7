#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "src/api/common/long_text.h"
#include "src/api/context/reading.h"
#include "src/api/filter.h"
#include "src/api/handlers.h"
#include "src/api/metrics.h"
#include "src/api/offer/lookup.h"
#include "src/base/hash.h"

// Reads of the member table. Their ETags are weak: answers with the same ETag can differ in
// measured values, such as round trips, traffic and loop lag.

namespace muster::api {
namespace {

void AddToTag(const Member& member, std::string_view shown, Digest* tag) {
  tag->Add(member.id.hi);
  tag->Add(member.id.lo);
  tag->Add(member.incarnation.raw());
  tag->Add(static_cast<uint64_t>(member.state));
  tag->Add(static_cast<uint64_t>(member.health));
  tag->Add(static_cast<uint64_t>(member.rtt > Duration::Zero()));
  tag->Add(shown);
}

// The answer to GET /v1/members, written one member at a time.
class MemberList {
 public:
  MemberList(const Backend& backend, const Call& call, std::shared_ptr<const MemberFilter> filter)
      : call_(call),
        filter_(std::move(filter)),
        version_(backend.version()),
        frame_(MembersShape(backend)),
        members_(backend, filter_->first_name()) {
    tag_.Add(version_);
  }

  // True when the list is complete and sent.
  bool Step() {
    if (!members_.Sort()) return false;
    const Listed* next = members_.Next();
    if (next != nullptr &&
        !(filter_->IsAfterCursor(next->member) && filter_->Matches(next->member, next->shown))) {
      return false;
    }
    if (next != nullptr && size_ < filter_->limit()) {
      ++size_;
      last_ = next->member;
      AddToTag(last_, next->shown, &tag_);
      items_.Add(DumpJson(MemberShape(last_, next->shown)));
      return false;
    }
    if (next != nullptr)
      frame_[KeyOf(&MembersAnswer::next_cursor)] = MemberFilter::CursorAfter(last_);
    Reply reply;
    reply.body = items_.PutInto(DumpJson(frame_) + "\n", KeyOf(&MembersAnswer::members));
    reply.etag = TagOf(tag_);
    AnswerRead(call_, version_, std::move(reply));
    return true;
  }

 private:
  Call call_;
  std::shared_ptr<const MemberFilter> filter_;
  uint64_t version_;
  Json frame_;
  MemberWalk members_;
  Digest tag_;
  ItemList items_;
  size_t size_ = 0;
  Member last_;
};

void AnswerMember(Context& context, const Call& call) {
  const Backend& backend = *context.backend;
  const absl::StatusOr<size_t> index = FindMember(backend, call.subject);
  if (!index.ok()) {
    call.exchange->Answer(MemberError(index.status()));
    return;
  }
  const Member member = backend.member(*index);
  const std::string shown = backend.DisplayName(*index);
  Reply reply = MakeReply(MemberShape(member, shown));
  Digest tag;
  tag.Add(backend.version());
  AddToTag(member, shown, &tag);
  reply.etag = TagOf(tag);
  AnswerRead(call, backend.version(), std::move(reply));
}

void AnswerStatus(Context& context, const Call& call) {
  StatusAnswer status = StatusShape(*context.backend, context.addresses, context.changed);
  Reply reply = MakeReply(ToJson(status));
  status.traffic = {};
  status.fault.reset();
  status.loop_lag_ms = {};
  for (StrangerAnswer& stranger : status.encryption.strangers) {
    stranger.last.clear();
    stranger.count = 0;
  }
  // The ETag leaves out the datastore's counters and the times of its operations.
  StoreAnswer store;
  store.url = status.store.url;
  store.state = status.store.state;
  store.error = status.store.error;
  store.since = status.store.since;
  store.unsealed_rows = status.store.unsealed_rows;
  status.store = std::move(store);
  Digest tag;
  tag.Add(DumpJson(ToJson(std::move(status))));
  reply.etag = TagOf(tag);
  AnswerRead(call, context.backend->version(), std::move(reply));
}

}  // namespace

void ListMembers(const std::shared_ptr<Context>& context, const Call& call) {
  absl::StatusOr<MemberFilter> parsed = MemberFilter::Parse(call.target);
  if (!parsed.ok()) {  // a bad filter is reported at once, even with `wait`
    call.exchange->Answer(MakeError(parsed.status()));
    return;
  }
  const auto filter = std::make_shared<const MemberFilter>(*std::move(parsed));
  Read(context, call, Subject::kMembers, [filter](Context& owner, const Call& read) {
    const auto list = std::make_shared<MemberList>(*owner.backend, read, filter);
    owner.slices.Add(read.exchange, [list] { return list->Step(); });
  });
}

void ShowMember(const std::shared_ptr<Context>& context, const Call& call) {
  Read(context, call, Subject::kMembers, AnswerMember);
}

void ShowStatus(const std::shared_ptr<Context>& context, const Call& call) {
  Read(context, call, Subject::kMembers, AnswerStatus);
}

void ShowLive(const std::shared_ptr<Context>&, const Call& call) {
  call.exchange->Answer(MakeReply(ToJson(LiveAnswer())));
}

void ShowReady(const std::shared_ptr<Context>& context, const Call& call) {
  const StatusView status = context->backend->status();
  const std::vector<std::string> reasons = ReasonsNotReady(*context->backend, status);
  Reply reply = MakeReply(ToJson(ReadyAnswer{reasons.empty(), reasons, Warnings(status)}));
  reply.status = reasons.empty() ? 200 : 503;
  call.exchange->Answer(std::move(reply));
}

void ShowMetrics(const std::shared_ptr<Context>& context, const Call& call) {
  Reply reply;
  reply.body = MetricsText(*context->backend, context->event_counts, context->certificate());
  reply.content_type = kMetricsContentType;
  call.exchange->Answer(std::move(reply));
}

}  // namespace muster::api
