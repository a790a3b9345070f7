#include "src/api/http/api_limits.h"

#include <algorithm>

namespace muster::api {
namespace {

// Descriptors reserved for gossip, health checks, handlers and files.
constexpr size_t kAgentDescriptors = 512;
// Extra descriptors for each listener, because libmicrohttpd accepts up to this many new
// connections before it closes the ones that were evicted to make room.
constexpr size_t kAcceptedAtOnce = 11;

}  // namespace

Limits FitToDescriptors(Limits limits, size_t descriptors, size_t listeners) {
  const size_t for_agent = std::min(kAgentDescriptors, descriptors / 2);
  const size_t kept = for_agent + listeners * kAcceptedAtOnce;
  const size_t free = descriptors - std::min(descriptors, kept);
  const size_t wanted = limits.requests_max + limits.operator_requests + limits.spare_connections;
  if (listeners * wanted + limits.long_max + limits.long_reserve <= free) return limits;
  // The reserve is normally unused, so it borrows from the agent instead of lowering other limits.
  limits.long_reserve = std::min(limits.long_reserve, for_agent / 4);
  if (const size_t fitting = std::max<size_t>(free * 2 / 3, 1); fitting < limits.long_max) {
    limits.long_max = fitting;
    limits.scarce_descriptors = descriptors;
  }
  const size_t each = std::max<size_t>((free - std::min(free, limits.long_max)) / listeners, 8);
  limits.requests_max = std::min(limits.requests_max, each * 3 / 8);
  limits.source_requests_max = std::min(limits.source_requests_max, (limits.requests_max + 1) / 2);
  limits.operator_requests = std::min(limits.operator_requests, each / 8);
  limits.spare_connections =
      std::min(limits.spare_connections, each - limits.requests_max - limits.operator_requests);
  return limits;
}

}  // namespace muster::api
