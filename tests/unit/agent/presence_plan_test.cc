#include "src/agent/datastore/presence_plan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/testing/text_table.h"

namespace muster::agent {
namespace {

using text_table::kOrigin;
using text_table::Text;

// Runs a plan up to the time of each question. Its operations end at once, and find `known`.
struct PlanPlayer {
  void Do(const text_table::Step& step) {
    if (step.Is("ttl")) {
      plan = PresencePlan(kOrigin, step.span(2), 1);
    } else if (step.Is("known")) {  // rows, matched rows, members, members that are up
      known = {step.number(2), step.number(3), step.number(4), step.number(5)};
      has_strangers = step.Has("strangers");
    } else if (step.Is("store")) {
      does_store_work = step.Has("works");
    } else if (step.Is("begin-refresh")) {  // these three steps take an operation by hand
      EXPECT_TRUE(plan.IsRefreshDue(step.now()));
      plan.RefreshStarted();
    } else if (step.Is("end-refresh")) {
      plan.RefreshDone(step.now(), known);
    } else if (step.Is("look")) {
      Look(step.now());
    } else if (step.Is("settled")) {
      plan.Settled(step.now());
    } else if (step.Is("changed")) {
      plan.Changed(step.now());
    } else if (step.Is("try-again")) {
      plan.TryAgain(step.now());
    } else if (step.Is("look-by")) {
      plan.LookBy(step.time(2));
    } else {
      ASSERT_TRUE(step.Is("lonely"));
      plan.Lonely(step.now());
    }
    now = step.now();
  }

  // The times of the operations since the last such question. Many are summed up.
  std::string Ask(const text_table::Step& step) {
    if (step.Is("next")) return Text(plan.next());
    if (step.Is("written")) return plan.is_first_refresh() ? "no" : "yes";
    EXPECT_TRUE(step.Is("looks") || step.Is("refreshes"));
    RunUntil(step.now());
    const std::vector<TimePoint> times = std::exchange(step.Is("looks") ? looks : refreshes, {});
    std::vector<std::string> texts;
    std::vector<Duration> pauses;
    for (size_t i = 0; i < times.size(); ++i) {
      texts.push_back(Text(times[i]));
      if (i > 0) pauses.push_back(times[i] - times[i - 1]);
    }
    if (times.size() <= 6) return Text(texts);
    const auto [least, most] = std::minmax_element(pauses.begin(), pauses.end());
    return absl::StrCat(times.size(), " times, ", Text(*least), " to ", Text(*most), " apart");
  }

  void RunUntil(TimePoint end) {
    for (int i = 0; i < 10'000 && plan.next() <= end; ++i) {
      now = std::max(now, plan.next());
      if (plan.IsLookDue(now)) Look(now);
      if (!plan.IsRefreshDue(now)) continue;
      plan.RefreshStarted();
      EXPECT_FALSE(plan.IsRefreshDue(now));
      EXPECT_EQ(plan.next_refresh(now), now) << "the status has a time during a write, too";
      refreshes.push_back(now);
      does_store_work ? plan.RefreshDone(now, known) : plan.RefreshFailed(now);
    }
  }
  void Look(TimePoint at) {
    plan.LookStarted();
    EXPECT_FALSE(plan.IsLookDue(at));
    looks.push_back(at);
    does_store_work ? plan.LookDone(at, known, has_strangers) : plan.LookFailed(at);
  }

  PresencePlan plan{kOrigin, Duration::Seconds(3600), 1};
  PresencePlan::Known known = {3, 3, 3, 3};
  bool has_strangers = false;
  bool does_store_work = true;
  TimePoint now = kOrigin;
  std::vector<TimePoint> looks;
  std::vector<TimePoint> refreshes;
};

TEST(PresencePlanTest, Table) {
  text_table::Run<PlanPlayer>("tests/unit/agent/testdata/presence_plan.txt");
}

TEST(PresencePlanTest, InALargeClusterAFewLookAtEachOccasion) {
  constexpr size_t kMembers = 1000;
  size_t looks = 0;
  for (uint64_t seed = 0; seed < kMembers; ++seed) {
    PlanPlayer player;
    player.plan = PresencePlan(kOrigin, Duration::Seconds(3600), seed);
    player.known = {kMembers, kMembers, kMembers, kMembers};
    player.RunUntil(kOrigin + Duration::Seconds(100));
    player.looks.clear();
    ++player.known.rows;
    player.RunUntil(kOrigin + Duration::Seconds(130));
    looks += player.looks.size();
  }
  EXPECT_GT(looks, 8u);
  EXPECT_LT(looks, 4 * PresencePlan::kLookersOfCluster);
}

}  // namespace
}  // namespace muster::agent
