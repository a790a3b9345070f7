#include "src/core/probing/best_link.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"

namespace muster::core {
namespace {

// A good link answers so many pings in a row. A host that loses 70 % of its packets has none.
constexpr int kGoodAnswers = 6;
// Until the link is good. Then one ping a period is enough.
constexpr int64_t kPingsPerPeriod = 5;
// Time for two rows of pings, so one lost packet does not make the host sick.
constexpr int64_t kPeriodsForAGoodLink = 3;

}  // namespace

BestLink::BestLink(Turn* turn, const View& view, Prober* prober)
    : Part(turn),
      view_(view),
      prober_(*prober),
      lossy_at_(prober->losses().well_since()),
      well_since_(turn->now - turn->options.probation_max) {}

void BestLink::OnAnswer(const Flight& flight, AnswerPath path) {
  const bool is_own_path = path == AnswerPath::kDatagram || path == AnswerPath::kStream;
  if (!is_own_path || flight.done || !view_.Has(flight.target)) return;
  last_answerer_ = flight.target;
  if (answers_in_a_row_ == 0 || flight.target == peer_) uses_tcp_ = path == AnswerPath::kStream;
  is_answered_ |= flight.target == peer_ && flight.kind == ProbeKind::kOwnPath;
}

void BestLink::OnStall(Duration stall) {
  if (stall * 2 >= turn_.options.tolerance) well_since_ = turn_.now;
}

void BestLink::NoteSilence(TimePoint no_echo_since) {
  if (no_echo_since.is_never()) return;
  if (turn_.now - no_echo_since > turn_.options.period / 2) unanswered_at_ = turn_.now;
  if (turn_.mode != Turn::Mode::kOnProbation) return;
  if (turn_.now - no_echo_since > turn_.options.period * kPeriodsForAGoodLink) {
    well_since_ = turn_.now;
  }
}

void BestLink::NoteLosses() {
  const TimePoint lossy_at = prober_.losses().well_since();
  if (std::exchange(lossy_at_, lossy_at) == lossy_at || !ping_at_.is_never()) return;
  ping_at_ = good_at_ = turn_.now;
  answers_in_a_row_ = 0;
}

void BestLink::Forget(const HostId& id) {
  for (HostId* held : {&peer_, &last_heard_, &last_answerer_}) {
    if (*held == id) *held = HostId();
  }
}

void BestLink::Check() const {
  for (const HostId& id : {peer_, last_heard_, last_answerer_}) {
    MUSTER_CHECK(id.is_zero() || view_.Has(id));
  }
}

void BestLink::Run() {
  if (next() > turn_.now) return;
  // The host must know that it is sick before the others bar it, also with a short tolerance.
  const Duration period = std::min(turn_.options.period, turn_.options.tolerance / 4);
  answers_in_a_row_ = std::exchange(is_answered_, false) ? answers_in_a_row_ + 1 : 0;
  const bool is_good = answers_in_a_row_ >= kGoodAnswers;
  if (is_good) good_at_ = turn_.now;
  if (turn_.now - good_at_ > period * kPeriodsForAGoodLink)
    well_since_ = std::max(well_since_, lossy_at_);
  ping_at_ = TimePoint::Never();
  if (turn_.now - lossy_at_ > period * (kPeriodsForAGoodLink + 1)) return;
  ping_at_ = turn_.now + (is_good ? period : period / kPingsPerPeriod);
  if (answers_in_a_row_ == 0) peer_ = last_answerer_.is_zero() ? last_heard_ : last_answerer_;
  last_answerer_ = HostId();
  if (const MemberView* member = view_.FindOther(peer_)) {
    prober_.Probe(*member,
                  {.kind = ProbeKind::kOwnPath,
                   .paths = uses_tcp_ ? Prober::Paths::kOwnAtOnce : Prober::Paths::kDirect});
  }
}

}  // namespace muster::core
