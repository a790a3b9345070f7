#pragma once

#include <functional>

#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"

namespace muster::member {

// Over which paths a member answers.
struct PathsFound {
  bool has_udp = false;
  bool has_tcp = false;
};

struct PathCheckTools {
  using Pinged = std::function<void(bool is_answered, Duration rtt)>;

  std::function<absl::Status(const HostId& id, core::PingPath path, Pinged done)> ping;
  std::function<void(Duration delay, std::function<void()> action)> after;
};

// Pings a member over UDP alone and over TCP alone, at the same time. A single packet can get lost,
// so each path gets three pings. These overlap, because each one waits long enough for a slow link.
void CheckPaths(PathCheckTools tools, const HostId& id,
                std::function<void(const PathsFound&)> done);

}  // namespace muster::member
