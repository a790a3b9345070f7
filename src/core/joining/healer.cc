#include "src/core/joining/healer.h"

#include <algorithm>
#include <vector>

#include "src/base/check.h"
#include "src/core/common/seeded_bug.h"

namespace muster::core {
namespace {

// In a cluster of n, each member tries with probability kTriesPerSecond/n.
constexpr Duration kTryEvery = Duration::Seconds(1);
constexpr uint64_t kTriesPerSecond = 3;  // by the whole cluster

}  // namespace

bool Healer::IsNeeded() const {
  if (turn_.is_leaving() || HasBug(SeededBug::kNeverHeals)) return false;
  return view_.table().count(wire::State::kFailed) > 0 ||
         (joining_.has_joined() && joining_.HasAddresses());
}

void Healer::Consider(Duration wait) {
  if (try_at_.is_never() && IsNeeded()) try_at_ = turn_.now + wait;
}

void Healer::Check() const {
  // While there is a failed member, a try is planned.
  const bool has_failed = view_.table().count(wire::State::kFailed) > 0;
  MUSTER_CHECK(!has_failed || !IsNeeded() || !try_at_.is_never());
}

void Healer::Run() {
  if (next() > turn_.now) return;
  try_at_ = TimePoint::Never();
  if (!IsNeeded()) return;
  const std::vector<Address> lost =
      joining_.has_joined() ? joining_.LostAddresses() : std::vector<Address>();
  const size_t failed = view_.table().count(wire::State::kFailed);
  // Nobody is lost. The next change of the table checks again.
  if (failed == 0 && lost.empty()) return;
  try_at_ = turn_.now + kTryEvery;
  const uint64_t n = std::max<uint64_t>(1, view_.table().up_count());
  if (n > kTriesPerSecond && !turn_.rng.Chance(kTriesPerSecond, n)) return;
  const uint64_t pick = turn_.rng.Below(failed + lost.size());
  if (pick >= failed) return joining_.Try(lost[pick - failed], 0);
  uint64_t skip = pick;
  for (const MemberView& member : view_.table().all()) {
    if (member.state != wire::State::kFailed || skip-- != 0) continue;
    if (member.attributes().name.empty()) return;
    prober_.Probe(member, {.kind = ProbeKind::kHeal, .paths = Prober::Paths::kDirect});
    return;
  }
}

}  // namespace muster::core
