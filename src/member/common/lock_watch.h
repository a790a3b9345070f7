#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "src/store/disk/durable_file.h"

namespace muster::member {

// When an agent's exit ends its container, the kernel kills any command that waits for that exit.
// Such a command watches the lock of the data directory instead, and the agent exits after it.
class LockWatch {
 public:
  // Announces this process as a watcher, until the object is destroyed or the process exits.
  explicit LockWatch(const std::string& data_directory);

  // False if the lock file is not accessible, or no agent held the lock.
  bool is_active() const { return is_active_; }
  bool IsReleased() const;

 private:
  store::Descriptor file_;
  bool is_active_ = false;
};

// Whether a LockWatch exists for this data directory, in any process.
bool HasLockWatcher(const std::string& data_directory);
// The process of a watcher that has a parent in the container, such as `sh -c` or `timeout`.
std::optional<pid_t> LockWatcherInScript(const std::string& data_directory);

}  // namespace muster::member
