#pragma once

#include <cstddef>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/events/history.h"
#include "src/core/events/mailer.h"
#include "src/core/events/messages.h"
#include "src/core/events/roster.h"
#include "src/core/members/view.h"

namespace muster::core::events {

// Provides flow control by tracking which locally published events all live members have received
// ("confirmed"). Each sender has a quota in History, the buffer of recent events. Confirmed events
// can be evicted immediately to free that quota, so a burst of events runs at the pace of the
// slowest member (BURSTS.md).
//
// A polling round asks the members repeatedly, until all have received the last event that was sent
// before the round began. Rounds run only while this member uses up its quota quickly. The owner
// must call Run() at the time that next() returns.
class Confirmations {
 public:
  static constexpr size_t kAtOnce = 64;  // the number of members that are polled concurrently
  static constexpr int kRoundsInShare = 4;
  // The longest pause before unconfirmed members are polled again, in retransmission timeouts.
  static constexpr int kWaitsMax = 8;

  Confirmations(Turn* turn, const View& view, Mailer* mailer, Roster* roster, History* history)
      : turn_(*turn), view_(view), mailer_(*mailer), roster_(*roster), history_(*history) {}

  // Returns whether every member runs a version that can confirm which events it has received.
  bool is_possible() const { return view_.table().level() >= wire::Level::kFourth; }
  // Records whether this host has a backlog of events to write to disk. During a backlog, this host
  // does not confirm the receipt of events, which makes their senders slow down.
  void set_behind(bool is_behind) { is_behind_ = is_behind; }
  bool is_behind() const { return is_behind_; }
  // Call this for each locally published event that is sent. Once enough events or bytes have been
  // counted, the members are polled for what they have received.
  void Count(const UserEvent& event);
  // Schedules a poll of which events the members have received, even if few events were sent. Call
  // it when flow control has rejected an event, because confirmed events free buffer space.
  void Hurry() { is_due_ = true; }
  void OnPosition(const Source& source, const Position& position);

  TimePoint next() const;
  void Run();

 private:
  struct Open {
    HostId member;
    bool is_done = false;
    Sequence latest = {};  // the last of our events that it has received
  };
  bool must_begin() const;
  void Begin();
  // Asks up to `count` more members of `open_` whether they have received our events up to `goal_`.
  void Ask(size_t count);
  void End();

  Turn& turn_;
  const View& view_;
  Mailer& mailer_;
  Roster& roster_;
  History& history_;
  bool is_behind_ = false;
  Mark left_;  // the last local event that was sent
  // The events and bytes sent since `counted_at_`. Each polling round resets these counters.
  size_t events_ = 0;
  size_t bytes_ = 0;
  TimePoint counted_at_;
  bool is_due_ = false;

  Mark goal_;               // the event that members must confirm in this polling round
  std::vector<Open> open_;  // the members to poll, sorted by id
  size_t missing_ = 0;      // the number of members in `open_` that have yet to confirm `goal_`
  size_t asked_ = 0;        // the index in `open_` of the next member to poll
  int waits_ = 1;
  TimePoint ask_at_ = TimePoint::Never();  // when to poll next; Never() between polling rounds
};

}  // namespace muster::core::events
