#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/asking/fragmented_payload.h"
#include "src/core/asking/query_messages.h"
#include "src/core/asking/query_sender.h"
#include "src/core/common/query_report.h"
#include "src/core/guests/guests.h"

namespace muster::core::asking {

// Handles incoming queries, and reports each one to the application at most once, even if the
// request is retransmitted. To detect duplicates, it stores the highest query number for each query
// slot ("lane", see QueryRef) of each querying member. At the memory limit it rejects new queries,
// because evicting a stored number could let a query run twice. Only the querying member
// retransmits. The owner must call Run() at the time that next() returns.
class Responder {
 public:
  // How long the number of an expired query is kept to detect duplicates. No network delays a
  // datagram that long.
  static constexpr Duration kMemory = Duration::Seconds(120);
  // The memory used by one entry of `lanes_`, including its index entries.
  static constexpr size_t kLaneBytes = 320;

  Responder(const GuestTools& tools, QuerySender* mailer) : turn_(tools.turn), mailer_(*mailer) {}

  void On(const HostId& from, const Request& request);
  void On(const HostId& from, const QueryPiece& piece);
  void On(const HostId& from, const Fetch& fetch);
  void Answer(uint64_t id, const QueryResult& result);

  size_t bytes() const { return bytes_; }
  TimePoint next() const { return ends_.next(); }
  void Run();
  void Check() const;

 private:
  // The querying member's id and lane. A lane is a slot that holds one of its queries at a time.
  using Key = std::pair<HostId, uint64_t>;
  enum class Stage : uint8_t { kOver, kReceiving, kRunning, kAnswered };
  struct Lane {
    Stage stage = Stage::kOver;
    bool is_past = false;  // the query's timeout has expired
    uint8_t status = 0;    // QueryResult::Status of the response
    uint32_t exit_code = 0;
    uint64_t number = 0;
    uint64_t id = 0;  // identifies the query to the application, as QueryReport::id
    // Holds the partly received query in stage kReceiving, and our response in stage kAnswered.
    FragmentedPayload parcel;

    size_t bytes() const;
  };

  // Returns the state of the query `ref`, or null if it is unknown or a newer query replaced it.
  Lane* Find(const HostId& from, const QueryRef& ref);
  // Accepts a new query. Returns null if that would exceed the memory limit.
  Lane* Take(const Key& key, const Request& request);
  void ReportIfComplete(const Key& key, Lane* lane);
  void Respond(const HostId& to, const QueryRef& ref, const Lane& lane);
  void Enter(Stage stage, FragmentedPayload parcel, Lane* lane);
  void End(Lane* lane);

  Turn& turn_;
  QuerySender& mailer_;
  std::map<Key, Lane> lanes_;
  LookupMap<uint64_t, Key> running_;  // queries that await Answer(), by QueryReport::id
  // When each query times out or, after the timeout, when its entry in `lanes_` is erased.
  DeadlineHeap<Key> ends_;
  size_t bytes_ = 0;
};

}  // namespace muster::core::asking
