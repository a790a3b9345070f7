#include <string>
#include <utility>

#include "src/api/context/call.h"
#include "src/api/http/long_text.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/offer/standing.h"
#include "src/api/requests/metrics.h"
#include "src/api/requests/routes.h"
#include "src/base/hash.h"
#include "src/base/status_macros.h"

// Reads of the member table. Their ETags are weak: answers with the same ETag can differ in
// measured values, such as round trips, traffic and loop lag.

namespace muster::api {
namespace {

void AddToTag(const core::MemberView& member, std::string_view shown, Digest* tag) {
  tag->Add(member.id().hi);
  tag->Add(member.id().lo);
  tag->Add(member.incarnation.raw());
  tag->Add(static_cast<uint64_t>(member.state));
  tag->Add(static_cast<uint64_t>(member.health));
  tag->Add(static_cast<uint64_t>(member.srtt_us8 > 0));
  tag->Add(shown);
}

// The answer to GET /v1/members, written one member at a time.
class MemberList {
 public:
  MemberList(const Backend& backend, const Call& call, MemberFilter filter)
      : backend_(backend), call_(call), filter_(std::move(filter)) {
    tag_.Add(frame_.version);
  }

  Outcome operator()() {
    if (!members_.Sort()) return kLater;
    const Listed* next = members_.Next();
    if (next != nullptr) {
      const auto& [member, shown] = *next;
      if (!filter_.IsAfterCursor(member) || !filter_.Matches(member, shown)) return kLater;
      if (size_++ < filter_.limit()) {
        last_ = member;
        AddToTag(member, shown, &tag_);
        items_.Add(DumpJson(MemberShape(backend_, member, shown)));
        return kLater;
      }
      frame_.next_cursor = MemberFilter::CursorAfter(last_);
    }
    return call_.Versioned(frame_.version, tag_, items_.AsReply(frame_, &MembersAnswer::members));
  }

 private:
  const Backend& backend_;
  const Call& call_;
  MemberFilter filter_;
  MembersAnswer frame_ = MembersShape(backend_);
  MemberWalk members_{backend_, filter_.first_name()};
  Digest tag_;
  ItemList items_;
  size_t size_ = 0;
  core::MemberView last_;
};

Reply MemberReply(const Backend& backend, const Call& call) {
  const absl::StatusOr<size_t> index = FindMember(backend, call.subject());
  if (!index.ok()) return MemberError(index.status());
  const core::MemberView member = backend.view(*index);
  const std::string shown = backend.DisplayName(*index);
  Digest tag;
  tag.Add(backend.version());
  AddToTag(member, shown, &tag);
  return call.Versioned(backend.version(), tag, MakeReply(MemberShape(backend, member, shown)));
}

Reply StatusReply(const Context& context, const Call& call) {
  StatusAnswer status = StatusShape(context.backend, context.addresses, context.changed);
  Reply reply = MakeReply(status);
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
  return call.Versioned(context.backend.version(), tag, std::move(reply));
}

}  // namespace

Outcome ListMembers(Context& context, Call& call) {
  // A bad filter is reported at once, even with `wait`.
  MUSTER_ASSIGN_OR_RETURN(const MemberFilter filter, MemberFilter::Parse(call.target().query));
  return call.AfterChange(Subject::kMembers, [&context, &call, filter] {
    return call.InSteps(MemberList(context.backend, call, filter));
  });
}

Outcome ShowMember(Context& context, Call& call) {
  return call.AfterChange(Subject::kMembers, [&] { return MemberReply(context.backend, call); });
}

Outcome ShowStatus(Context& context, Call& call) {
  return call.AfterChange(Subject::kMembers, [&] { return StatusReply(context, call); });
}

Outcome ShowLive(Context&, Call&) { return MakeReply(LiveAnswer()); }

Outcome ShowReady(Context& context, Call&) {
  const ReadyAnswer answer = Readiness(context.backend, context.backend.status());
  Reply reply = MakeReply(answer);
  reply.status = answer.ready ? 200 : 503;
  return reply;
}

Outcome ShowMetrics(Context& context, Call&) {
  const std::string text =
      MetricsText(context.backend, context.event_counts, context.certificate());
  return Reply{.body = absl::Cord(text), .content_type = kMetricsContentType};
}

}  // namespace muster::api
