#pragma once

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/common/turn.h"
#include "src/core/gossip/gossip.h"
#include "src/core/members/view.h"

namespace muster::core {

// Tracks whether peers can reach this member. A member that can send but not receive could
// otherwise stay listed as alive, because peers take each higher incarnation number as proof of
// life. While no probes arrive, this class therefore keeps the member from announcing a new
// incarnation number (README.md, "Reach"). The node must call BeginCall() before it processes each
// input.
class Reach : public Part {
 public:
  // This member considers itself unreachable after this many probe periods without being probed.
  static constexpr int64_t kPeriods = 2;

  Reach(Turn* turn, View* view, Gossip* gossip)
      : Part(turn), view_(*view), gossip_(*gossip), reached_at_(turn->now) {}

  void BeginCall();
  // Call this when a probe has arrived, or a peer has accepted our join.
  void OnReached();
  // Records that a peer rejected our join because it could not reach our advertised address.
  // `seen_as` is the source address of our connection, as that peer saw it.
  void OnRefusal(const Address& seen_as);
  // Returns whether this member, while unreachable, should send a join request to the peer whose
  // message just arrived, which makes that peer test our address. Returns true at most once per
  // probe period. Pass `is_misheld` if the peer's record of this member is wrong; the request then
  // does not wait until we have been unreachable for the failure detection timeout.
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
