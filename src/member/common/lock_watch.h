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
  // Announces this process as a watcher until it exits. If the announcement ended with this object,
  // the container could stop before the process has set its exit code.
  explicit LockWatch(const std::string& data_directory);
  ~LockWatch() { file_.Take(); }

  // False if the lock file is not accessible, or no agent held the lock.
  bool is_active() const { return is_active_; }
  bool IsReleased() const;

 private:
  store::Descriptor file_;
  bool is_active_ = false;
};

// Whether any running process has created a LockWatch for this data directory.
bool HasLockWatcher(const std::string& data_directory);
// The process of a watcher that has a parent in the container, such as `sh -c` or `timeout`.
std::optional<pid_t> LockWatcherInScript(const std::string& data_directory);

}  // namespace muster::member
