#include "src/agent/common/config.h"

#include <sys/prctl.h>
#include <sys/resource.h>

#include <algorithm>

namespace muster::agent {

void ForbidCoreDumps() {
  rlimit limit{};
  if (getrlimit(RLIMIT_CORE, &limit) != 0) return;
  // With 0, Linux still sends dumps to a collector such as systemd-coredump. With 1 it does not
  // (fs/coredump.c), and 1 byte is too little for a file.
  limit.rlim_cur = std::min<rlim_t>(1, limit.rlim_max);
  setrlimit(RLIMIT_CORE, &limit);
  // This also prevents debuggers from attaching, so it is the last resort.
  if (limit.rlim_max == 0) prctl(PR_SET_DUMPABLE, 0);
}

}  // namespace muster::agent
