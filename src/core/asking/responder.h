#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/asking/parcel.h"
#include "src/core/asking/query_mailer.h"
#include "src/core/asking/query_messages.h"
#include "src/core/common/query_report.h"
#include "src/core/guests/guests.h"

namespace muster::core::asking {

// The queries of others. The host gets each of them at most once: this part keeps the highest
// number of each lane, and never forgets one to make room. It repeats nothing by itself.
class Responder {
 public:
  // After the end of a lane's last query. No network keeps a datagram that long.
  static constexpr Duration kMemory = Duration::Seconds(120);
  static constexpr size_t kLaneBytes = 320;  // with its entries in the indexes

  Responder(const GuestTools& tools, QueryMailer* mailer) : turn_(tools.turn), mailer_(*mailer) {}

  void On(const HostId& from, const Request& request);
  void On(const HostId& from, const QueryPiece& piece);
  void On(const HostId& from, const Fetch& fetch);
  void Answer(uint64_t id, const QueryResult& result);

  size_t bytes() const { return bytes_; }
  TimePoint next() const { return ends_.next(); }
  void Run();
  void Check() const;

 private:
  using Key = std::pair<HostId, uint64_t>;  // the asking member, and its lane
  enum class Stage : uint8_t { kOver, kReceiving, kRunning, kAnswered };
  struct Lane {
    Stage stage = Stage::kOver;
    bool is_past = false;  // the time of its query
    uint8_t status = 0;    // of the answer
    uint32_t exit_code = 0;
    uint64_t number = 0;
    uint64_t id = 0;  // for the host
    Parcel parcel;    // kReceiving: the query; kAnswered: the answer

    size_t bytes() const;
  };

  // Null unless `ref` names the query that the lane has now.
  Lane* Find(const HostId& from, const QueryRef& ref);
  // Null: there is no room.
  Lane* Take(const Key& key, const Request& request);
  void ReportIfWhole(const Key& key, Lane* lane);
  void Respond(const HostId& to, const QueryRef& ref, const Lane& lane);
  void Enter(Stage stage, Parcel parcel, Lane* lane);
  void End(Lane* lane);

  Turn& turn_;
  QueryMailer& mailer_;
  std::map<Key, Lane> lanes_;
  LookupMap<uint64_t, Key> running_;  // by id
  DeadlineHeap<Key> ends_;            // of a lane's query, then of its memory
  size_t bytes_ = 0;
};

}  // namespace muster::core::asking
