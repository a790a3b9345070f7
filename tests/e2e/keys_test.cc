// The keys of three sealed agents are changed while they run.

#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/seal/cluster_key.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

class Keys : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(WriteKeyFile(KeyFile(0)));
    for (size_t i = 0; i < 3; ++i) {
      if (i > 0) std::filesystem::copy_file(KeyFile(0), KeyFile(i));  // with its permissions
      cluster_.Add(i == 0 ? std::vector<size_t>() : std::vector<size_t>{0},
                   {"--key-file=" + KeyFile(i)});
      ASSERT_OK(cluster_.StartAgent(i));
    }
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  }
  std::string KeyFile(size_t agent) const {
    return cluster_.folder().path() + "/keys" + std::to_string(agent);
  }
  // The ids of the keys that the members send with, and the number of keys that they have.
  std::string Shown(size_t agent) {
    const absl::StatusOr<nlohmann::json> keys = cluster_[agent].Get("/v1/keys");
    if (!keys.ok()) return std::string(keys.status().message());
    std::string text;
    for (const nlohmann::json& member : (*keys)["members"]) {
      text += member.value("sends_with", "-") + "/" + std::to_string(member["keys"].size()) + " ";
    }
    return text;
  }

  // Each member sends an event, and waits until all members have it.
  void SendFromAll() {
    for (size_t i = 0; i < 3; ++i) {
      const CommandResult sent = cluster_[i].Run({"send", "tick", "--wait", "all"});
      EXPECT_EQ(sent.exit_code, 0) << sent.out << sent.err;
      ++events_sent_;
    }
  }

  Cluster cluster_{"local"};
  int events_sent_ = 0;
};

TIMING_TEST_F(Keys, ARotationReplacesTheKeyAndNobodyIsLost, kDiskStall) {
  ASSERT_OK(cluster_.WatchAll());
  const std::string old = ReadFile(KeyFile(1));
  const CommandResult rotated = cluster_[1].Run({"keys", "rotate"});
  EXPECT_EQ(rotated.exit_code, 0) << rotated.err;
  EXPECT_EQ(CountOf(rotated.out, " of 3: "), 3u) << rotated.out;

  const std::string fresh = ReadFile(KeyFile(1));
  EXPECT_NE(fresh, old);
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(ReadFile(KeyFile(i)), fresh);
  // Another agent would have to wait for its turn.
  const CommandResult name = cluster_[1].Run({"keys", "rotate", "-o", "name"});
  EXPECT_EQ(name.exit_code, 0) << name.err;
  const std::string id = name.out.substr(0, 8);
  EXPECT_EQ(Shown(2), id + "/1 " + id + "/1 " + id + "/1 ");

  // A restarted agent has the new key.
  cluster_[2].Kill();
  ASSERT_TRUE(cluster_[2].WaitExit().has_value());
  ASSERT_OK(cluster_.StartAgent(2));
  EXPECT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  EXPECT_EQ(cluster_.CountEvents("member.failed", "n1"), 0);
  EXPECT_EQ(cluster_.CountEvents("member.failed", "n2"), 0);
  for (size_t i = 0; i < 3; ++i) {
    for (const std::string& key : {old, fresh}) {
      EXPECT_EQ(cluster_[i].Log().find(key.substr(0, key.size() - 1)), std::string::npos);
    }
  }
}

// The way by hand, as in src/manual/keys.md: the new key never travels under the old
// one.
TIMING_TEST_F(Keys, KeyFilesAndSignalsReplaceTheKeyInThreeRounds, kDiskStall) {
  ASSERT_OK(cluster_.WatchAll());
  const seal::ClusterKey key = seal::ClusterKey::Make();
  const std::string old = ReadFile(KeyFile(0));
  const std::string fresh = key.ToText() + "\n";
  const std::string old_id = Shown(0).substr(0, 8);
  const std::string fresh_id = seal::KeyIdText(key.id());
  struct Round {
    std::string file;
    std::string shown;  // of each member, when the round is over
  };
  for (const Round& round :
       {Round{old + fresh, old_id + "/2 "}, Round{fresh + old, fresh_id + "/2 "},
        Round{fresh, fresh_id + "/1 "}}) {
    for (size_t i = 0; i < 3; ++i) {
      std::ofstream(KeyFile(i)) << round.file;
      kill(cluster_[i].pid(), SIGHUP);
      SendFromAll();
    }
    const std::string all = absl::StrCat(round.shown, round.shown, round.shown);
    ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return Shown(0) == all; }))
        << Shown(0) << "not " << all;
  }
  SendFromAll();
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_TRUE(WaitUntil(kTestDeadline,
                          [&] { return cluster_.watcher(i).CountType("user") == events_sent_; }))
        << cluster_.watcher(i).CountType("user") << " of " << events_sent_;
  }
  EXPECT_EQ(cluster_.CountEvents("gap"), 0);
  EXPECT_EQ(cluster_.CountEvents("member.failed"), 0) << cluster_.Describe();
}

TIMING_TEST_F(Keys, AMissingMemberHoldsARotationUntilItIsForced, kDiskStall) {
  cluster_[2].Kill();
  ASSERT_TRUE(cluster_.WaitAllSee({"n3"}, "failed")) << cluster_.Describe();
  const std::string old = ReadFile(KeyFile(0));
  const CommandResult refused = cluster_[0].Run({"keys", "rotate"});
  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_NE(refused.err.find("failed: n3"), std::string::npos) << refused.err;
  EXPECT_EQ(ReadFile(KeyFile(0)), old);

  const CommandResult forced = cluster_[0].Run({"keys", "rotate", "--force"});
  EXPECT_EQ(forced.exit_code, 0) << forced.err;
  EXPECT_NE(forced.err.find("locked out"), std::string::npos) << forced.err;
  EXPECT_NE(forced.err.find("n3"), std::string::npos) << forced.err;
  EXPECT_EQ(ReadFile(KeyFile(1)), ReadFile(KeyFile(0)));
  EXPECT_EQ(ReadFile(KeyFile(2)), old);
}

TEST(PlainKeys, APlainClusterSaysThatItHasNoKeys) {
  Cluster cluster("local");
  ASSERT_OK(cluster.StartChain(1));
  for (const char* command : {"list", "rotate"}) {
    const CommandResult refused = cluster[0].Run({"keys", command});
    EXPECT_EQ(refused.exit_code, 1) << command;
    EXPECT_NE(refused.err.find("muster keygen"), std::string::npos) << refused.err;
  }
}

TIMING_TEST_F(Keys, AfterALeakTheThiefIsOutsideWithAllHisKeys, kDiskStall) {
  const auto replace = [this](size_t agent, const std::string& file, const std::string& flags) {
    ProcessOptions options;
    options.argv = {"/bin/sh", "-c",
                    absl::StrCat(MusterBinary(), " keys replace - ", flags,
                                 " --agent=", cluster_[agent].socket(), " < ", file)};
    return RunCommand(options);
  };
  ASSERT_OK(cluster_.Watch(0));
  EXPECT_EQ(replace(0, KeyFile(0), "").exit_code, 1) << "this is the leaked key";
  ASSERT_EQ(cluster_[2].Run({"keys", "add"}).exit_code, 0);  // n3 is the thief
  ASSERT_OK(WriteKeyFile(KeyFile(9)));
  EXPECT_EQ(replace(0, KeyFile(9), "").exit_code, 3);
  EXPECT_EQ(CountOf(cluster_[0].Run({"keys", "list"}).out, "warning: the leaked key still works"),
            1u);
  const CommandResult waits = replace(1, KeyFile(9), "");
  EXPECT_EQ(CountOf(waits.err, "\n  n3: this command has not been run on that member\n"), 1u)
      << waits.err;
  const CommandResult done = replace(1, KeyFile(9), "--force");
  EXPECT_EQ(done.exit_code, 0) << done.err;
  EXPECT_EQ(CountOf(done.out, "works on n2, n1\nlocked out: n3\n"), 1u) << done.out;
  for (size_t i = 0; i < 2; ++i) EXPECT_EQ(ReadFile(KeyFile(i)), ReadFile(KeyFile(9)));
  EXPECT_TRUE(WaitUntil(kTestDeadline, [this] { return cluster_[0].StatusOf("n3") == "failed"; }));
  EXPECT_NE(cluster_[2].Run({"join", cluster_[0].ip()}).exit_code, 0);
  EXPECT_EQ(cluster_.CountEvents("member.failed", "n2"), 0);
}

TIMING_TEST_F(Keys, TheTunnelOfThePageOnlyReads, kDiskStall) {
  const std::string socket = cluster_[0].socket() + ".read-only";
  ASSERT_EQ(cluster_[0].Run({"restart"}).exit_code, 0);
  EXPECT_EQ(CountOf(cluster_[0].Run({"page"}).out, "8080:" + socket + " "), 1u);
  EXPECT_EQ(RunMuster({"members"}, socket).exit_code, 0);
  EXPECT_EQ(RunMuster({"send", "deploy"}, socket).exit_code, 6);
  EXPECT_EQ(RunMuster({"leave"}, socket).exit_code, 6);
}

}  // namespace
}  // namespace muster::e2e
