#pragma once

#include <cstddef>
#include <string_view>

#include "src/wire/message.h"

namespace muster::api {

inline constexpr char kZoneTag[] = "zone";

// The zone of a member with these tags. All members without the tag are in the zone "".
inline std::string_view ZoneOf(const wire::Tags& tags) {
  for (const auto& [key, value] : tags) {
    if (key == kZoneTag) return value;
  }
  return {};
}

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

}  // namespace muster::api
