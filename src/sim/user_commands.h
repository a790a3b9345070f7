#pragma once

#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/sim/processes.h"
#include "src/sim/world/host_table.h"
#include "src/wire/message.h"

namespace muster::sim {

// Runs the commands of users on single hosts.
class UserCommands {
 public:
  UserCommands(HostTable* hosts, Processes* processes) : hosts_(*hosts), processes_(*processes) {}

  absl::Status Join(int host, const std::vector<Address>& addresses);
  absl::Status Leave(int host);
  absl::Status ForceLeave(int host, const HostId& subject, bool prune, bool evict);
  absl::Status SetTags(int host, wire::Tags tags);
  absl::Status SetAway(int host, Duration length);

 private:
  HostTable& hosts_;
  Processes& processes_;
};

}  // namespace muster::sim
