#include "src/core/network/best_link.h"

#include <algorithm>
#include <utility>

namespace muster::core {
namespace {

// The ping rate until the link has passed its test. After that, one ping per period is enough.
constexpr int64_t kPingsPerPeriod = 5;

}  // namespace

// Even with a short tolerance, the host must detect its instability before it is put on probation.
Duration BestLink::period() const {
  return std::min(turn_.options.period, turn_.options.tolerance / 4);
}

// Long enough for two link tests, so that one lost packet does not mark this host as unstable.
Duration BestLink::patience() const { return period() * 3; }

bool BestLink::IsSick() const {
  return is_sick_ && (good_since_.is_never() || turn_.now - good_since_ < turn_.options.tolerance);
}

bool BestLink::IsRelapse(TimePoint began) const {
  return has_had_spell_ && (good_since_.is_never() || began - good_since_ < kRelapseWithin);
}

// Probation ends only with a tested link. With no member up, no other probe detects a new outage.
bool BestLink::NeedsLinkTest() const {
  return good_since_.is_never() || turn_.now < doubt_until_ ||
         (turn_.mode == Turn::Mode::kOnProbation && view_.others_up() == 0);
}

void BestLink::ResetLossCounts() {
  sure_at_ = turn_.now;
  broken_rows_ = 0;
  broken_peer_ = HostId();
  changes_of_peer_ = 0;
}

void BestLink::Doubt() {
  if (!NeedsLinkTest()) ResetLossCounts();
  doubt_until_ = turn_.now + patience() + period();
}

void BestLink::OnEcho(const HostId& peer, bool is_over_tcp) {
  is_out_ = false;
  have_several_answered_ |= !answerer_.is_zero() && answerer_ != peer;
  answerer_ = peer;
  const bool may_do_better = uses_tcp_ && !is_over_tcp && answers_ >= kGoodAnswers;
  if (!NeedsLinkTest() || (is_testing() && !may_do_better)) return;
  peer_ = peer;
  uses_tcp_ = is_over_tcp;
  answers_ = 0;
  ping_at_ = row_began_ = turn_.now;
}

void BestLink::OnResult(const Flight& flight, bool is_answered) {
  if (!is_testing() || flight.target != peer_ || flight.sent < row_began_) return;
  if (!is_answered) {
    EndPingSeries();
    if (broken_rows_ == kBrokenRows && turn_.now - sure_at_ > patience())
      BeginFaultEpisode(sure_at_);
  } else if (++answers_ >= kGoodAnswers) {
    ResetLossCounts();
    good_since_ = std::min(good_since_, row_began_);
  }
}

void BestLink::EndPingSeries() {
  ping_at_ = TimePoint::Never();
  if (broken_rows_ > 0) {
    const bool is_other = !broken_peer_.is_zero() && broken_peer_ != peer_;
    if (is_other && changes_of_peer_ < kBrokenRows) ++changes_of_peer_;
    broken_peer_ = peer_;
  }
  broken_rows_ = std::min(broken_rows_ + 1, kBrokenRows);
}

void BestLink::OnOutage(TimePoint began, bool is_stall) {
  if (std::exchange(is_out_, true)) return;
  // The host is unstable if it has had no good link since the last outage, and either it stalled or
  // several peers responded in between. No single peer can cause either.
  is_sick_ |= good_since_.is_never() && (is_stall || have_several_answered_);
  if (!good_since_.is_never() && !NeedsLinkTest()) ResetLossCounts();
  if (is_testing()) EndPingSeries();
  BeginFaultEpisode(began);
}

void BestLink::BeginFaultEpisode(TimePoint began) {
  // A link to one lossy peer can pass a test by chance, which does not end the previous outage.
  if (!good_since_.is_never() && (have_several_answered_ || began - good_since_ >= patience()))
    is_sick_ = IsRelapse(began);
  is_sick_ |= changes_of_peer_ == kBrokenRows;
  has_had_spell_ = true;
  answerer_ = HostId();
  have_several_answered_ = false;
  good_since_ = TimePoint::Never();
}

void BestLink::Run() {
  if (next() > turn_.now) return;
  ping_at_ = TimePoint::Never();
  const MemberView* peer = NeedsLinkTest() ? view_.FindOther(peer_) : nullptr;
  if (peer == nullptr) return;
  ping_at_ = turn_.now + (answers_ >= kGoodAnswers ? period() : period() / kPingsPerPeriod);
  probes_.Ask(*peer, ProbeKind::kLink, uses_tcp_ ? ProbePaths::kOwnAtOnce : ProbePaths::kDirect);
}

}  // namespace muster::core
