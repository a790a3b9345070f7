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

// Tracks one outgoing query until every target member has a result. Each target has at most one
// transmission outstanding: the request, or a batch of fragments. After a timeout, the request is
// repeated, and the response shows where to resume. The owner must call End() at end().
class OpenQuery {
 public:
  // The minimum number of attempts per member within the query's timeout, unless round trips are
  // too long. At 30% packet loss, the probability that every attempt fails is about 10^-11.
  static constexpr int64_t kTriesMin = 40;
  static constexpr Duration kWaitMax = Duration::Seconds(1);

  // `ref` identifies this query in all of its messages. The caller assigns it.
  OpenQuery(const GuestTools& tools, QuerySender* mailer, const QueryRef& ref, Query query);

  uint64_t id() const { return id_; }
  bool Is(const QueryRef& ref) const { return ref.lane == ref_.lane && ref.number == ref_.number; }

  void On(const HostId& from, const Progress& progress);
  void On(const HostId& from, const Reply& reply);
  void On(const HostId& from, const AnswerPiece& piece);

  // Sends the request to the next member that is due, and returns false if there is none.
  // `hop_time` is the minimum retransmission timeout.
  bool SendRequest(Duration hop_time);
  // Sends a batch of query fragments to the next waiting member, or requests a batch of its
  // response fragments. Returns the number of fragments, or 0 if no member is waiting.
  size_t SendBatch(Duration hop_time);
  TimePoint next_request() const { return due_.next(); }
  bool has_batch() const { return !line_.empty(); }
  size_t pieces_under_way() const { return pieces_; }

  // Returns when to call End(): at the timeout, or immediately once every member has a result.
  TimePoint end() const { return open_ == 0 ? began_ : until_; }
  // Reports the last known status of each member that has no result yet, and then kEnd.
  void End();

  size_t bytes() const;
  void Check() const;

 private:
  using Status = QueryResult::Status;
  enum class Stage : uint8_t { kRequest, kInLine, kBatch, kDone };
  struct LongAnswer {
    QueryResult result;  // `data` and `detail` are set after reassembly
    FragmentedPayload parcel;
  };
  struct Member {
    HostId id;
    uint64_t boot = 0;   // identifies the queried process; 0 before the first request
    uint64_t stamp = 0;  // QueryRef::stamp of the last transmission
    Stage stage = Stage::kRequest;
    Status so_far = Status::kSilent;        // the result if the query timed out now
    uint8_t silences = 0;                   // the exponent of the retry back-off
    uint8_t batch = 0;                      // fragments in flight during kBatch
    FragmentedPayload::Pieces wanted = {};  // query fragments that the member lacks
    std::unique_ptr<LongAnswer> answer = nullptr;
  };

  // Records the round-trip time of a response. Returns its sender, or null if that member was not
  // queried or already has a result.
  Member* Hear(const HostId& from, const QueryRef& ref);
  // If the member is down or too old for queries, reports that result and returns false.
  bool CanAnswer(Member* member);
  // Starts the retransmission timer, and returns the header for the message that is sent now.
  QueryRef Stamp(Member* member, Stage stage, Duration hop_time);
  void Enter(Stage stage, Member* member);
  // Queues the member for its next batch of fragments, unless the response `ref` is outdated.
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
  std::deque<uint32_t> line_;    // members waiting for a batch (kInLine)
  size_t open_ = 0;              // members without a result
  size_t pieces_ = 0;            // fragments in flight, over all members
  size_t long_bytes_ = 0;        // total size of the accepted fragmented responses
};

}  // namespace muster::core::asking
