#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

// The names of statuses and event types. They are part of the public API, so they must not change.

namespace muster::model {

// The member statuses, in the order in which tables and API responses list them.
inline constexpr const char* kMemberStatuses[] = {"alive",  "suspect", "away",
                                                  "failed", "leaving", "left"};

constexpr bool IsUp(std::string_view status) { return status == "alive" || status == "suspect"; }

enum class ServiceStatus : uint8_t {
  kUp,
  kDraining,  // the instance still responds, but should get no new clients
  kDown,
  kUnknown,  // a newer release has published a status that this one does not know
};

// The names of the statuses, indexed by ServiceStatus.
inline constexpr std::array kServiceStatuses = {"up", "draining", "down", "unknown"};

constexpr const char* ServiceStatusName(ServiceStatus status) {
  return kServiceStatuses[static_cast<size_t>(status)];
}

constexpr std::optional<ServiceStatus> ParseServiceStatus(std::string_view name) {
  for (size_t i = 0; i < kServiceStatuses.size(); ++i) {
    if (name == kServiceStatuses[i]) return static_cast<ServiceStatus>(i);
  }
  return std::nullopt;
}

// Returns the type of the event for a service that changes to `status`. kUnknown maps to
// "service.down", so that applications stop using an instance whose status cannot be interpreted.
constexpr const char* EventTypeOf(ServiceStatus status) {
  if (status == ServiceStatus::kUp) return "service.up";
  return status == ServiceStatus::kDraining ? "service.draining" : "service.down";
}

// The type of the event for a change of an instance's phase that causes none of those events.
inline constexpr char kInstanceChanged[] = "instance.changed";

// The name of an event type, and whether the embedded library and the agent emit it.
struct EventType {
  const char* name;
  bool in_library = true;
  bool in_agent = true;
};

// All event types, in the order in which the help lists them.
inline constexpr EventType kEventTypes[] = {
    {.name = "hello", .in_library = false},
    {"member.joined"},
    {"member.suspected"},
    {"member.refuted"},
    {"member.away"},
    {"member.failed"},
    {"member.leaving"},
    {"member.left"},
    {"member.returned"},
    {"member.updated"},
    {"member.restarted"},
    {"member.reaped"},
    {"service.up"},
    {"service.draining"},
    {"service.down"},
    {.name = "instance.changed", .in_library = false},
    {"conflict"},
    {"self.health"},
    {"self.isolated"},
    {"self.probation"},
    {.name = "self.started", .in_library = false},
    {"self.stopped"},
    {.name = "self.paused", .in_library = false},
    {.name = "self.clock", .in_library = false},
    {"agreement"},
    {.name = "store.failed", .in_library = false},
    {.name = "store.recovered", .in_library = false},
    {.name = "store.replaced", .in_library = false},
    {.name = "history.lost", .in_library = false},
    {"cluster.merged"},
    {.name = "cluster.data", .in_library = false},
    {"user"},
    {"gap"},
    {"reset"},
    {.name = "log", .in_agent = false},
};

}  // namespace muster::model
