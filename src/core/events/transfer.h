#pragma once

#include <cstdint>
#include <vector>

#include "src/base/user_event.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/retained.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// Downloads all retained values from a peer over one TCP stream, which is faster than requesting
// many values individually (SCALE.md). This class also serves the downloads of other members. The
// receiver requests a few pages at a time, so it sets the pace and the sender keeps no state. The
// owner must call Run() at the time that next() returns.
class Transfer {
 public:
  static constexpr int kPagesAtOnce = 2;
  // A bulk download starts only if this member lacks at least kLackMin values, and at least
  // 1/kLackShare of the number of values that the peer has.
  static constexpr size_t kLackMin = 32;
  static constexpr size_t kLackShare = 8;
  // After this many TCP connections in a row have delivered nothing, the bulk download is
  // abandoned, and values are requested individually.
  static constexpr int kTriesMax = 2;
  static constexpr Duration kPatience = Duration::Seconds(4);

  Transfer(const GuestTools& tools, const MarkTable& marks, const Retained& retained)
      : tools_(tools), marks_(marks), retained_(retained) {}

  // Starts to download all retained values from `peer`, which has `theirs` values. Returns false if
  // the caller should request values individually instead, for example because few are missing.
  bool Begin(const HostId& peer, uint64_t theirs);
  // Makes the next transfer start from the first value. Call it when a comparison of version
  // vectors with a peer has finished.
  void Reset();
  bool is_active() const { return tools_.streams.Find(stream_) != nullptr; }
  StreamId stream() const { return stream_; }
  // Returns the values in the page, and requests further pages if needed.
  std::vector<UserEventRef> OnPage(const Page& page);
  void OnAsk(StreamId stream, const PageAsk& ask);

  TimePoint next() const { return is_active() ? late_at_ : TimePoint::Never(); }
  void Run();

 private:
  Page PageAfter(uint64_t after) const;
  template <typename Message>
  void Send(StreamId stream, Message message);

  GuestTools tools_;
  const MarkTable& marks_;
  const Retained& retained_;
  StreamId stream_ = 0;
  uint64_t after_ = 0;  // the key hash up to which values were received; a retry resumes there
  int tries_ = 0;
  TimePoint late_at_;
};

}  // namespace muster::core::events
