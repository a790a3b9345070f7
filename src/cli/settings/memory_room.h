#pragma once

#include <cstdint>
#include <limits>
#include <string>

#include "src/cli/common/failure.h"

namespace muster::cli {

// Available memory: how much more this process can allocate under the tightest of its limits.
struct MemoryRoom {
  int64_t bytes = std::numeric_limits<int64_t>::max();  // the maximum value means no known limit
  std::string limit = {};                               // the limit's name, such as "'ulimit -v'"
  std::string remedy = {};                              // tells the user how to raise the limit
};

// Returns how much more memory this process can allocate, considering the machine's available
// memory without swap, cgroup limits (v1 and v2), `ulimit -v` and `ulimit -d`. `root` is a prefix
// for the paths /proc and /sys, so that tests can supply their own files.
MemoryRoom FindMemoryRoom(const std::string& root = "");

// While this object exists, a failed allocation prints `failure` and exits with its exit code,
// instead of aborting. Only one instance may exist at a time.
class OutOfMemoryExit {
 public:
  explicit OutOfMemoryExit(const Failure& failure);
  ~OutOfMemoryExit();
  OutOfMemoryExit(const OutOfMemoryExit&) = delete;
  OutOfMemoryExit& operator=(const OutOfMemoryExit&) = delete;

 private:
  static void Exit();

  const std::string text_;
  const int code_;
  void (*const former_handler_)();
};

}  // namespace muster::cli
