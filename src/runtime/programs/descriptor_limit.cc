#include "src/runtime/programs/descriptor_limit.h"

#include <sys/resource.h>

#include <algorithm>

namespace muster::runtime {
namespace {

// The soft RLIMIT_NOFILE before and after RaiseDescriptorLimit(). Both are 0 until it is raised.
rlim_t first_limit = 0;
rlim_t raised_limit = 0;

// Changes the limit only if it is still `from`, to keep one that the operator has set with prlimit.
bool ReplaceSoftLimit(rlim_t from, rlim_t to) {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur != from) return false;
  files.rlim_cur = to;
  return setrlimit(RLIMIT_NOFILE, &files) == 0;
}

}  // namespace

void RaiseDescriptorLimit(size_t wanted) {
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  const rlim_t possible = std::min<rlim_t>(wanted, files.rlim_max);
  if (possible <= files.rlim_cur || !ReplaceSoftLimit(files.rlim_cur, possible)) return;
  first_limit = files.rlim_cur;
  raised_limit = possible;
}

void UseFirstDescriptorLimit() { ReplaceSoftLimit(raised_limit, first_limit); }

void WithFirstDescriptorLimit(const std::function<void()>& replace) {
  const bool is_lowered = ReplaceSoftLimit(raised_limit, first_limit);
  replace();
  if (is_lowered) ReplaceSoftLimit(first_limit, raised_limit);
}

}  // namespace muster::runtime
