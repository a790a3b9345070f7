#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "src/model/service_reasons.h"

namespace muster::model {

// An instance's status says whether it gets traffic. Its phase says whether somebody must act.
// The numbers are part of the wire format, and the names are part of the API.
enum class Phase : uint8_t {
  kHealthy = 0,
  kDraining = 1,
  kLost = 2,  // its member has failed; each agent decides this for itself
  kStarting = 3,
  kStopped = 4,
  kBroken = 5,
};

inline constexpr std::array kPhaseNames = {"healthy",  "draining", "lost",
                                           "starting", "stopped",  "broken"};

constexpr const char* PhaseName(Phase phase) { return kPhaseNames[static_cast<size_t>(phase)]; }

constexpr std::optional<Phase> ParsePhase(std::string_view name) {
  for (size_t i = 0; i < kPhaseNames.size(); ++i) {
    if (name == kPhaseNames[i]) return static_cast<Phase>(i);
  }
  return std::nullopt;
}

// What an instance's host publishes about its lifecycle.
struct Condition {
  static constexpr uint8_t kCrashesMax = 15;
  static constexpr uint8_t kCrashLoop = 3;  // this many crashes are a crash loop

  std::optional<Phase> phase = {};  // only if the status is down
  uint8_t crashes = 0;              // since the last ten minutes without one
  // `crashes` includes outages that only a health check has seen, and which may be no crashes.
  bool has_inferred_crashes = false;
  // It is listed only because it has not come up within its start period.
  bool is_overdue = false;

  friend bool operator==(const Condition&, const Condition&) = default;
};

// The phase of a down instance for which no phase was published or stored, as by older agents.
constexpr Phase PhaseOfReason(std::string_view reason, bool was_draining) {
  switch (KindOfReason(reason)) {
    case ReasonKind::kNoResultYet:
      return Phase::kStarting;
    case ReasonKind::kFailedMember:
      return Phase::kLost;
    case ReasonKind::kFailedApplication:
      return Phase::kBroken;
    case ReasonKind::kStoppedApplication:
    case ReasonKind::kRemoved:
    case ReasonKind::kAwayMember:
    case ReasonKind::kLeftMember:
      return Phase::kStopped;
    default:
      return was_draining ? Phase::kStopped : Phase::kBroken;
  }
}

}  // namespace muster::model
