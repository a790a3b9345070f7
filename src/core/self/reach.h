#pragma once

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/members/view.h"

namespace muster::core {

// Tracks whether peers can reach this member. While no probe arrives, its new incarnations are
// withheld, because they would refute a correct suspicion (README.md, "Reach"). The node must call
// BeginCall() before it processes each input.
class Reach : public Part {
 public:
  // The member counts as unreachable after this many periods without an incoming probe.
  static constexpr int64_t kPeriods = 2;

  Reach(Turn* turn, View* view, Gossip* gossip)
      : Part(turn), view_(*view), gossip_(*gossip), reached_at_(turn->now) {}

  void BeginCall();
  // Call this when a probe has arrived, or a peer has accepted our join.
  void OnReached();
  // Records that a peer rejected our join because it could not reach our advertised address. It saw
  // our connection come from `seen_as`.
  void OnRefusal(const Address& seen_as);
  // Returns whether to send a join request to the peer whose message just arrived, so that the peer
  // tests our address. Requests are rate-limited. `is_misheld` means that the peer's record of this
  // member is wrong.
  bool TakeKnock(bool is_misheld);

  bool is_reached() const { return view_.withheld_at() == nullptr; }
  // Returns our source address as seen by the last peer that rejected our join as unreachable, or
  // an unset address if a peer has reached us since.
  const Address& refused_as() const { return refused_as_; }

 private:
  View& view_;
  Gossip& gossip_;
  TimePoint reached_at_;
  TimePoint next_knock_;
  Address refused_as_;
};

}  // namespace muster::core
