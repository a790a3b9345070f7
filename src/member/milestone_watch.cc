#include "src/member/milestone_watch.h"

#include <cstdint>

#include "src/member/standing/state.h"

namespace muster::member {
namespace {

constexpr uint64_t kMilestonePollMs = 20;

}  // namespace

void MilestoneWatch::AddTo(standing::Facts* facts) const {
  facts->milestones = reached_;
  facts->milestones = reached_ = Advance(*facts);
}

void MilestoneWatch::Watch() {
  if (reached_.was_complete || timer_.is_active()) return;
  timer_.Start(kMilestonePollMs, [this] {
    const standing::State state = StateOf(read_facts_());
    if (state == standing::State::kSearching || state == standing::State::kSyncing) Watch();
  });
}

}  // namespace muster::member
