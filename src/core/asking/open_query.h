#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/asking/fragmented_payload.h"
#include "src/core/asking/query_messages.h"
#include "src/core/asking/query_port.h"
#include "src/core/asking/query_sender.h"
#include "src/core/common/query_report.h"
#include "src/core/guests/guests.h"

namespace muster::core::asking {

// Tracks one outgoing query, and retransmits lost datagrams until every queried member has a
// result. Each member has at most one transmission outstanding: the request, or a batch of
// fragments. After a timeout, the request is repeated, and the member's response shows where to
// resume. The owner must call SendRequest() and SendBatch() to make progress, and End() at the time
// that end() returns.
class OpenQuery {
 public:
  // Retries are spaced so that each member gets at least this many attempts before the query times
  // out, unless round trips take too long for that. At 30% packet loss, the probability that every
  // attempt fails is about 10^-11.
  static constexpr int64_t kTriesMin = 40;
  static constexpr Duration kWaitMax = Duration::Seconds(1);

  // `ref` identifies this query in all of its messages. The caller assigns it.
  OpenQuery(const GuestTools& tools, QuerySender* mailer, const QueryRef& ref, Query query);

  uint64_t id() const { return id_; }
  bool Is(const QueryRef& ref) const { return ref.lane == ref_.lane && ref.number == ref_.number; }

  void On(const HostId& from, const Progress& progress);
  void On(const HostId& from, const Reply& reply);
  void On(const HostId& from, const AnswerPiece& piece);

  // Sends the query request to one member whose first attempt or retry is due. Returns false if no
  // member is due. `hop_time` is the minimum retransmission timeout.
  bool SendRequest(Duration hop_time);
  // Sends a batch of query fragments to the next waiting member, or requests a batch of its
  // response fragments. Returns the number of fragments, or 0 if no member is waiting.
  size_t SendBatch(Duration hop_time);
  TimePoint next_request() const { return due_.next(); }
  bool has_batch() const { return !line_.empty(); }
  size_t pieces_under_way() const { return pieces_; }

  // Returns when to call End(): at the timeout, or immediately once every member has a result.
  TimePoint end() const { return open_ == 0 ? began_ : until_; }
  // Ends the query. Emits a QueryReport with the last known status of each member that has no
  // result yet, and then a QueryReport of kind kEnd.
  void End();

  size_t bytes() const;
  void Check() const;

 private:
  using Status = QueryResult::Status;
  enum class Stage : uint8_t { kRequest, kInLine, kBatch, kDone };
  struct LongAnswer {
    QueryResult result;  // its `data` and `detail` are filled in once `parcel` is reassembled
    FragmentedPayload parcel;
  };
  struct Member {
    HostId id;
    // The start time of the queried agent process, which is used to detect a restart. It is 0 until
    // the first request is sent.
    uint64_t boot = 0;
    uint64_t stamp = 0;  // QueryRef::stamp of the last transmission
    Stage stage = Stage::kRequest;
    Status so_far = Status::kSilent;  // the result if the query timed out now
    uint8_t silences = 0;             // the exponent of the retry back-off
    uint8_t batch = 0;                // the number of fragments in flight while `stage` is kBatch
    FragmentedPayload::Pieces wanted = {};  // query fragments that the member lacks
    std::unique_ptr<LongAnswer> answer = nullptr;
  };

  // Records the round-trip time of a response from the member `from`. Returns that member's entry,
  // or null if the member was not queried or already has a result.
  Member* Hear(const HostId& from, const QueryRef& ref);
  // Returns whether the member can still respond. If it is down, or its version does not support
  // queries, reports that as the member's result and returns false.
  bool CanAnswer(Member* member);
  // Starts the retransmission timer, and returns the header for the message that is sent now.
  QueryRef Stamp(Member* member, Stage stage, Duration hop_time);
  void Enter(Stage stage, Member* member);
  // Queues the member for its next batch of fragments. `ref` is the header of the member's
  // response. Does nothing if the member is already queued, or if a batch is in flight and the
  // response belongs to an earlier transmission.
  void QueueForBatch(Member* member, const QueryRef& ref);
  void Finish(Member* member, QueryResult result);
  uint32_t IndexOf(const Member* member) const;

  GuestTools tools_;
  QuerySender& mailer_;
  const QueryRef ref_;
  const uint64_t id_;
  const FragmentedPayload fragments_;
  const TimePoint began_;
  const TimePoint until_;
  std::vector<Member> members_;  // sorted by id
  DeadlineHeap<uint32_t> due_;   // when each member's next request is due
  std::deque<uint32_t> line_;    // indexes in `members_` of those waiting for a batch of fragments
  size_t open_ = 0;              // the number of queried members that have no result yet
  size_t pieces_ = 0;            // fragments in flight, over all members
  // The total size of the accepted responses that need several datagrams. It is limited to
  // kLongAnswersBytesMax.
  size_t long_bytes_ = 0;
};

}  // namespace muster::core::asking
