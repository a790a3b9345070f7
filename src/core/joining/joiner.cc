#include "src/core/joining/joiner.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "src/base/check.h"
#include "src/base/error.h"

namespace muster::core {

void Joiner::SetSeeds(TimePoint now, std::vector<Address> configured,
                      std::vector<Address> remembered) {
  std::erase(configured, self_);
  std::erase(remembered, self_);
  std::erase_if(remembered, [&](const Address& a) { return absl::c_linear_search(configured, a); });
  std::vector<Address> added;
  for (const Address& address : configured) {
    if (!absl::c_linear_search(configured_, address)) added.push_back(address);
  }
  bool has_new = !added.empty();
  for (const Address& address : remembered) has_new |= !absl::c_linear_search(remembered_, address);
  configured_ = std::move(configured);
  remembered_ = std::move(remembered);
  if (is_in_round()) {
    waiting_.insert(waiting_.begin(), added.begin(), added.end());
  } else if (has_new && !joined_) {
    next_round_ = now;
  }
}

void Joiner::StartRound(Rng& rng) {
  std::vector<Address> others = remembered_;
  rng.Shuffle(&others);
  if (std::exchange(has_had_round_, true)) others.resize(std::min(others.size(), kParallelMax));
  waiting_.assign(configured_.begin(), configured_.end());
  waiting_.insert(waiting_.end(), others.begin(), others.end());
  is_hurried_ = !is_hurried_ && waiting_.size() > Hints::kInFlightMax;
}

std::vector<Address> Joiner::TakeWave(TimePoint now, Rng& rng) {
  if (!is_in_round()) StartRound(rng);
  std::vector<Address> wave;
  while (is_in_round() && wave.size() < kParallelMax &&
         attempts_.size() + wave.size() < Hints::kInFlightMax) {
    if (!IsTrying(waiting_.front())) wave.push_back(waiting_.front());
    waiting_.pop_front();
  }
  if (is_in_round()) {
    next_round_ = now + Hints::kWaveEvery;
    return wave;
  }
  // Add up to a quarter of the back-off, so that hosts that start together spread out.
  next_round_ = now + backoff_ +
                Duration::Micros(static_cast<int64_t>(
                    rng.Below(static_cast<uint64_t>(backoff_.micros() / 4) + 1)));
  backoff_ = std::min(backoff_ * 2, retry_max_);
  return wave;
}

void Joiner::RetrySoon(TimePoint now) {
  if (!joined_) next_round_ = std::min(next_round_, now + kSoon);
}

bool Joiner::IsTrying(const Address& address) const {
  return std::any_of(attempts_.begin(), attempts_.end(), [&](const Attempt& attempt) {
    return attempt.request == 0 && attempt.address == address;
  });
}

size_t Joiner::hint_attempts() const {
  return static_cast<size_t>(std::ranges::count_if(attempts_, &Attempt::hint));
}

Joiner::Attempt Joiner::Finish(StreamId stream, const Error& error) {
  const Attempt* found = Find(stream);
  MUSTER_CHECK(found != nullptr);
  const Attempt attempt = *found;
  attempts_.erase(attempts_.begin() + (found - attempts_.data()));
  if (!error.ok() && !joined_) {
    last_error_ = error;

    const bool does_round_go_on =
        is_in_round() || FindBy(attempts_, &Attempt::request, 0u) != nullptr;
    if (attempt.request == 0 && !does_round_go_on) ++failed_rounds_;
  }
  return attempt;
}

void Joiner::Joined() {
  joined_ = true;
  waiting_.clear();
  next_round_ = TimePoint::Never();
  last_error_ = {};
}

void Hints::Set(TimePoint now, std::vector<Address> addresses, size_t members_up) {
  addresses_ = std::move(addresses);
  std::map<std::array<uint8_t, 16>, size_t> of_host;
  std::erase_if(addresses_,
                [&](const Address& address) { return ++of_host[address.bytes()] > kPerHostMax; });
  if (addresses_.size() > kMax) addresses_.resize(kMax);
  const auto waiting = std::stable_partition(
      addresses_.begin(), addresses_.end(),
      [this](const Address& address) { return had_turn_.count(address) == 0; });
  taken_ = 0;
  wave_ = kFirstWave;
  allowed_ = static_cast<size_t>(waiting - addresses_.begin());
  if (members_up > 1) {
    allowed_ = std::min(allowed_, std::max(kTriesMin, kTriesOfCluster / members_up));
  }
  next_wave_ = now;
  if (allowed_ == 0) return Stop();
  if (joining_until_.is_never()) joining_until_ = now + kJoiningFor;
}

void Hints::Stop() {
  next_wave_ = TimePoint::Never();
  had_turn_.clear();
}

std::vector<Address> Hints::TakeWave(TimePoint now, size_t in_flight) {
  const size_t room = in_flight < kInFlightMax ? kInFlightMax - in_flight : 0;
  const size_t count = std::min({wave_, room, allowed_ - taken_});
  const auto begin = addresses_.begin() + static_cast<std::ptrdiff_t>(taken_);
  std::vector<Address> wave(begin, begin + static_cast<std::ptrdiff_t>(count));
  taken_ += count;
  had_turn_.insert(wave.begin(), wave.end());
  wave_ = std::min(2 * wave_, kInFlightMax);
  next_wave_ = now + kWaveEvery;
  if (taken_ == allowed_) Stop();
  return wave;
}

}  // namespace muster::core
