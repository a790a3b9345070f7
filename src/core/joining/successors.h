#pragma once

#include <set>
#include <vector>

#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// Returns whether the host `heir` replaces the member `former`, assuming that `former` is down. An
// equal name is always enough. An equal address is enough only if `heir` is new to the cluster,
// because DHCP and pod networks also reassign addresses among existing members.
inline bool IsSuccessor(const wire::Attributes& heir, bool is_new_host,
                        const wire::Attributes& former) {
  return heir.name == former.name || (is_new_host && heir.address == former.address);
}

// Marks a failed member as left when another host has taken over its name or address, so that
// replaced hosts do not stay listed as failed (FORMER.md, "Replaced hosts"). The node must call
// OnChange() for each change to the member table, and Run() at the time that next() returns.
class Successors : public Part {
 public:
  // `is_new_host` is true if this node has no saved members from a previous process.
  Successors(Turn* turn, const View& view, Claims* claims, bool is_new_host)
      : Part(turn), view_(view), claims_(*claims), is_new_host_(is_new_host) {}

  void OnChange(const Change& change, bool was_unknown);
  // Call this when the address of this node has changed.
  void OnMove() { is_new_host_ = is_new_host_ && view_.table().size() == 1; }

  TimePoint next() const { return look_at_; }
  void Run();

 private:
  bool IsNewTo(const MemberView& former, uint32_t heir) const;
  void AddReplaced(uint32_t index, std::set<uint32_t>* replaced) const;

  const View& view_;
  Claims& claims_;
  bool is_new_host_;
  std::vector<HostId> changed_;  // changed members that Run() has yet to examine
  // The members in `changed_` that count as new to the cluster, because they first appeared after
  // our member list was synchronized.
  std::set<HostId> unknown_;
  TimePoint look_at_ = TimePoint::Never();
};

}  // namespace muster::core
