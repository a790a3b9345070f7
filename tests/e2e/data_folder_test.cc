// Agents whose data folder is on a read-only or full disk, or holds a password that others can
// read.

#include <errno.h>
#include <gtest/gtest.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/ids.h"
#include "src/base/system_error.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/running_command.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

// A disk of 1 MiB, mounted on an empty folder.
class SmallDisk {
 public:
  explicit SmallDisk(std::string path) : path_(std::move(path)) {
    EXPECT_EQ(mount("none", path_.c_str(), "tmpfs", 0, kOptions), 0) << strerror(errno);
  }
  ~SmallDisk() { umount2(path_.c_str(), MNT_DETACH); }

  void SetReadOnly(bool is_on) const {
    const unsigned long flags = MS_REMOUNT | (is_on ? MS_RDONLY : 0);
    EXPECT_EQ(mount("none", path_.c_str(), "tmpfs", flags, kOptions), 0) << strerror(errno);
  }
  void Fill() const {
    std::ofstream file(path_ + "/filler", std::ios::binary);
    for (int i = 0; i < 1025 && file.flush(); ++i) file << std::string(1024, 'x');
    EXPECT_FALSE(file.flush()) << "there is still room";
  }
  void MakeRoom() const { std::filesystem::remove(path_ + "/filler"); }

 private:
  static constexpr char kOptions[] = "size=1m,mode=0700";
  std::string path_;
};

// n2 has a small disk of its own.
class DataFolder : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(CoverWithEmptyFolder("/run"));
    cluster_.Add({});
    cluster_.Add({0});
    disk_ = std::make_unique<SmallDisk>(cluster_.folder().Sub("n2/data"));
    ASSERT_OK(cluster_.StartAgent(0));
    ASSERT_OK(cluster_.StartAgent(1));
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
    ASSERT_TRUE(cluster_[1].WaitRemembers());
  }
  void TearDown() override { cluster_[1].Kill(); }

  // The incarnation of n2, as n1 knows it.
  Incarnation AtPeer() { return cluster_[0].Members()["n2"].incarnation; }
  uint64_t EpochOnDisk() {
    const std::string text = ReadFile(cluster_[1].data_folder() + "/identity");
    const size_t begin = text.find("\nepoch ") + 7;
    uint64_t epoch = 0;
    return absl::SimpleAtoi(text.substr(begin, text.find('\n', begin) - begin), &epoch) ? epoch : 0;
  }
  // Runs `muster COMMAND` for n2, at the socket that its ready line names.
  CommandResult Run(const std::string& command) {
    const std::string log = cluster_[1].Log();
    const std::string mark = " api=unix:";
    const size_t begin = log.find(mark) + mark.size();
    return RunMuster({command}, log.substr(begin, log.find('\n', begin) - begin));
  }
  std::string Status() {
    const CommandResult result = Run("status");
    EXPECT_EQ(result.exit_code, 0) << result.err;
    return result.out;
  }
  size_t RestartsAtPeer() { return CountOf(cluster_[0].Log(), "event=member.restarted"); }
  // Starts n2 twice without --join. Each start must be a later one for n1. An epoch that cannot be
  // saved is random, so two starts can have the same one.
  void StartTwice(const std::string& error) {
    for (int start = 1; start <= 2; ++start) {
      SCOPED_TRACE(start);
      const Incarnation before = AtPeer();
      const size_t restarts = RestartsAtPeer();
      cluster_[1].Kill();
      ASSERT_OK(cluster_.StartAgent(1, /*with_join=*/false));
      const auto is_restarted = [&] {
        return RestartsAtPeer() > restarts && AtPeer() >= before &&
               cluster_[0].StatusOf("n2") == "alive";
      };
      EXPECT_TRUE(WaitUntil(kTestDeadline, is_restarted))
          << before.epoch() << " " << cluster_.Describe();
      const std::string status = Status();
      EXPECT_NE(status.find("\nData directory  failing for "), std::string::npos) << status;
      EXPECT_NE(status.find(error), std::string::npos) << status;
      EXPECT_TRUE(cluster_[1].WaitLog("event=data_folder.failed")) << cluster_[1].Log();
      EXPECT_EQ(CountOf(cluster_[1].Log(), "event=data_folder.failed"), 1u) << "logged twice";
    }
  }
  void ExpectRecovery() {
    EXPECT_TRUE(WaitUntil(
        kTestDeadline, [&] { return Status().find("Data directory") == std::string::npos; },
        Duration::Millis(200)))
        << Status();
    EXPECT_EQ(EpochOnDisk(), AtPeer().epoch());
  }

  Cluster cluster_{"lan", kNeverFail};
  std::unique_ptr<SmallDisk> disk_;
};

TIMING_TEST_F(DataFolder, AReadOnlyDiskStopsNoAgent, kShortStall) {
  cluster_[1].Kill();
  disk_->SetReadOnly(true);
  StartTwice("identity.new: Read-only file system; mount it read-write");
  const CommandResult refused = Run("restart");
  EXPECT_EQ(refused.exit_code, 1) << refused.out;
  EXPECT_NE(refused.err.find("Read-only file system"), std::string::npos) << refused.err;
  disk_->SetReadOnly(false);
  ExpectRecovery();
  const CommandResult restarted = Run("restart");
  EXPECT_EQ(restarted.exit_code, 0) << "the socket must stay where it is: " << restarted.err;
}

TEST_F(DataFolder, AFullDiskStopsNoAgent) {
  disk_->Fill();
  StartTwice("No space left on device; free space or inodes on that disk");
  disk_->MakeRoom();
  ExpectRecovery();
}

TIMING_TEST_F(DataFolder, CursorsMoveOnAFullDisk, kShortStall) {
  const std::string socket = cluster_[1].socket();
  const std::vector<std::string> read = {"events",     "--type=user",  "--cursor=c",
                                         "--name=a.*", "--timeout=1s", "--output=name"};
  EXPECT_EQ(RunMuster(read, socket).exit_code, 4);
  disk_->Fill();
  const auto send = [&](const char* name) {
    const CommandResult sent = cluster_[0].Run({"send", name, "--wait=all"});
    EXPECT_EQ(sent.exit_code, 0) << sent.err;
  };
  send("a.1");
  EXPECT_EQ(RunMuster(read, socket).out, "a.1\n");
  EXPECT_TRUE(
      WaitUntil(kTestDeadline, [&] { return Status().find("events.db") != std::string::npos; }));
  EXPECT_NE(Status().find("No space left on device"), std::string::npos) << Status();
  disk_->MakeRoom();
  ExpectRecovery();
  send("a.2");
  cluster_[1].Kill();
  ASSERT_OK(cluster_.StartAgent(1));
  EXPECT_EQ(RunMuster(read, socket).out, "a.2\n") << "the cursor was saved meanwhile";
}

TEST_F(DataFolder, UserEventsGoOnWithoutADisk) {
  const auto send_both_ways = [&](const std::string& payload) {
    for (size_t from = 0; from < 2; ++from) {
      const CommandResult sent = cluster_[from].Run({"send", "deploy", payload, "--wait=all"});
      EXPECT_EQ(sent.exit_code, 0) << payload << sent.err;
    }
  };
  send_both_ways("before");
  disk_->Fill();
  // Some events still fit into the file.
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    send_both_ways(std::string(60000, 'x'));
    return Status().find("Data directory  failing for ") != std::string::npos;
  })) << Status();
  send_both_ways("during");
  disk_->MakeRoom();
  ExpectRecovery();
  send_both_ways("after");
  const RunningCommand all(cluster_.folder().path() + "/all",
                           {"events", "--type=user", "--from-start", "-o", "jsonl"},
                           cluster_[1].socket());
  for (const char* payload : {"before", "during", "after"}) {
    EXPECT_TRUE(all.WaitOutput(absl::StrCat("\"payload\":\"", payload))) << payload;
  }
}

TEST_F(DataFolder, ANewAgentNeedsAnIdentityOnDisk) {
  const std::string path = cluster_.folder().Sub("n3");
  const SmallDisk disk(path);
  disk.SetReadOnly(true);
  const CommandResult result = RunMuster(
      {"agent", "--name=n3", "--bind=127.0.7.3", "--advertise=127.0.7.3", "--data-dir=" + path});
  EXPECT_EQ(result.exit_code, 1);
  EXPECT_EQ(result.err,
            absl::StrCat("error: cannot save this host's identity\n  cannot create ", path,
                         "/identity.new: Read-only file system\n",
                         "  try: ", FileError(EROFS, path).remedy,
                         "\n  manual: /usr/share/doc/muster/manual/errors.md#disk_read_only\n"));
}

TEST(Password, IsKeptFromOtherUsersAndFromCoreDumps) {
  Cluster cluster;
  const std::string path = cluster.folder().path() + "/muster.toml";
  std::ofstream(path) << "datastore = \"redis://:secret@127.0.7.9\"\n";
  ASSERT_EQ(chmod(path.c_str(), 0644), 0);
  cluster.Add({}, {"--config=" + path});
  ASSERT_OK(cluster.StartAgent(0));
  EXPECT_TRUE(cluster[0].WaitLog("chmod o= " + path)) << cluster[0].Log();
  const std::string limits = ReadFile(absl::StrCat("/proc/", cluster[0].pid(), "/limits"));
  const size_t line = limits.find("Max core file size");
  ASSERT_NE(line, std::string::npos);
  EXPECT_NE(limits.substr(line, 40).find(" 1 "), std::string::npos) << limits;
  const std::string token = cluster.folder().path() + "/token";
  std::ofstream(token) << "a-token\n";
  ASSERT_EQ(chmod(token.c_str(), 0644), 0);
  EXPECT_NE(cluster[0].Run({"members", "--token-file=" + token}).err.find("chmod o= " + token),
            std::string::npos);
}

TEST(SharedFolder, ACommandInTheServiceFileIsNotTaken) {
  Cluster cluster("local");
  Agent& agent = cluster[cluster.Add({})];
  ASSERT_OK(cluster.StartAgent(0));
  ASSERT_TRUE(agent.Call("PUT", "/v1/services/web:80", R"({"check": "tcp"})").ok());
  const std::string file = agent.data_folder() + "/services.json";
  ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return CountOf(ReadFile(file), "tcp") > 0; }));
  agent.Terminate();
  ASSERT_EQ(agent.WaitExit(), 0);
  nlohmann::json saved = nlohmann::json::parse(ReadFile(file));
  saved["services"][0]["check"] = "exec:true";
  std::ofstream(file) << saved;
  ASSERT_OK(cluster.StartAgent(0));
  EXPECT_TRUE(agent.WaitLog("its health check is a command"));
  EXPECT_EQ(CountOf(agent.Log(), "its health check is a command"), 1u) << agent.Log();
  EXPECT_TRUE((*agent.Get("/v1/services"))["services"].empty());
}

}  // namespace
}  // namespace muster::e2e
