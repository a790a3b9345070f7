#pragma once

#include <cstdint>
#include <limits>
#include <string>

#include "src/cli/common/failure.h"

namespace muster::cli {

// How much more memory this process can get, by the tightest of its limits.
struct MemoryRoom {
  int64_t bytes = std::numeric_limits<int64_t>::max();  // the maximum: no limit is known
  std::string limit = {};                               // such as "'ulimit -v'"
  std::string remedy = {};                              // how to get more
};

// Looks at the available memory without swap, at the cgroups (v1 and v2), and at `ulimit -v` and
// `ulimit -d`. `root` is the folder that holds proc and sys.
MemoryRoom FindMemoryRoom(const std::string& root = "");

// While it lives, a failed allocation prints the failure and ends the process with its exit code.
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
