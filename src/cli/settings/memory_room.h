#pragma once

#include <cstdint>
#include <limits>
#include <string>

#include "src/cli/common/failure.h"

namespace muster::cli {

// Available memory: how much more this process can allocate under the tightest of its limits.
struct MemoryRoom {
  int64_t bytes = std::numeric_limits<int64_t>::max();  // stays at the maximum if no limit is known
  std::string limit = {};                               // the limit's name, such as "'ulimit -v'"
  std::string remedy = {};                              // tells the user how to raise the limit
};

// Returns the tightest of these limits: available memory without swap, cgroups (v1 and v2),
// `ulimit -v` and `ulimit -d`. `root` is the directory that contains proc and sys.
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
