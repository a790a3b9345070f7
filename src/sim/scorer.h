#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "src/base/time.h"
#include "src/sim/world/member_process.h"

namespace muster::sim {

// Sorted samples of one value.
class Samples {
 public:
  Samples() = default;
  explicit Samples(std::vector<double> values);
  size_t size() const { return values_.size(); }
  double Quantile(double share) const;  // NaN if there are no samples
  double Max() const { return Quantile(1); }
  double Mean() const;
  double Sum() const;
  // Half of the 95 % confidence interval of the mean (normal approximation).
  double MeanError() const;

 private:
  std::vector<double> values_;
};

// Scores what members told their users, in the same way for every protocol. `faulty` members are
// disturbed by the scenario. Failed events about them are never counted as false.
class Scorer {
 public:
  Scorer(int members, std::vector<bool> faulty) : members_(members), faulty_(std::move(faulty)) {}
  void Add(const Sighting& sighting) { sightings_.push_back(sighting); }

  struct Detection {
    double first = 0;  // seconds until the first other member says failed
    double full = 0;   // seconds until the last healthy member does; negative: not all did
  };
  // Detection of one member, counted from `from`. False if no member saw it.
  bool DetectionOf(int subject, TimePoint from, Detection* detection) const {
    return SpreadOf(Sight::kFailed, subject, from, detection);
  }
  // The same for any news: joined, left ...
  bool SpreadOf(Sight sight, int subject, TimePoint from, Detection* detection) const;
  // Failed events about healthy members: at any member, and at healthy members only. An unconfirmed
  // one is counted apart: the observer said that it hears nobody, and may be cut off itself.
  uint64_t FalsePositives() const;
  uint64_t FalsePositivesHealthy() const;
  uint64_t FalseUnconfirmed() const;
  // How often `subject` returned after `from`, per healthy member: out and back in is one flap.
  double ReturnsPerMember(int subject, TimePoint from) const;
  // The last failed or returned event about a faulty member, at a healthy one; `from` if none.
  TimePoint LastEventOfFaulty(TimePoint from) const;
  // Changes that members showed their users, without members seen for the first time.
  uint64_t Changes() const;
  // Number of bursts of failed events at `observer`. Bursts are more than `gap` apart.
  int Batches(int observer, TimePoint from, Duration gap) const;
  bool is_faulty(int member) const { return faulty_[static_cast<size_t>(member)]; }

 private:
  template <typename Predicate>
  uint64_t Count(const Predicate& counts) const {
    return static_cast<uint64_t>(std::count_if(sightings_.begin(), sightings_.end(), counts));
  }
  int Healthy() const {
    return static_cast<int>(std::count(faulty_.begin(), faulty_.begin() + members_, false));
  }
  bool IsFalse(const Sighting& sighting) const {
    return sighting.sight == Sight::kFailed && sighting.subject >= 0 &&
           !is_faulty(sighting.subject);
  }

  int members_;
  std::vector<bool> faulty_;
  std::vector<Sighting> sightings_;  // in order of time
};

}  // namespace muster::sim
