#pragma once

#include <vector>

#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// A name and an address belong to the host that took them last. This part states a failed member
// that had them as left (FORMER.md, "Replaced hosts").
class Successors : public Part {
 public:
  Successors(Turn* turn, const View& view, Claims* claims)
      : Part(turn), view_(view), claims_(*claims) {}

  void OnChange(const Change& change);

  TimePoint next() const { return look_at_; }
  void Run();

 private:
  const View& view_;
  Claims& claims_;
  std::vector<HostId> changed_;  // since the last look
  TimePoint look_at_ = TimePoint::Never();
};

}  // namespace muster::core
