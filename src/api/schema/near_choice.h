#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster::api {

// "Near first", for lists, feeds, owners and DNS: the instances of the own zone, or those of all
// zones if too few are near. Use one for each service, after all other filters. It allocates
// nothing.
class NearChoice {
 public:
  static constexpr size_t kMinimumMax = 1000;

  // `own_zone` must outlive it.
  NearChoice(std::string_view own_zone, size_t minimum) : own_zone_(own_zone), minimum_(minimum) {}

  // Call it for each instance that takes new clients: it is up, or kept.
  void Count(std::string_view zone) { near_ += zone == own_zone_ ? 1 : 0; }

  // After all have been counted:
  bool stays_near() const { return near_ >= minimum_; }
  bool Admits(std::string_view zone) const { return zone == own_zone_ || !stays_near(); }

 private:
  std::string_view own_zone_;
  size_t minimum_;
  size_t near_ = 0;
};

// "Near first" for a list that can have several services. Each of them is chosen by itself.
class NearServices {
 public:
  NearServices(std::string own_zone, size_t minimum)
      : own_zone_(std::move(own_zone)), minimum_(minimum) {}
  NearServices(const NearServices&) = delete;
  NearServices& operator=(const NearServices&) = delete;

  // Call it for each instance of the list. `is_usable`: it takes new clients.
  void Add(const std::string& service, std::string_view zone, bool is_usable) {
    NearChoice& choice = choices_.try_emplace(service, own_zone_, minimum_).first->second;
    if (is_usable) choice.Count(zone);
  }

  // After all have been added:
  bool Admits(const std::string& service, std::string_view zone) const {
    const auto found = choices_.find(service);
    return found == choices_.end() || found->second.Admits(zone);
  }
  const std::string& own_zone() const { return own_zone_; }
  // The services with too few near instances, sorted.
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
