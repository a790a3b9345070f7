#pragma once

#include <cstdint>
#include <vector>

#include "src/base/user_event.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/retained.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// Fetches all values of a peer over one stream, and gives ours to others (SCALE.md). The receiver
// asks for a few pages at a time, so it sets the pace, and the giver keeps no state.
class Transfer {
 public:
  static constexpr int kPagesAtOnce = 2;
  // A member that lacks fewer values pulls them one by one.
  static constexpr size_t kLackMin = 32;
  static constexpr size_t kLackShare = 8;  // ... or fewer than an eighth
  // So does one whose streams have brought nothing so often.
  static constexpr int kTriesMax = 2;
  static constexpr Duration kPatience = Duration::Seconds(4);

  Transfer(const GuestTools& tools, const MarkTable& marks, const Retained& retained)
      : tools_(tools), marks_(marks), retained_(retained) {}

  // A peer has so many values. False: a transfer is not worth it.
  bool Begin(const HostId& peer, uint64_t theirs);
  // A comparison has reached its end, so the next transfer is for a new lack.
  void Reset();
  bool is_active() const { return tools_.streams.Find(stream_) != nullptr; }
  StreamId stream() const { return stream_; }
  // Returns the values, and asks for more.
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
  uint64_t after_ = 0;  // a new stream goes on here
  int tries_ = 0;
  TimePoint late_at_;
};

}  // namespace muster::core::events
