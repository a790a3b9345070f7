#pragma once

#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/judging/votes.h"
#include "src/core/members/view.h"
#include "src/core/probing/loss_history.h"
#include "src/core/probing/rounds.h"

namespace muster::core {

// Finds members that run but are sick, and bars them. They lose many packets, or fail again and
// again.
class SickList : public Part {
 public:
  SickList(Turn* turn, const View& view, Rounds* rounds, const LossHistory& losses, Claims* claims)
      : Part(turn), view_(view), rounds_(*rounds), losses_(losses), claims_(*claims) {}

  // The loss history of a member has changed.
  void Review(const HostId& id);
  // Another observer says that a member loses many packets.
  void OnLossyVote(const HostId& subject, const HostId& voter);
  void OnChange(const Change& change);
  void Forget(const HostId& id);

  // Whether the member returned so lately that another failure means flapping.
  bool IsFlapping(const HostId& id) const;
  // Declares a member failed, above all refutations of its present run.
  void Bar(const HostId& id, wire::Reason reason);

  void Check() const;

 private:
  void TellObservers(const HostId& id);
  void ConsiderBar(const HostId& id);

  const View& view_;
  Rounds& rounds_;
  const LossHistory& losses_;
  Claims& claims_;
  LossyVotes votes_;
  LookupMap<HostId, TimePoint> told_at_;      // when we last sent a lossy vote on the member
  LookupMap<HostId, TimePoint> returned_at_;  // when a failed member came back in the same run
};

}  // namespace muster::core
