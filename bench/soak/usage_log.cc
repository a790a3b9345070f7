#include "bench/soak/usage_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace muster::bench {

UsageLog::UsageLog(const std::string& path, size_t agents) : trends_(agents) {
  if (path.empty()) return;
  file_.open(path);
  file_ << "seconds,agent,private_kib,descriptors,loop_lag_p99_ms,agreeing,peers\n";
}

void UsageLog::Add(size_t agent, const std::string& name, const AgentUse& use, bool counts) {
  file_ << absl::StrCat(Fixed(use.seconds, 1), ",", name, ",", use.private_kib, ",",
                        use.descriptors.size(), ",", Fixed(use.loop_lag_ms, 3), ",", use.agreeing,
                        ",", use.peers, "\n")
        << std::flush;
  loop_lag_ms_.Add(use.loop_lag_ms);
  Trends& trends = trends_[agent];
  const std::set<std::string> before = std::exchange(trends.last_open, use.descriptors);
  if (!counts) return;
  memory_kib_.Add(static_cast<double>(use.private_kib));
  descriptors_.Add(static_cast<double>(use.descriptors.size()));
  trends.name = name;
  const double hours = use.seconds / 3600;
  trends.memory_kib.Add(hours, static_cast<double>(use.private_kib));
  if (before.empty()) return;  // the first look
  const auto lasting = std::ranges::count_if(
      use.descriptors, [&before](const std::string& open) { return before.contains(open); });
  trends.descriptors.Add(hours, static_cast<double>(lasting));
}

absl::Status UsageLog::CheckTrends() const {
  std::string growing;
  for (const Trends& trends : trends_) {
    if (kMemoryKib.IsExceededBy(trends.memory_kib)) {
      absl::StrAppend(&growing, "\n", trends.name, ": memory rises by ",
                      Fixed(trends.memory_kib.Slope(), 0), " KiB an hour, at most ",
                      kMemoryKib.slope, " are allowed");
    }
    if (kDescriptors.IsExceededBy(trends.descriptors)) {
      absl::StrAppend(&growing, "\n", trends.name, ": open descriptors rise by ",
                      Fixed(trends.descriptors.Slope(), 1), " an hour, at most ",
                      kDescriptors.slope, " are allowed");
    }
  }
  if (growing.empty()) return absl::OkStatus();
  return absl::ResourceExhaustedError("agents use more and more:" + growing);
}

std::string UsageLog::Summary() const {
  if (memory_kib_.empty()) return "no agent was measured";
  Samples memory_slopes, descriptor_slopes;
  for (const Trends& trends : trends_) {
    if (trends.memory_kib.size() == 0) continue;
    memory_slopes.Add(trends.memory_kib.Slope());
    descriptor_slopes.Add(trends.descriptors.Slope());
  }
  return absl::StrCat("least / median / most of the ", memory_slopes.size(),
                      " agents that were never restarted:",                               //
                      "\n  private memory      ", memory_kib_.Text(0), " KiB",            //
                      "\n    slope             ", memory_slopes.Text(0), " KiB an hour",  //
                      "\n  descriptors         ", descriptors_.Text(0),                   //
                      "\n    slope             ", descriptor_slopes.Text(1), " an hour",  //
                      "\nloop lag (p99) of all ", loop_lag_ms_.Text(1), " ms");
}

}  // namespace muster::bench
