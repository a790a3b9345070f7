#pragma once

#include <set>
#include <vector>

#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// Whether `heir` takes the place of `former`, once that member is known to be down. An address
// counts only for a host that is new to the cluster, because DHCP and pod networks also reassign
// addresses among existing members.
inline bool IsSuccessor(const wire::Attributes& heir, bool is_new_host,
                        const wire::Attributes& former) {
  return heir.name == former.name || (is_new_host && heir.address == former.address);
}

// Marks a failed member as left when the table has a successor for it (FORMER.md, "Replaced
// hosts").
class Successors : public Part {
 public:
  // `is_new_host`: this node remembers no members from an earlier run.
  Successors(Turn* turn, const View& view, Claims* claims, bool is_new_host)
      : Part(turn), view_(view), claims_(*claims), is_new_host_(is_new_host) {}

  void OnChange(const Change& change, bool was_unknown);
  // The address of this node has changed.
  void OnMove() { is_new_host_ = is_new_host_ && view_.table().size() == 1; }

  TimePoint next() const { return look_at_; }
  void Run();

 private:
  bool IsNewTo(const MemberView& former, uint32_t heir) const;
  void AddReplaced(uint32_t index, std::set<uint32_t>* replaced) const;

  const View& view_;
  Claims& claims_;
  bool is_new_host_;
  std::vector<HostId> changed_;  // since the last look
  std::set<HostId> unknown_;     // those of them that were added to a complete list
  TimePoint look_at_ = TimePoint::Never();
};

}  // namespace muster::core
