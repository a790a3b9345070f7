#include "src/cli/settings/sim_cost.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/cli/common/error_codes.h"

namespace muster::cli {
namespace {

// Fitted to simulations of 300 to 3,000 members. Each member has a table of all members, so memory
// and startup work grow with the number of pairs. When a large cluster starts, updates also arrive
// faster than a member can gossip them, so it queues one for nearly every other member.
constexpr int64_t kSimBytesAtLeast = int64_t{4} << 20;
constexpr int64_t kSimBytesPerMember = 145'000;
constexpr int64_t kSimBytesPerPair = 40;
constexpr int64_t kSimBytesPerRumour = 30;
constexpr int64_t kSimMembersWithoutBacklog = 2'500;
constexpr int64_t kSimMicrosPerPair = 11;
constexpr int64_t kSimMicrosPerMemberSecond = 30;

int64_t SimBytesFor(int64_t members) {
  const int64_t rumours = std::max<int64_t>(members - kSimMembersWithoutBacklog, 0);
  const int64_t each =
      kSimBytesPerMember + kSimBytesPerPair * members + kSimBytesPerRumour * rumours;
  return kSimBytesAtLeast + each * members;
}

// Most actions keep a record for each affected member, and for each pair of groups.
int64_t SimBytesOfActions(const sim::Plan& plan) {
  constexpr size_t kBytesPerRecord = 120;
  const auto all = static_cast<size_t>(plan.members) + static_cast<size_t>(plan.joiners());
  size_t bytes = 0;
  for (const sim::Action& action : plan.actions) {
    const bool has_records = action.deed != sim::Deed::kLoss && action.deed != sim::Deed::kCpu;
    bytes += action.members.size() * (has_records ? kBytesPerRecord : sizeof(int));
    const size_t groups = action.groups.size();
    if (groups > 1) bytes += groups * (groups - 1) / 2 * (2 * kBytesPerRecord + all / 4);
  }
  return static_cast<int64_t>(bytes);
}

std::string RoughSize(int64_t bytes) {
  const int64_t mib = bytes >> 20;
  return mib < 1024 ? absl::StrCat(mib, " MiB")
                    : absl::StrFormat("%.1f GiB", static_cast<double>(mib) / 1024);
}

std::string RoughTime(Duration time) {
  const int64_t seconds = std::max<int64_t>(time.seconds(), 1);
  return seconds < 120 ? absl::StrCat(seconds, " s") : absl::StrCat((seconds + 30) / 60, " min");
}

}  // namespace

SimCost SimCost::Of(const sim::Plan& plan) {
  const int64_t first = plan.members;
  const int64_t all = first + plan.joiners();
  return {Duration::Micros(kSimMicrosPerPair * first * first),
          Duration::Micros(kSimMicrosPerPair * all * all +
                           kSimMicrosPerMemberSecond * all * plan.duration.seconds()),
          SimBytesFor(all) + SimBytesOfActions(plan)};
}

std::string SimCost::ToText() const {
  const std::string of_start =
      start.seconds() < 5 ? "" : absl::StrCat(" (", RoughTime(start), " of it for startup)");
  return absl::StrCat("about ", RoughTime(total), of_start, " and ", RoughSize(bytes),
                      " of memory");
}

std::optional<Failure> CheckMemory(const sim::Plan& plan, const MemoryRoom& room) {
  const SimCost cost = SimCost::Of(plan);
  if (cost.bytes <= room.bytes) return std::nullopt;
  // Keep 10% in reserve, so that the suggested size still fits when a little less memory is free.
  const int joiners = plan.joiners();
  int fitting = plan.members;
  const int64_t left = room.bytes - room.bytes / 10 - SimBytesOfActions(plan);
  while (fitting > 0 && SimBytesFor(fitting + joiners) > left) --fitting;
  if (fitting > 100) fitting -= fitting % (fitting > 1000 ? 100 : 10);
  return Failure{
      ExitCode::kError,
      {errors::kSimulationTooLarge, "this simulation does not fit in memory",
       absl::StrCat(plan.members + joiners, " members need about ", RoughSize(cost.bytes), "; ",
                    room.limit, " allows ", RoughSize(room.bytes)),
       fitting < sim::kPlanMembersMin
           ? room.remedy
           : absl::StrCat("use --members ", fitting, ", or ", room.remedy)}};
}

}  // namespace muster::cli
