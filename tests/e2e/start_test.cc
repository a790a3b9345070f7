// What an agent says and remembers when it starts.

#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

std::vector<std::string> LinesOf(const Agent& agent) {
  return absl::StrSplit(agent.Log(), '\n', absl::SkipEmpty());
}

TEST(Start, ListeningComesFirstAndJoinedWhenItIsTrue) {
  Cluster cluster("local", kNeverFail);
  for (size_t i = 0; i < 3; ++i) ASSERT_OK(cluster.StartChain(1));
  for (size_t i = 0; i < 3; ++i) ASSERT_TRUE(cluster[i].WaitLog("\njoined ")) << cluster[i].Log();
  EXPECT_EQ(CountOf(cluster[0].Log(), "\nno --join: waiting for other members\n"), 1u);
  EXPECT_EQ(CountOf(cluster[1].Log(), "\njoined 1 member\n"), 1u) << cluster[1].Log();
  EXPECT_EQ(CountOf(cluster[2].Log(), "\njoined 2 members\n"), 1u) << cluster[2].Log();

  // Nobody answers the fourth agent for a while.
  for (size_t i = 0; i < 3; ++i) cluster[i].Pause();
  ASSERT_OK(cluster.StartAgent(cluster.Add({0})));
  const std::string first = LinesOf(cluster[3])[0];
  EXPECT_TRUE(first.starts_with("muster ")) << first;
  EXPECT_NE(first.find(" listening: name=n4 id="), std::string::npos) << first;
  EXPECT_TRUE(first.ends_with(" api=unix:" + cluster[3].socket())) << first;
  EXPECT_TRUE(
      HoldsFor(Duration::Millis(500), [&] { return CountOf(cluster[3].Log(), "\njoined ") == 0; }));
  for (size_t i = 0; i < 3; ++i) cluster[i].Resume();
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    return CountOf(cluster[3].Log(), "\njoined 3 members\n") == 1;
  })) << cluster[3].Log();
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  for (size_t i = 0; i < cluster.size(); ++i) {
    EXPECT_EQ(CountOf(cluster[i].Log(), "\njoined "), 1u) << cluster[i].Log();
  }
}

TEST(Start, TheLogHasOneClockAndOneForm) {
  Cluster cluster("local", kNeverFail);
  cluster.Add({}, {"--log-level=debug"});
  cluster.Add({0}, {"--log-format=json"});
  for (size_t i = 0; i < 2; ++i) ASSERT_OK(cluster.StartAgent(i));
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  for (size_t i = 0; i < 2; ++i) {
    cluster[i].Terminate();
    EXPECT_EQ(cluster[i].WaitExit(), 0);
  }
  size_t events = 0;
  for (const std::string& line : LinesOf(cluster[0])) {
    if (line.starts_with("muster ") || line.starts_with("no --join") ||
        line.starts_with("joined ")) {
      continue;
    }
    ++events;
    EXPECT_TRUE(line.starts_with("time=20") && line.substr(28).starts_with("Z level=")) << line;
    EXPECT_EQ(CountOf(line, " event="), 1u) << line;
  }
  EXPECT_GT(events, 3u);
  std::vector<std::string> types;
  for (const std::string& line : LinesOf(cluster[1])) {
    const nlohmann::json object = nlohmann::json::parse(line, nullptr, false);
    ASSERT_TRUE(object.is_object()) << line;
    for (const char* key : {"time", "level", "event"}) EXPECT_TRUE(object.contains(key)) << line;
    types.push_back(object.value("event", ""));
  }
  ASSERT_FALSE(types.empty());
  EXPECT_EQ(types[0], "listening");
  for (const char* type : {"joined", "member.joined", "leaving"}) {
    EXPECT_NE(std::find(types.begin(), types.end(), type), types.end()) << type;
  }
}

// ---- Tags ----

class StartWithTags : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(cluster_.StartChain(1));
    cluster_.Add({0}, {"--tag=role=web"});
    ASSERT_OK(cluster_.StartAgent(1));
    ASSERT_TRUE(Has({{"role", "web"}}));
  }
  // The agent is killed, and starts again with these flags.
  void Restart(const std::vector<std::string>& flags) {
    cluster_[1].Kill();
    ASSERT_TRUE(cluster_[1].WaitExit().has_value());
    cluster_[1].options().more = flags;
    ASSERT_OK(cluster_.StartAgent(1));
  }
  // Whether the other agent shows n2 with these tags.
  bool Has(const nlohmann::json& tags) {
    return WaitUntil(kTestDeadline, [&] {
      const absl::StatusOr<nlohmann::json> member = cluster_[0].Get("/v1/members/n2");
      return member.ok() && (*member)["status"] == "alive" && (*member)["tags"] == tags;
    });
  }

  Cluster cluster_{"local", kNeverFail};
};

TEST_F(StartWithTags, TheLastTagsStayAndThoseThatUsersSetOverrideFlags) {
  Restart({});
  EXPECT_TRUE(Has({{"role", "web"}})) << cluster_.Describe();
  ASSERT_OK(
      cluster_[1].Call("PUT", "/v1/self/tags", R"({"tags":{"role":"db","zone":"a"}})").status());
  ASSERT_TRUE(WaitUntil(kTestDeadline, [this] {
    return ReadFile(cluster_[1].data_folder() + "/identity").find("set-tag zone=a") !=
           std::string::npos;
  }));
  Restart({});
  EXPECT_TRUE(Has({{"role", "db"}, {"zone", "a"}})) << cluster_.Describe();
  Restart({"--tag=role=cache", "--tag=rack=7"});
  EXPECT_TRUE(Has({{"rack", "7"}, {"role", "db"}, {"zone", "a"}})) << "they override flags";
  const CommandResult removed = cluster_[1].Run({"tags", "rm", "role", "zone"});
  EXPECT_EQ(removed.out, "rack=7,role=cache\n") << removed.err;
  EXPECT_TRUE(Has({{"rack", "7"}, {"role", "cache"}})) << "until they are removed";
}

TEST_F(StartWithTags, AConfigFileNamesThemToo) {
  const std::string path = cluster_.folder().path() + "/muster.toml";
  std::ofstream(path) << "tag = [\"role=db\"]\n";
  Restart({"--config=" + path});
  EXPECT_TRUE(Has({{"role", "db"}})) << cluster_.Describe();
  std::ofstream(path) << "log-level = \"info\"\n";
  kill(cluster_[1].pid(), SIGHUP);
  ASSERT_TRUE(WaitUntil(kTestDeadline, [this] {
    return cluster_[1].Log().find("event=reload") != std::string::npos;
  }));
  EXPECT_TRUE(Has({{"role", "db"}})) << "the file names none now";
}

}  // namespace
}  // namespace muster::e2e
