#include "src/core/joining/healer.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <vector>

#include "src/base/check.h"
#include "src/core/common/seeded_bug.h"

namespace muster::core {
namespace {

// In a cluster of n, each member tries with probability kTriesPerSecond/n.
constexpr Duration kTryEvery = Duration::Seconds(1);
constexpr uint64_t kTriesPerSecond = 3;  // by the whole cluster
// With more failed members than this, two of three tries go to the most promising ones.
constexpr size_t kFewFailed = 8;
constexpr uint64_t kPromisingMin = 4;
// A split can end for TCP alone.
constexpr uint64_t kTcpEvery = 3;

}  // namespace

bool Healer::IsNeeded() const {
  if (turn_.is_leaving() || HasBug(SeededBug::kNeverHeals)) return false;
  return view_.table().count(wire::State::kFailed) > 0 || joining_.HasAddresses();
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
  // Until then the joiner dials. A member that others have joined through has never joined itself.
  const bool is_in = joining_.state() != JoinState::kJoining;
  const std::vector<Address> lost = is_in ? joining_.LostAddresses() : std::vector<Address>();
  const size_t failed = view_.table().count(wire::State::kFailed);
  const size_t all = failed + lost.size();
  // Nobody is lost, and no attempt can still fail. The next change of the table checks again.
  if (all == 0 && is_in && !joining_.is_dialling()) return;
  const uint64_t n = std::max<uint64_t>(1, view_.table().up_count());
  // Among many failed members, one or two hosts must do the work of a whole cluster.
  try_at_ = turn_.now + std::min(kTryEvery, turn_.options.period) /
                            (failed > kFewFailed && n < kTriesPerSecond ? 3 : 1);
  if (all == 0 || (n > kTriesPerSecond && !turn_.rng.Chance(kTriesPerSecond, n))) return;
  const bool is_choosy = failed > kFewFailed && turn_.rng.Chance(2, 3);
  // Each doubling of the rank gets an equal share of the choosy tries.
  const uint64_t among =
      is_choosy ? std::max(kPromisingMin, failed >> turn_.rng.Below(std::bit_width(failed))) : all;
  const uint64_t rank = turn_.rng.Below(among);
  if (rank >= failed) return joining_.Try(lost[rank - failed], 0);
  const MemberView& member = book_.FailedOfRank(rank);
  if (member.attributes().name.empty()) return;
  const bool lacks_udp =
      ((member.attributes().notes | turn_.identity.attributes.notes) & wire::kNoUdp) != 0;
  const bool uses_tcp = ++pings_ % kTcpEvery == 0 || lacks_udp;
  prober_.Probe(member, {.kind = ProbeKind::kHeal,
                         .paths = uses_tcp ? Prober::Paths::kOwnAtOnce : Prober::Paths::kDirect});
}

}  // namespace muster::core
