// Datastores that hang or crash while agents run. No member may change
// its status, no agent may wait for the store, and the agents must use it again as soon as it
// works.

#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>

#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/presence_scene.h"

namespace muster::e2e {
namespace {

using Scenes = std::vector<std::unique_ptr<Scene>>;

constexpr size_t kAgents = 3;
const std::set<std::string> kNames = {"n1", "n2", "n3"};

void FormAll(const Scenes& scenes) {
  for (const auto& scene : scenes) {
    ASSERT_OK(scene->Form(kAgents));
    ASSERT_OK(scene->cluster().WatchAll());
  }
}

// No member was suspected or failed, no agent has ended, and all see each other.
void ExpectUntouched(Scene& scene) {
  EXPECT_EQ(scene.Disturbances(kNames), "") << scene.kind() << "\n" << scene.cluster().Describe();
}

void ExpectRecovers(Scene& scene) {
  const TimePoint begin = Now();
  EXPECT_TRUE(scene.WaitStoreState("ok")) << scene.kind() << " " << scene.StoreOf(0);
  EXPECT_TRUE(scene.rows().Become(kNames)) << scene.kind() << " " << scene.rows().error() << "\n"
                                           << scene.cluster().Describe();
  std::cout << scene.kind() << ": in use again after " << (Now() - begin).millis() << " ms\n";
}

// The status must still show the error, and the time since when the store fails.
void ExpectSaysSince(Scene& scene, const nlohmann::json& earlier) {
  nlohmann::json now = scene.StoreOf(0);
  EXPECT_EQ(now.value("state", ""), "failing") << now;
  EXPECT_FALSE(now["error"].is_null()) << now;
  EXPECT_TRUE(now["since"].is_string()) << now;
  EXPECT_EQ(now["since"], earlier.value("since", "")) << "since when must not move";
}

// The newcomer must be ready and see at least `members` members within 2 s, and leave within 3 s.
void ExpectComesAndGoesOnce(Scene& scene, Agent& newcomer, size_t members, const char* how) {
  const TimePoint begin = Now();
  ASSERT_OK(newcomer.Start());
  ASSERT_TRUE(newcomer.WaitReady(Duration::Seconds(2))) << newcomer.Log();
  const Duration ready = Now() - begin;
  EXPECT_TRUE(WaitUntil(Duration::Seconds(2), [&] { return newcomer.Members().size() >= members; }))
      << scene.cluster().Describe();
  const Duration joined = Now() - begin;
  const TimePoint asked = Now();
  newcomer.Terminate();
  const std::optional<int> code = newcomer.WaitExit(Duration::Seconds(3));
  const Duration ended = Now() - asked;
  ASSERT_TRUE(code.has_value()) << scene.kind() << ": it waits for the store\n" << newcomer.Log();
  EXPECT_EQ(*code, 0) << newcomer.Log();
  std::cout << scene.kind() << ", " << how << ": ready after " << ready.millis()
            << " ms, joined after " << joined.millis() << " ms, ended " << ended.millis()
            << " ms after SIGTERM\n";
}

// Starts a newcomer three times: without any peer, with --join, and with only its remembered peers.
void ExpectComesAndGoes(Scene& scene) {
  Agent& newcomer = scene[scene.Add()];
  ExpectComesAndGoesOnce(scene, newcomer, 1, "with nothing");
  newcomer.options().join = {scene[0].ip()};
  if (!testing::Test::HasFatalFailure()) {
    ExpectComesAndGoesOnce(scene, newcomer, kAgents + 1, "by --join");
  }
  newcomer.options().join.clear();
  if (!testing::Test::HasFatalFailure()) {
    ExpectComesAndGoesOnce(scene, newcomer, kAgents + 1, "by its peers");
  }
}

// The CPU time of the agents so far.
std::vector<Duration> ProcessorTimes(Scene& scene) {
  std::vector<Duration> times;
  for (size_t i = 0; i < kAgents; ++i) times.push_back(scene[i].ProcessorTime());
  return times;
}

// After a freeze: the status has shown the error all the time, and the agents have used little CPU.
void ExpectCalm(Scene& scene, const nlohmann::json& earlier, const std::vector<Duration>& before) {
  constexpr Duration kProcessorTime = Duration::Millis(1500);  // 5 % of a core for half a minute
  ExpectSaysSince(scene, earlier);
  Duration most;
  for (size_t i = 0; i < kAgents; ++i) {
    most = std::max(most, scene[i].ProcessorTime() - before[i]);
  }
  EXPECT_LE(most.millis(), kProcessorTime.millis());
  std::cout << scene.kind() << ": at most " << most.millis() << " ms of processor time\n";
  EXPECT_EQ(scene.Metric(0, "muster_store_up"), 0);
  EXPECT_GE(scene.Metric(0, "muster_store_refresh_errors_total"), 1);
}

// The store hangs for half a minute. The tolerance of 4 s is below the time limit of an operation.
TIMING_TEST(Frozen, StoreChangesOnlyTheStatus, kSceneStall) {
  const Scenes scenes =
      MakeScenes({.profile = "lan", .detection = {}, .connect_timeout = 2}, kDatastoreKinds);
  ASSERT_NO_FATAL_FAILURE(FormAll(scenes));
  std::vector<std::vector<Duration>> used;
  for (const auto& scene : scenes) {
    ASSERT_OK(scene->store().Freeze());
    used.push_back(ProcessorTimes(*scene));
  }
  const TimePoint frozen = Now();
  std::vector<nlohmann::json> failing;
  for (const auto& scene : scenes) {
    ASSERT_TRUE(scene->WaitStoreState("failing")) << scene->StoreOf(0);
    failing.push_back(scene->StoreOf(0));
  }
  for (const auto& scene : scenes) ASSERT_NO_FATAL_FAILURE(ExpectComesAndGoes(*scene));
  const auto no_accusation = [&] {
    return std::all_of(scenes.begin(), scenes.end(), [](const std::unique_ptr<Scene>& scene) {
      return scene->cluster().CountEvents("member.suspected") == 0 &&
             scene->cluster().CountEvents("member.failed") == 0;
    });
  };
  for (size_t s = 0; s < scenes.size(); ++s) {
    SCOPED_TRACE(scenes[s]->kind());
    EXPECT_TRUE(HoldsFor(frozen + Duration::Seconds(30) - Now(), no_accusation));
    ExpectCalm(*scenes[s], failing[s], used[s]);
    ASSERT_OK(scenes[s]->store().Thaw());
  }
  for (const auto& scene : scenes) {
    ExpectRecovers(*scene);
    ExpectUntouched(*scene);
    EXPECT_EQ(scene->Metric(0, "muster_store_up"), 1);
    EXPECT_EQ(scene->FindSecret({scene->store().secret()}), "");
    // Each agent reports the fault once.
    WaitUntil(kTestDeadline, [&] {
      return scene->cluster().CountEvents("store.recovered") >= static_cast<int>(kAgents);
    });
    EXPECT_EQ(scene->cluster().CountEvents("store.failed"), static_cast<int>(kAgents));
    EXPECT_EQ(scene->cluster().CountEvents("store.recovered"), static_cast<int>(kAgents));
  }
}

// The server dies and comes back with another password. The agents' URL file is updated later.
TIMING_TEST(Killed, ServerComesBackWithAnotherPassword, kSceneStall) {
  const Scenes scenes =
      MakeScenes({.profile = "lan", .detection = {}, .url_in_file = true}, {"redis", "postgresql"});
  ASSERT_NO_FATAL_FAILURE(FormAll(scenes));
  std::vector<std::string> secrets;
  for (const auto& scene : scenes) secrets.push_back(scene->store().secret());
  for (const auto& scene : scenes) scene->server()->Kill();
  for (const auto& scene : scenes) {
    ASSERT_TRUE(scene->WaitStoreState("failing")) << scene->StoreOf(0);
    ASSERT_NO_FATAL_FAILURE(ExpectComesAndGoes(*scene));
    const CommandResult listed = (*scene)[0].Run({"presence", "list"});
    EXPECT_EQ(listed.exit_code, 1) << listed.out;
    EXPECT_NE(listed.err.find(scene->kind()), std::string::npos) << listed.err;
    EXPECT_LT(listed.elapsed.millis(), 9000);
  }
  for (size_t s = 0; s < scenes.size(); ++s) {
    ASSERT_OK(scenes[s]->server()->StartAgain());
    ASSERT_OK(scenes[s]->server()->ChangePassword("n3w-s3cret"));
    secrets.push_back(scenes[s]->store().secret());
  }
  for (const auto& scene : scenes) {
    // The old password is refused, and the status says so.
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
      const std::string error = scene->StoreOf(0)["error"].dump();
      return error.find("password") != std::string::npos ||
             error.find("WRONGPASS") != std::string::npos;
    })) << scene->StoreOf(0);
    EXPECT_EQ(scene->FindSecret(secrets), "");
    scene->WriteUrlFile();
    scene->RenewRows();
  }
  for (const auto& scene : scenes) {
    ExpectRecovers(*scene);
    ExpectUntouched(*scene);
    EXPECT_EQ(scene->FindSecret(secrets), "");
  }
}

}  // namespace
}  // namespace muster::e2e
