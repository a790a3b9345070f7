#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster::api {

// Implements zone affinity (`near`) for service lists, `muster feed`, `muster owner` and DNS. It
// selects the instances in the local zone, or the instances of all zones if fewer than `minimum`
// are local. Use one object per service, and count only the instances that pass the request's other
// filters. The class does not allocate memory.
class NearChoice {
 public:
  static constexpr size_t kMinimumMax = 1000;

  // `own_zone` must outlive this object.
  NearChoice(std::string_view own_zone, size_t minimum) : own_zone_(own_zone), minimum_(minimum) {}

  // Call this for each instance that accepts new clients: one that is up, or that still accepts
  // connections although its member is unreachable.
  void Count(std::string_view zone) { near_ += zone == own_zone_ ? 1 : 0; }

  // stays_near and Admits are valid only after Count has been called for all usable instances.
  bool stays_near() const { return near_ >= minimum_; }
  bool Admits(std::string_view zone) const { return zone == own_zone_ || !stays_near(); }

 private:
  std::string_view own_zone_;
  size_t minimum_;
  size_t near_ = 0;
};

// Applies zone affinity (a preference for the local zone; see NearChoice) separately to each
// service in a list of instances. The caller must Add() all instances before it reads the results.
class NearServices {
 public:
  NearServices(std::string own_zone, size_t minimum)
      : own_zone_(std::move(own_zone)), minimum_(minimum) {}
  NearServices(const NearServices&) = delete;
  NearServices& operator=(const NearServices&) = delete;

  // Call this for each service instance. `is_usable` means that the instance accepts new clients.
  void Add(const std::string& service, std::string_view zone, bool is_usable) {
    NearChoice& choice = choices_.try_emplace(service, own_zone_, minimum_).first->second;
    if (is_usable) choice.Count(zone);
  }

  // Returns whether an instance in `zone` is selected. All instances must have been added first.
  bool Admits(const std::string& service, std::string_view zone) const {
    const auto found = choices_.find(service);
    return found == choices_.end() || found->second.Admits(zone);
  }
  const std::string& own_zone() const { return own_zone_; }
  // Returns the sorted names of the services that use all zones because too few instances are
  // local.
  std::vector<std::string> everywhere() const {
    std::vector<std::string> services;
    for (const auto& [service, choice] : choices_) {
      if (!choice.stays_near()) services.push_back(service);
    }
    return services;
  }

 private:
  const std::string own_zone_;
  const size_t minimum_;
  std::map<std::string, NearChoice> choices_;
};

}  // namespace muster::api
