// Agents find each other, and find each other again, through only a datastore. No test here uses
// --join unless it says so.

#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/presence_scene.h"

namespace muster::e2e {
namespace {

constexpr Duration kMeetWithin = Duration::Seconds(5);
constexpr size_t kTogether = 8;

// Prints a figure into the test log.
void Print(const std::string& kind, const std::string& what, Duration took) {
  std::cout << kind << ": " << what << ": " << took.millis() << " ms\n";
}

class Presence : public testing::TestWithParam<std::string> {
 protected:
  Scene::Options WithKind() const {
    Scene::Options options;
    options.kind = GetParam();
    return options;
  }
};

INSTANTIATE_TEST_SUITE_P(Kinds, Presence, testing::ValuesIn(kDatastoreKinds),
                         [](const auto& parameter) { return parameter.param; });

// The parameters are the kind of datastore and the number of the round.
class Rounds : public testing::TestWithParam<std::tuple<std::string, int>> {};

INSTANTIATE_TEST_SUITE_P(
    Kinds, Rounds, testing::Combine(testing::ValuesIn(kDatastoreKinds), testing::Range(0, 20)),
    [](const auto& parameter) {
      return absl::StrCat(std::get<0>(parameter.param), "_", std::get<1>(parameter.param));
    });

// Starts eight agents, which must form one cluster before their first periodic refresh.
void ExpectMeeting(Scene& scene, const std::string& what) {
  ASSERT_OK(scene.LaunchAndWait());
  const std::optional<Duration> took = scene.TimeToMeet(Now(), kTogether, kMeetWithin);
  ASSERT_TRUE(took.has_value()) << what << "\n" << scene.cluster().Describe();
  Print(scene.kind(), what, *took);
}

TIMING_TEST_P(Rounds, EightStartedTogetherFormOneCluster, kSceneStall) {
  Scene scene({.kind = std::get<0>(GetParam())});
  ASSERT_OK(scene.status());
  for (size_t i = 0; i < kTogether; ++i) scene.Add();
  ExpectMeeting(scene, "eight started together have met");
}

// Members by name.
using Table = std::map<std::string, MemberRow>;

// All agents must show the members of `before` with the same ids and higher incarnations.
void ExpectSameHostsLater(Scene& scene, const Table& before) {
  for (size_t i = 0; i < scene.cluster().size(); ++i) {
    Table now = scene[i].Members();
    EXPECT_EQ(now.size(), before.size()) << scene[i].Describe();
    for (const auto& [name, row] : before) {
      EXPECT_EQ(now[name].id, row.id) << name;
      EXPECT_GT(now[name].incarnation, row.incarnation) << name;
    }
  }
}

TIMING_TEST_P(Presence, AllKilledMeetAgainAlsoAtNewAddresses, kSceneStall) {
  Scene scene(WithKind());
  ASSERT_OK(scene.Form(kTogether));
  const Table first = scene[0].Members();
  ASSERT_EQ(first.size(), kTogether);

  scene.KillAll();
  EXPECT_EQ(scene.rows().Names().size(), kTogether) << "a crash leaves the rows";
  ASSERT_NO_FATAL_FAILURE(ExpectMeeting(scene, "eight killed and started again have met"));
  ExpectSameHostsLater(scene, first);
  const Table second = scene[0].Members();

  // The agents start at new addresses, so the remembered peers and the rows are all wrong.
  scene.KillAll();
  for (size_t i = 0; i < kTogether; ++i) scene[i].options().ip = AddressOf(100 + i);
  ASSERT_NO_FATAL_FAILURE(ExpectMeeting(scene, "the same at new addresses"));
  ExpectSameHostsLater(scene, second);
  for (const auto& [name, row] : scene[0].Members()) {
    EXPECT_EQ(row.address.substr(0, 9), AddressOf(100).substr(0, 9)) << name;
    EXPECT_NE(row.address, second.at(name).address);
  }
  EXPECT_EQ(scene.Accusations(), 0) << scene.cluster().Describe();
}

// n1 and n2 see each other, and n3 and n4, but the pairs do not.
bool AreTwoPairs(Scene& scene) {
  for (size_t i = 0; i < 4; ++i) {
    Table rows = scene[i].Members();
    const std::string other = absl::StrCat("n", (i ^ 1) + 1);
    if (rows.size() != 2 || rows[other].status != "alive") return false;
  }
  return true;
}

TIMING_TEST(Pairs, ThatFormedApartMerge, kSceneStall) {
  const auto scenes = MakeScenes(Scene::Options(), kDatastoreKinds);
  std::vector<std::string> left;
  std::vector<std::string> right;
  for (const auto& scene : scenes) {
    ASSERT_OK(scene->status());
    for (size_t i = 0; i < 4; ++i) scene->Add();
    for (const size_t i : {0, 1}) left.push_back((*scene)[i].ip());
    for (const size_t i : {2, 3}) right.push_back((*scene)[i].ip());
  }
  PacketFilter filter;
  ASSERT_OK(filter.Cut(left, right));
  for (const auto& scene : scenes) ASSERT_OK(scene->Launch());
  for (const auto& scene : scenes) {
    ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return AreTwoPairs(*scene); }))
        << scene->cluster().Describe();
    ASSERT_TRUE(scene->rows().Become({"n1", "n2", "n3", "n4"}));
  }
  // They see each other's rows, but get no answer. This is longer than any single attempt.
  EXPECT_TRUE(HoldsFor(Duration::Seconds(2), [&] {
    return std::all_of(scenes.begin(), scenes.end(),
                       [](const std::unique_ptr<Scene>& scene) { return AreTwoPairs(*scene); });
  }));
  const TimePoint begin = Now();
  ASSERT_OK(filter.Clear());
  for (const auto& scene : scenes) {
    const std::optional<Duration> took = scene->TimeToMeet(begin, 4, Duration::Seconds(10));
    ASSERT_TRUE(took.has_value()) << scene->cluster().Describe();
    Print(scene->kind(), "two pairs have merged", *took);
    EXPECT_EQ(scene->Accusations(), 0) << scene->cluster().Describe();
  }
}

// Each pair uses --join, because the store is not there yet.
TIMING_TEST(Pairs, MergeOnceTheirStoreCanBeReached, kSceneStall) {
  const auto scenes = MakeScenes(Scene::Options(), {"redis", "postgresql"});
  for (const auto& scene : scenes) {
    ASSERT_OK(scene->status());
    scene->server()->Kill();
    for (size_t i = 0; i < 4; ++i) scene->Add();
    (*scene)[1].options().join = {(*scene)[0].ip()};
    (*scene)[3].options().join = {(*scene)[2].ip()};
    ASSERT_OK(scene->Launch());
  }
  for (const auto& scene : scenes) {
    ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return AreTwoPairs(*scene); }))
        << scene->cluster().Describe();
    ASSERT_TRUE(scene->WaitStoreState("failing")) << scene->StoreOf(0).dump();
  }
  for (const auto& scene : scenes) {
    ASSERT_OK(scene->server()->StartAgain());
    const TimePoint begin = Now();
    const std::optional<Duration> took = scene->TimeToMeet(begin, 4, kTestDeadline);
    ASSERT_TRUE(took.has_value()) << scene->cluster().Describe();
    Print(scene->kind(), "two pairs have merged after the store came", *took);
    EXPECT_EQ(scene->Accusations(), 0) << scene->cluster().Describe();
  }
}

// Kills n3, removes its remembered peers, and starts it at another address.
void RestartElsewhere(Scene& scene) {
  const MemberRow before = scene[0].Members()["n3"];
  scene[2].Kill();
  ASSERT_OK(ForgetPeers(scene[2].data_folder()));
  scene[2].options().ip = AddressOf(scene.options().first_address + 20);
  ASSERT_OK(scene.LaunchAndWait());
  const TimePoint begin = Now();
  const auto moved_everywhere = [&] {
    for (size_t i = 0; i < 3; ++i) {
      const MemberRow row = scene[i].Members()["n3"];
      if (row.status != "alive" || row.address != scene[2].address()) return false;
    }
    return true;
  };
  ASSERT_TRUE(WaitUntil(kMeetWithin, moved_everywhere)) << scene.cluster().Describe();
  Print(scene.kind(), "started again at a new address", Now() - begin);
  const MemberRow after = scene[0].Members()["n3"];
  EXPECT_EQ(after.id, before.id);
  EXPECT_GT(after.incarnation, before.incarnation);
  EXPECT_TRUE(scene.cluster().WaitWhole()) << scene.cluster().Describe();
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(scene[i].Members().size(), 3u) << scene[i].Describe();
  // The host still has one row, with the new address.
  EXPECT_TRUE(WaitUntil(Duration::Seconds(5), [&] {
    const std::optional<store::PresenceRow> row = scene.rows().Of("n3");
    return row.has_value() && row->record.address.ToString() == scene[2].address();
  }));
  EXPECT_EQ(scene.rows().All().size(), 3u);
}

TIMING_TEST(Moved, HostIsTheSameMember, kSceneStall) {
  const auto scenes = MakeScenes({.detection = {"2s"}}, kDatastoreKinds);
  for (const auto& scene : scenes) {
    SCOPED_TRACE(scene->kind());
    for (int i = 0; i < 2; ++i) scene->Add();
    // Only the first run of n3 has a long tolerance, so that its restart may take any time.
    AgentOptions& moving = (*scene)[scene->Add()].options();
    moving.detection = kNeverFail;
    ASSERT_OK(scene->Form(0));
    moving.detection = scene->options().detection;
    ASSERT_OK(scene->cluster().WatchAll());
    RestartElsewhere(*scene);
    if (HasFatalFailure()) return;
  }
  // Long enough to fail the member, if it were still probed at its old address.
  EXPECT_TRUE(HoldsFor(Duration::Seconds(4), [&] {
    return std::all_of(scenes.begin(), scenes.end(), [](const std::unique_ptr<Scene>& scene) {
      return scene->cluster().CountEvents("member.failed") == 0 &&
             scene->cluster().CountEvents("conflict") == 0;
    });
  }));
}

TIMING_TEST_P(Presence, ACopyOfADataFolderIsRefusedWithBothAddresses, kSceneStall) {
  Scene scene(WithKind());
  ASSERT_OK(scene.Form(3));
  const Table before = scene[0].Members();
  const std::optional<store::PresenceRow> row_before = scene.rows().Of("n2");
  ASSERT_TRUE(row_before.has_value());
  const size_t copy = scene.Add();
  ASSERT_OK(CopyDataFolder(scene[1].data_folder(), scene[copy].data_folder()));
  ASSERT_OK(ForgetPeers(scene[copy].data_folder()));
  ASSERT_OK(scene[copy].Start());
  const std::optional<int> code = scene[copy].WaitExit();
  ASSERT_TRUE(code.has_value()) << "it was let in\n" << scene.cluster().Describe();
  EXPECT_EQ(*code, 1);
  const std::string log = scene[copy].Log();
  EXPECT_NE(log.find(scene[1].address()), std::string::npos) << log;
  EXPECT_NE(log.find(scene[copy].address()), std::string::npos) << log;
  EXPECT_TRUE(scene.cluster().WaitWhole()) << scene.cluster().Describe();
  const Table after = scene[0].Members();
  EXPECT_EQ(after.size(), before.size()) << scene.cluster().Describe();
  EXPECT_EQ(after.at("n2").id, before.at("n2").id);
  EXPECT_EQ(after.at("n2").address, before.at("n2").address);
  const std::optional<store::PresenceRow> row = scene.rows().Of("n2");
  ASSERT_TRUE(row.has_value()) << "the copy took the row with it";
  EXPECT_EQ(row->record.id, row_before->record.id);
  EXPECT_EQ(row->record.address, row_before->record.address);
  EXPECT_EQ(scene.rows().All().size(), 3u);
}

TIMING_TEST_P(Presence, TwoHundredDeadRowsHardlyDelayAStart, kSceneStall) {
  Scene::Options options = WithKind();
  options.flags = {};  // the default TTL, so that the live member refreshes its row only after 27 s
  Scene scene(options);
  ASSERT_OK(scene.Form(1));
  // Half of the addresses refuse connections, the other half never answers.
  PacketFilter filter;
  ASSERT_OK(filter.Blackhole({"127.0.41.0/24"}));
  for (size_t i = 1; i <= 200; ++i) {
    const std::string ip = absl::StrCat("127.0.", 40 + i % 2, ".", i);
    ASSERT_OK(scene.rows().Plant(StrayRecord(i, ip, options.cluster)));
  }
  const std::vector<store::PresenceRow> rows = scene.rows().All();
  ASSERT_EQ(rows.size(), 201u);
  EXPECT_EQ(rows.back().record.name, "n1") << "the way in is the last that is tried";
  const size_t newcomer = scene.Add();
  ASSERT_OK(scene.LaunchAndWait());
  const std::optional<Duration> took = scene.TimeToMeet(Now(), 2, kTestDeadline);
  ASSERT_TRUE(took.has_value()) << scene.cluster().Describe();
  Print(GetParam(), "joined past 200 dead rows", *took);
  EXPECT_LE(took->millis(), 2000);
  EXPECT_GT(filter.dropped().value_or(Counter()).packets, 0u) << "the silent ones were not tried";
  EXPECT_EQ(scene[newcomer].Members().size(), 2u) << "a row is no member";
  EXPECT_EQ(scene.Accusations(), 0) << scene.cluster().Describe();
}

}  // namespace
}  // namespace muster::e2e
