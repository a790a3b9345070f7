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

// Finds out how far all members that are up have had our events. The history may drop those at
// once, so a burst goes as fast as the slowest member (BURSTS.md).
//
// A *round* asks each member for its position, again and again, until all have passed the event
// that was our last at its start. Only a sender that fills its share quickly has rounds.
class Confirmations {
 public:
  static constexpr size_t kAtOnce = 64;  // polls without an answer
  static constexpr int kRoundsInShare = 4;
  static constexpr int kWaitsMax = 8;  // hop times between two passes

  Confirmations(Turn* turn, const View& view, Mailer* mailer, Roster* roster, History* history)
      : turn_(*turn), view_(view), mailer_(*mailer), roster_(*roster), history_(*history) {}

  // Whether all members can confirm.
  bool is_possible() const { return view_.table().level() >= wire::Level::kFourth; }
  // As Port::SetBehind.
  void set_behind(bool is_behind) { is_behind_ = is_behind; }
  bool is_behind() const { return is_behind_; }
  // An own event has left.
  void Count(const UserEvent& event);
  // The sender is refused, so a round is due whatever has been counted.
  void Hurry() { is_due_ = true; }
  void OnPosition(const Source& source, const Position& position);

  TimePoint next() const;
  void Run();

 private:
  struct Open {
    HostId member;
    bool is_done = false;
  };
  bool must_begin() const;
  void Begin();
  // Polls the next members of this pass.
  void Ask(size_t count);
  void End();

  Turn& turn_;
  const View& view_;
  Mailer& mailer_;
  Roster& roster_;
  History& history_;
  bool is_behind_ = false;
  Mark left_;  // our last event that has left
  // What has left since the last round began, or since `counted_at_`.
  size_t events_ = 0;
  size_t bytes_ = 0;
  TimePoint counted_at_;
  bool is_due_ = false;

  Mark goal_;               // of the round
  std::vector<Open> open_;  // sorted
  size_t missing_ = 0;      // of these
  size_t asked_ = 0;        // in this pass
  int waits_ = 1;
  TimePoint ask_at_ = TimePoint::Never();  // never: there is no round
};

}  // namespace muster::core::events
