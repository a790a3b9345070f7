#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "src/api/context/call.h"
#include "src/api/context/edition.h"
#include "src/api/context/roster.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/member_list.h"
#include "src/api/requests/metrics.h"
#include "src/api/requests/routes.h"
#include "src/base/hash.h"
#include "src/base/status_macros.h"

// Reads of the member table. Their ETags are weak: answers with the same ETag can differ in
// measured values, such as round trips, traffic and loop lag.

namespace muster::api {
namespace {

// For short answers, which are made anew for each read. Readers that wake together share one.
class ShortEditor : public Editor {
 public:
  ShortEditor(const Backend& backend, std::function<void(Edition&)> write)
      : backend_(backend), write_(std::move(write)) {}

  std::shared_ptr<Edition> Current(const Request*) override {
    auto edition = std::make_shared<Edition>();
    edition->version = backend_.version();
    write_(*edition);
    return edition;
  }
  size_t bytes() const override { return 0; }

 private:
  const Backend& backend_;
  std::function<void(Edition&)> write_;
};

Outcome ReadShort(Context& context, Call& call, const std::string& key,
                  const std::function<void(Edition&)>& write) {
  return call.Read(context.topics.Find(key, Subject::kMembers, [&] {
    return std::make_unique<ShortEditor>(context.backend, write);
  }));
}

void WriteMember(const Backend& backend, const std::string& name, Edition& edition) {
  if (std::optional<MemberAnswer> superseded = SupersededShape(backend, name)) {
    edition.news = 0;
    return edition.Finish(MakeReply(*std::move(superseded)), 0);
  }
  const absl::StatusOr<size_t> index = FindMember(backend, name);
  if (!index.ok()) {
    edition.news = static_cast<uint64_t>(index.status().code());
    return edition.Finish(MemberError(index.status()), 0);
  }
  const core::MemberView member = backend.view(*index);
  const std::string shown = backend.DisplayName(*index);
  edition.news = NewsOf(backend, member, shown);
  edition.Finish(MakeReply(MemberShape(backend, member, shown)), TagOf(edition.news, member));
}

void WriteStatus(const Context& context, Edition& edition) {
  StatusAnswer status = StatusShape(context.backend, context.addresses, context.changed);
  Reply reply = MakeReply(status);
  status.traffic = {};
  status.fault.reset();
  for (FindingAnswer& each : *status.findings) each.finding.clear();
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
  edition.news = edition.version;  // the status shows it
  edition.Finish(std::move(reply), tag.value());
}

}  // namespace

Outcome ListMembers(Context& context, Call& call) {
  // A bad filter is reported at once, even with `wait`.
  MUSTER_ASSIGN_OR_RETURN(const MemberFilter filter, MemberFilter::Parse(call.target().query));
  return call.Read(MemberTopic(context, call.target().query, filter));
}

Outcome ShowMember(Context& context, Call& call) {
  return ReadShort(context, call, "members/" + call.subject(),
                   std::bind_front(WriteMember, std::cref(context.backend), call.subject()));
}

Outcome ShowStatus(Context& context, Call& call) {
  return ReadShort(context, call, "status", std::bind_front(WriteStatus, std::cref(context)));
}

Outcome ShowLive(Context&, Call&) { return MakeReply(LiveAnswer()); }

Outcome ShowReady(Context& context, Call&) {
  const ReadyAnswer answer = ReadyShape(context.backend);
  Reply reply = MakeReply(answer);
  reply.status = answer.ready ? 200 : 503;
  return reply;
}

Outcome ShowMetrics(Context& context, Call&) {
  const std::string text =
      MetricsText(context.backend, context.event_counts, context.certificate(), LimitUses(context),
                  context.queries, context.consul_requests);
  return Reply{.body = absl::Cord(text), .content_type = kMetricsContentType};
}

}  // namespace muster::api
