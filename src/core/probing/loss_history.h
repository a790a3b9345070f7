#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/lists.h"

namespace muster::core {

// Which of the last ten direct probes were lost, for one member or for all.
class LossWindow {
 public:
  static constexpr int kProbes = 10;
  // This many lost probes make a member lossy (Rapid's edge detector: 40 %; Suresh et al. 2018,
  // section 6).
  static constexpr int kLossy = 4;

  void Add(bool lost);
  // The last lost probe was answered after all.
  void Forgive();
  int lost() const;
  bool is_lossy() const { return lost() >= kLossy; }
  // Whether all of the last `n` were answered.
  bool IsCleanFor(int n) const;

 private:
  uint16_t bits_ = 0;  // bit 0 is the newest; 1: lost
};

// Finds out which members lose packets, or whether this node does (README.md, "Lost packets"). A
// probe is lost if the direct ping got no answer, but the target was reached by a relay or a later
// ping. A silence counts as one loss at most, because suspicions deal with silence. The same is
// true while only TCP gets through.
class LossHistory {
 public:
  static constexpr size_t kMax = 64;  // far more than we observe; the oldest entry goes first

  // Results of a direct probe. InTime: answered in time. NotInTime: not answered in time. After
  // that, ByRelay: a relay or a repeated ping reached the target; Silent: no datagram did.
  void InTime(TimePoint now, const HostId& id);
  bool NotInTime();  // true: 4 of the last 10 were not, to whatever member
  void ByRelay(TimePoint now, const HostId& id);
  void Silent(TimePoint now, const HostId& id);
  // The member sent a datagram again. Its silence, if there was one, counts as one loss.
  void Spoke(const HostId& id);
  // Only TCP has reached the member. That is a silence of its datagrams, too.
  void OverTcp(TimePoint now, const HostId& id);
  // The same as Spoke, by hearsay. That says nothing of datagrams if TCP reaches the member.
  void Refuted(const HostId& id);
  // The member answered late: its packets were delayed, not lost.
  void Late(const HostId& id);
  // The last probe noted as lost was answered late.
  void Forgive(const HostId& id);
  void Forget(const HostId& id) { TakeBy(peers_, &Peer::id, id); }
  template <typename Test>
  bool All(const Test& test) const {
    return std::ranges::all_of(peers_, test, &Peer::id);
  }

  // Whether this member is lossy: at least kLossy probes were lost, one of them lately, while most
  // other members lost none.
  bool IsLossy(const HostId& id) const;
  // Whether there was a loss or silence lately, so that the next probe should come soon.
  bool IsDoubtful(const HostId& id) const;
  bool IsSilent(const HostId& id) const;

 private:
  struct Peer {
    HostId id;
    TimePoint at;
    LossWindow window;
    bool silent = false;
    bool answers_tcp = false;  // in this silence
  };
  Peer* Find(const HostId& id) { return FindBy(peers_, &Peer::id, id); }
  const Peer* Find(const HostId& id) const { return FindBy(peers_, &Peer::id, id); }
  Peer& Get(TimePoint now, const HostId& id);

  std::vector<Peer> peers_;
  LossWindow own_;
};

}  // namespace muster::core
