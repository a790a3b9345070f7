#pragma once

#include <string_view>

#include "src/wire/message.h"

namespace muster::wire {

inline constexpr char kZoneTag[] = "zone";

// The zone of a member with these tags. All members without the tag are in the zone "".
inline std::string_view ZoneOf(const Tags& tags) {
  for (const auto& [key, value] : tags) {
    if (key == kZoneTag) return value;
  }
  return {};
}

}  // namespace muster::wire
