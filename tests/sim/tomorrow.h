#pragma once

#include <cstdint>
#include <string_view>

#include "src/sim/cluster.h"

namespace muster::sim {

// What a member of tomorrow adds to its own small events, and to its reasons.
inline constexpr std::string_view kEventFieldOfTomorrow = "tomorrow";
inline constexpr uint16_t kDetailOfTomorrow = 300;

// A later version of Muster. It has an unknown attribute and an unknown note. It adds unknown
// fields to packets, frames, messages of guests and events, which all members then store. It gives
// unknown reasons, and sends messages of unknown types and for unknown guests.
Release Tomorrow();

}  // namespace muster::sim
