#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/asking/parcel.h"
#include "src/core/asking/query_mailer.h"
#include "src/core/asking/query_messages.h"
#include "src/core/asking/query_port.h"
#include "src/core/common/query_report.h"
#include "src/core/guests/guests.h"

namespace muster::core::asking {

// One query of this member, until each of its members has a result. It sends a member one thing at
// a time: the request, or a batch of pieces. After any silence it sends the request again, and the
// response tells it how to go on.
class OpenQuery {
 public:
  // A member is asked at least so often before the time is over, unless round trips are too long.
  // At 30 % loss, all of them fail once in 10^11 times.
  static constexpr int64_t kTriesMin = 40;
  static constexpr Duration kWaitMax = Duration::Seconds(1);

  // `ref`: its lane and number.
  OpenQuery(const GuestTools& tools, QueryMailer* mailer, const QueryRef& ref, Query query);

  uint64_t id() const { return id_; }
  bool Is(const QueryRef& ref) const { return ref.lane == ref_.lane && ref.number == ref_.number; }

  void On(const HostId& from, const Progress& progress);
  void On(const HostId& from, const Reply& reply);
  void On(const HostId& from, const AnswerPiece& piece);

  // Each serves one member. False: none is due. Without a response, the next try comes after
  // `hop_time` at the earliest.
  bool SendRequest(Duration hop_time);
  size_t SendBatch(Duration hop_time);  // returns the number of pieces; 0: none is due
  TimePoint next_request() const { return due_.next(); }
  bool has_batch() const { return !line_.empty(); }
  size_t pieces_under_way() const { return pieces_; }

  // When End() is due.
  TimePoint end() const { return open_ == 0 ? began_ : until_; }
  // Reports all members that have no result, and the end.
  void End();

  size_t bytes() const;
  void Check() const;

 private:
  using Status = QueryResult::Status;
  enum class Stage : uint8_t { kRequest, kInLine, kBatch, kDone };
  struct LongAnswer {
    QueryResult result;  // without its texts
    Parcel parcel;
  };
  struct Member {
    HostId id;
    uint64_t boot = 0;   // of the run that is asked; 0: it has not been asked yet
    uint64_t stamp = 0;  // of what was sent last
    Stage stage = Stage::kRequest;
    Status so_far = Status::kSilent;  // its result if the time ended now
    uint8_t silences = 0;             // in a row
    uint8_t batch = 0;                // kBatch: its number of pieces
    Parcel::Pieces wanted = {};       // of the query
    std::unique_ptr<LongAnswer> answer = nullptr;
  };

  // Takes note of a response. Null: it is of no use.
  Member* Hear(const HostId& from, const QueryRef& ref);
  // False, with a result, if the member cannot answer.
  bool CanAnswer(Member* member);
  // Notes that something is sent now, and when to stop waiting for the response.
  QueryRef Stamp(Member* member, Stage stage, Duration hop_time);
  void Enter(Stage stage, Member* member);
  // For a response after which a batch is needed.
  void LineUp(Member* member, const QueryRef& ref);
  void Finish(Member* member, QueryResult result);
  uint32_t IndexOf(const Member* member) const;

  GuestTools tools_;
  QueryMailer& mailer_;
  const QueryRef ref_;
  const uint64_t id_;
  const Parcel parcel_;
  const TimePoint began_;
  const TimePoint until_;
  std::vector<Member> members_;  // sorted by id
  DeadlineHeap<uint32_t> due_;   // kRequest and kBatch: when to send the request
  std::deque<uint32_t> line_;    // kInLine
  size_t open_ = 0;              // members without a result
  size_t pieces_ = 0;            // of the members in kBatch
  size_t long_bytes_ = 0;        // of all long answers that were admitted
};

}  // namespace muster::core::asking
