#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "src/agent/start/settings.h"

// Before a restart, the running agent checks that the files and sockets in the new settings can be
// opened. The agent also runs the new binary once to validate the configuration, but that process
// cannot make these checks, because it does not know which open files and sockets the restart will
// pass on.

namespace muster::agent {

struct PathsInUse {
  std::string data_dir;
  int lock = -1;
  std::string socket_path;
  std::string socket_group;
};

// Checks that the data directory, API socket path and socket group in `wanted` are usable, if they
// differ from `running`. Writes nothing. Blocks on disk I/O.
absl::Status CheckNewPaths(const Settings& wanted, const PathsInUse& running);

// Fails if the next start would have no encryption key, unless `wanted` turns encryption off
// explicitly. Call it only if the agent uses encryption now. Blocks on disk I/O.
absl::Status CheckKeepsEncryption(const member::KeySettings& wanted);

// The ports that the agent has bound. A listener that is disabled has port 0.
struct PortsInUse {
  uint16_t gossip = 0;
  uint16_t dns = 0;
  uint16_t http = 0;
  uint16_t consul = 0;
};

// Tests a changed --bind, --http or --consul-http address by binding it briefly. If the agent
// itself holds the port until the restart, this checks only that the host has the IP address.
absl::Status TryNewListeners(const Settings& wanted, const Settings& running,
                             const PortsInUse& ports);

// Returns the local port of `fd`, or 0 if it is not an IP socket.
uint16_t PortOfSocket(int fd);

}  // namespace muster::agent
