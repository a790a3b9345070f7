#pragma once

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/members/view.h"

namespace muster::core {

// Knows whether others reach this member. While no probe arrives, they hear no new incarnation of
// it, because they would take that for an answer (README.md, "Reach").
class Reach : public Part {
 public:
  // One probe is due in each period.
  static constexpr int64_t kPeriods = 2;

  Reach(Turn* turn, View* view, Gossip* gossip)
      : Part(turn), view_(*view), gossip_(*gossip), reached_at_(turn->now) {}

  void BeginCall();
  // A probe has arrived, or a door has admitted us.
  void OnReached();
  // A door did not reach our address. Our connection came from `seen_as`.
  void OnRefusal(const Address& seen_as);
  // Whether to ask the member that we have just heard to test our address, at its door.
  // `is_misheld`: it is wrong about us.
  bool TakeKnock(bool is_misheld);

  bool is_reached() const { return view_.withheld_at() == nullptr; }
  // Unset: no door has refused us since we were last reached.
  const Address& refused_as() const { return refused_as_; }

 private:
  View& view_;
  Gossip& gossip_;
  TimePoint reached_at_;
  TimePoint next_knock_;
  Address refused_as_;
};

}  // namespace muster::core
