#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/turn.h"
#include "src/core/events/mailer.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/roster.h"

namespace muster::core::events {

// Tracks whether every event published by this process has reached at least one peer, so that the
// member can leave the cluster without losing events. Until Drain() is called, this class only
// observes regular traffic. Afterwards it polls peers, and the owner must call Run() at the time
// that next() returns.
class Handoff {
 public:
  Handoff(Turn* turn, Mailer* mailer, Roster* roster, const MarkTable& marks)
      : turn_(*turn), mailer_(*mailer), roster_(*roster), marks_(marks) {}

  void OnAccepted(const UserEvent& event);
  bool has_undelivered() const { return delivered_ < accepted_; }

  // ---- Evidence of which local events a peer has received ----
  void OnReceived(const UserEvent& event_or_bundle);
  void OnPosition(const Sequence& latest);
  void OnDigest(uint32_t digest);
  void OnMarks(const std::vector<Mark>& marks);

  // Starts to poll the peers one after another, in preparation for leaving the cluster. A polled
  // peer fetches any of our events that it lacks, and reports the last one that it has received.
  void Drain() { poll_at_ = turn_.now; }
  bool is_draining() const { return !poll_at_.is_never(); }
  // Call this before responding to a peer's request for our events. After more than kUdpPolls
  // polls, UDP may be blocked, so this makes the response go over TCP as well.
  void OnPull(const Address& from);

  TimePoint next() const { return has_undelivered() ? poll_at_ : TimePoint::Never(); }
  void Run();

 private:
  static constexpr Duration kPollEvery = Duration::Millis(50);
  // After this many polls, packets are also sent over TCP, in case UDP is blocked.
  static constexpr size_t kUdpPolls = 6;

  Turn& turn_;
  Mailer& mailer_;
  Roster& roster_;
  const MarkTable& marks_;
  Sequence accepted_;
  Sequence delivered_;
  TimePoint poll_at_ = TimePoint::Never();
  size_t polls_ = 0;
};

}  // namespace muster::core::events
