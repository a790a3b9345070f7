#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string>

#include "src/base/time.h"

// The terms that the agents and the truth share. They are those of the manual, not of the product's
// headers.

namespace muster::lifecycle {

// Host 0 suffers the host faults, host 1 runs throughout, and host 2 joins later.
inline constexpr int kHosts = 3;
inline constexpr int kLateHost = 2;

inline constexpr std::array kServiceNames = {"api", "db", "web"};

inline constexpr Duration kTenMinutes = Duration::Seconds(600);
inline constexpr Duration kForgetAfter = Duration::Seconds(3000);

inline std::string HostName(int host) { return "n" + std::to_string(host + 1); }

struct InstanceId {
  int host = 0;
  std::string name;
  int port = 0;

  std::string key() const { return name + ":" + std::to_string(port); }
  std::string ToString() const { return key() + " on " + HostName(host); }
  // NOLINTNEXTLINE(modernize-use-nullptr): a false positive for a defaulted comparison
  friend auto operator<=>(const InstanceId&, const InstanceId&) = default;
};

enum class MemberState : uint8_t { kAlive, kAway, kFailed, kLeft, kForgotten };

enum class Stop : uint8_t {
  kInPlace,   // muster restart
  kGraceful,  // SIGTERM
  kKilled,    // SIGKILL, or a power failure
};

// What a health check finds on a port.
enum class Port : uint8_t { kHealthy, kClosed, kHung };

inline const char* ReasonOf(Port port) {
  constexpr std::array kReasons = {"", "connection refused", "timed out"};
  return kReasons[static_cast<size_t>(port)];
}

}  // namespace muster::lifecycle
