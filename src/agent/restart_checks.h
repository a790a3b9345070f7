#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "src/agent/start/settings.h"

// Before a restart, the running agent checks what the new settings would open in place of its own
// files and sockets. The trial run cannot, because it does not know which of them are handed over.

namespace muster::agent {

struct PathsInUse {
  std::string data_dir;
  int lock = -1;
  std::string socket_path;
  std::string socket_group;
};

// Checks a changed data directory, API socket or socket group. Writes nothing. Waits for the disk.
absl::Status CheckNewPaths(const Settings& wanted, const PathsInUse& running);

// For an agent that uses encryption: fails if its next start would have no key, unless the
// settings turn encryption off explicitly. Waits for the disk.
absl::Status CheckKeepsEncryption(const member::KeySettings& wanted);

// The ports that the agent has bound. A listener that is disabled has port 0.
struct PortsInUse {
  uint16_t gossip = 0;
  uint16_t dns = 0;
  uint16_t http = 0;
};

// Binds a changed --bind or --http address for a moment. If the restart would first release that
// port, it checks only that the host has the IP address.
absl::Status TryNewListeners(const Settings& wanted, const Settings& running,
                             const PortsInUse& ports);

// Returns the local port of `fd`, or 0 if it is not an IP socket.
uint16_t PortOfSocket(int fd);

}  // namespace muster::agent
