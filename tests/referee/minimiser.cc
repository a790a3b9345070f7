#include "tests/referee/minimiser.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace muster::referee {
namespace {

constexpr int kTriesMax = 200;
constexpr int kMembersMin = 3;

// Returns the scenario without `host`, or unchanged if a fault requires that host.
History WithoutHost(const History& history, int host) {
  History less = history;
  --less.members;
  std::erase(less.zone, host);
  for (int& each : less.zone) each -= each > host ? 1 : 0;
  for (Trouble& trouble : less.troubles) {
    const bool was_hit = std::erase(trouble.hosts, host) != 0;
    if (was_hit && (trouble.hosts.empty() || trouble.kind == Kind::kSemi)) return history;
    for (int& each : trouble.hosts) each -= each > host ? 1 : 0;
  }
  return less;
}

// Returns the variants that are one step simpler than `history`, with the largest steps first.
std::vector<History> Simpler(const History& history) {
  std::vector<History> all;
  const auto copy = [&]() -> History& { return all.emplace_back(history); };
  for (size_t i = 0; i < history.troubles.size(); ++i) {
    std::vector<Trouble>& troubles = copy().troubles;
    troubles.erase(troubles.begin() + static_cast<ptrdiff_t>(i));
  }
  copy().forget_after = kDay;
  copy().is_sealed = 0;
  copy().loss_ppm = 0;
  copy().has_seeds = 1;
  copy().dead = 0;
  copy().has_changes = 0;
  copy().rtt_ms = 0;
  if (history.rtt_ms == 0) copy().zone.clear();
  for (int host = history.members - 1; host >= 0 && history.members > kMembersMin; --host) {
    all.push_back(WithoutHost(history, host));
  }
  for (size_t i = 0; i < history.troubles.size(); ++i) {
    if (history.troubles[i].times > 1) --copy().troubles[i].times;
    if (history.troubles[i].kind == Kind::kCut) copy().troubles[i].how = 0;
  }
  std::erase(all, history);
  return all;
}

}  // namespace

History Minimise(History history, const std::function<bool(const History&)>& is_wrong) {
  for (int tries = 0; tries < kTriesMax;) {
    const std::vector<History> simpler = Simpler(history);
    const auto found = std::ranges::find_if(simpler, [&](const History& each) {
      ++tries;
      return is_wrong(each);
    });
    if (found == simpler.end()) break;
    history = *found;
  }
  return history;
}

}  // namespace muster::referee
