#pragma once

#include <string_view>

#include "src/wire/message.h"

namespace muster::wire {

inline constexpr char kZoneTag[] = "zone";

// Returns the value of a member's "zone" tag, as a view into `tags`. Returns an empty string if
// there is no such tag, so all untagged members count as one zone.
inline std::string_view ZoneOf(const Tags& tags) {
  for (const auto& [key, value] : tags) {
    if (key == kZoneTag) return value;
  }
  return {};
}

}  // namespace muster::wire
