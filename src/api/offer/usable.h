#pragma once

#include <cstdint>

#include "src/api/offer/service_directory.h"

namespace muster::api {

// Decides which instances of a service get traffic, for DNS and for `usable=1`: the preferred ones,
// or if there is none, the fallbacks.
enum class Usability : uint8_t { kNone, kFallback, kPreferred };

constexpr Usability UsabilityOf(ServiceStatus status, bool is_kept) {
  if (is_kept || status == ServiceStatus::kUp) return Usability::kPreferred;
  return status == ServiceStatus::kDraining ? Usability::kFallback : Usability::kNone;
}

}  // namespace muster::api
