#pragma once

#include <cstdint>

#include "src/api/offer/service_directory.h"

namespace muster::api {

// Ranks a service instance for DNS and for the API parameter `usable=1`. Traffic goes to the
// kPreferred instances, or to the kFallback instances if the service has no preferred one.
enum class Usability : uint8_t { kNone, kFallback, kPreferred };

// `is_kept` is true for an instance that stays in load balancing although its member is
// unreachable, because the instance itself may still accept connections.
constexpr Usability UsabilityOf(ServiceStatus status, bool is_kept) {
  if (is_kept || status == ServiceStatus::kUp) return Usability::kPreferred;
  return status == ServiceStatus::kDraining ? Usability::kFallback : Usability::kNone;
}

}  // namespace muster::api
