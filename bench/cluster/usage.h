#pragma once

#include <sys/types.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace muster::bench {

// What a process has used since it started.
struct Usage {
  int64_t cpu_ns = 0;             // on its own CPU clock
  uint64_t context_switches = 0;  // voluntary and involuntary, of all threads
};
Usage ReadUsage(pid_t pid);

// Private pages in KiB (USS): Private_Clean + Private_Dirty of smaps_rollup.
int64_t ReadPrivateKib(pid_t pid);

// Open descriptors, each with its number and its target, such as "7 socket:[4711]".
std::set<std::string> ListDescriptors(pid_t pid);

// The CPU time of all cores since boot.
int64_t ReadMachineBusyNs();

// What some processes used during a time span.
struct UsageRates {
  std::vector<double> cpu_percent;     // of one core, one per process
  std::vector<double> switches_per_s;  // one per process
  double machine_busy_percent = 0;     // of one core, with these processes
  double seconds = 0;
};

// Create it before the time span, and call Finish() after it.
class UsageMeter {
 public:
  explicit UsageMeter(std::vector<pid_t> pids);
  UsageRates Finish() const;

 private:
  std::vector<pid_t> pids_;
  std::vector<Usage> before_;
  int64_t begin_us_ = 0;
  int64_t busy_ns_ = 0;
};

}  // namespace muster::bench
