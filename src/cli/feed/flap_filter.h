#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/cli/feed/formats.h"

namespace muster::cli {

// Keeps instances that come and go from changing the list each time.
class FlapFilter {
 public:
  // An instance flaps if it goes down so often within this time, without draining first.
  static constexpr size_t kFalls = 3;
  static constexpr Duration kFallsWithin = Duration::Seconds(60);
  // It flaps no longer when it has been up for this time.
  static constexpr Duration kSteadyAfter = Duration::Seconds(30);
  // While no instance is up, a flapping one stays listed for this time after it went down.
  static constexpr Duration kGoneAfter = Duration::Seconds(10);

  struct Choice {
    std::vector<Instance> listed;
    std::vector<Instance> began_to_flap;
  };
  // `instances` are up or draining. Lists the stable ones that are up, or else the flapping ones
  // that are up, or else the flapping ones of the previous list.
  // `by_service`: no instance stands in for those of another service.
  Choice Choose(TimePoint now, std::vector<Instance> instances, bool by_service = false);

  // Whether the last Choose() found this instance down. It may be listed nevertheless.
  bool IsDown(const Instance& instance) const {
    const auto found = records_.find(KeyOf(instance));
    return found != records_.end() && !found->second.is_up;
  }

  bool IsFlapping(const Instance& instance) const {
    const auto found = records_.find(KeyOf(instance));
    return found != records_.end() && found->second.flaps;
  }

  // When the choice can change although the instances do not.
  TimePoint next() const { return next_; }

 private:
  struct Record {
    Instance instance;
    bool is_up = false;
    bool flaps = false;
    bool may_stay = false;  // it was in the previous list, and has not been drained
    TimePoint since;        // it is up, or down
    std::deque<TimePoint> falls;
  };
  using Key = std::pair<std::string, Address>;
  static Key KeyOf(const Instance& instance) { return {instance.service, instance.address}; }
  // True if it begins to flap.
  static bool Note(TimePoint now, bool is_up, bool is_draining, Record* record);

  std::map<Key, Record> records_;
  TimePoint next_ = TimePoint::Never();
};

}  // namespace muster::cli
