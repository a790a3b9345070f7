#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/cli/feed/formats.h"

namespace muster::cli {

// Implements flap damping for `muster feed`, so that an unstable instance does not reconfigure the
// load balancer at every transition. The caller must call Choose whenever an instance changes, and
// again at the time that next() returns.
class FlapFilter {
 public:
  // An instance is flapping if it goes down kFalls times within kFallsWithin without draining
  // first.
  static constexpr size_t kFalls = 3;
  static constexpr Duration kFallsWithin = Duration::Seconds(60);
  // An instance stops counting as flapping when it has been up for this long.
  static constexpr Duration kSteadyAfter = Duration::Seconds(30);
  // If no instance is up, a flapping instance stays in the load balancer's list for this long after
  // it went down.
  static constexpr Duration kGoneAfter = Duration::Seconds(10);

  struct Choice {
    std::vector<Instance> listed;
    std::vector<Instance> began_to_flap;
  };
  // Returns the instances that should get traffic: those that are up and not flapping. If there are
  // none, falls back to flapping instances that are up, and then to previously selected flapping
  // instances that went down within kGoneAfter. `instances` must contain every instance that is up
  // or draining. If `by_service` is true, the fallback is decided separately for each service.
  // Otherwise, that applies only to the services in `separate`.
  Choice Choose(TimePoint now, std::vector<Instance> instances, bool by_service = false,
                const std::set<std::string>& separate = {});

  // Returns whether `instance` was down at the last call to Choose(). This can be true for a
  // selected instance, because Choose() briefly keeps a flapping instance if no other one is up.
  bool IsDown(const Instance& instance) const {
    const auto found = records_.find(KeyOf(instance));
    return found != records_.end() && !found->second.is_up;
  }

  bool IsFlapping(const Instance& instance) const {
    const auto found = records_.find(KeyOf(instance));
    return found != records_.end() && found->second.flaps;
  }

  // Returns the next time at which the result of Choose can change although its input does not.
  TimePoint next() const { return next_; }

 private:
  struct Record {
    Instance instance;
    bool is_up = false;
    bool flaps = false;
    // True if the last Choose() selected the instance. Only then may it stay selected while down.
    bool may_stay = false;
    TimePoint since;  // when `is_up` last changed
    std::deque<TimePoint> falls;
  };
  using Key = std::pair<std::string, Address>;
  static Key KeyOf(const Instance& instance) { return {instance.service, instance.address}; }
  // Updates `record` with the instance's current state. Returns true if it has just begun to flap.
  static bool Note(TimePoint now, bool is_up, bool is_draining, Record* record);

  std::map<Key, Record> records_;
  TimePoint next_ = TimePoint::Never();
};

}  // namespace muster::cli
