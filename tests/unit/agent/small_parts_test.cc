// Tests of small parts of the agent: error texts, service manager, random ids, user folders, groups
// and log files.

#include <glog/logging.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string>

#include "src/agent/common/config.h"
#include "src/agent/running_agent.h"
#include "src/agent/start/logging.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/core/common/event.h"
#include "src/member/common/host_facts.h"
#include "src/member/common/start_failure.h"
#include "src/member/own_identity.h"
#include "src/runtime/programs/journal.h"
#include "tests/testing/error_parts.h"
#include "tests/testing/temp_folder.h"

namespace muster::agent {
namespace {

TEST(FailureTest, ThreeLinesAtTheMost) {
  EXPECT_EQ(member::FormatFailure(member::UsageError("what", "", "")), "error: what\n");
  EXPECT_EQ(member::FormatFailure(member::UsageError("what", "fact", "a")),
            "error: what\n  fact\n  try: a\n");
  EXPECT_EQ(member::FormatFailure(member::UsageError("", "fact", "a")), "error: fact\n  try: a\n");
  EXPECT_EQ(member::FormatFailure(member::UsageError("a\n\x1b[31m", "", "")), "error: a??[31m\n");
}

TEST(FailureTest, TheRemedyOfAParserWins) {
  EXPECT_EQ(
      member::BadSetting("--a", "b", Error(errors::kBadAddress, "fact", "own"), "other").Line(),
      "bad value for --a: 'b'; fact; own");
  EXPECT_EQ(member::BadSetting("--a", "b", absl::DataLossError("fact"), "other").remedy, "other");
}

TEST(StopReasonTest, NamesTheFactAndTheRemedy) {
  core::Event event;
  event.type = core::EventType::kStopRefused;
  event.SetError(
      {errors::kNameTaken, "the name 'n1' is held; it is ours", "choose another --name"});
  EXPECT_EQ(
      PartsOf(member::StopReason(event)),
      "the cluster rejected this agent\nthe name 'n1' is held; it is ours\nchoose another --name");
  event.type = core::EventType::kIsolationLasts;
  event.detail = "";
  EXPECT_EQ(PartsOf(member::StopReason(event)),
            "this agent is isolated, so it stops (--on-isolation exit)\n"
            "no other member responds\ncheck the network of this host, then start the agent again");
}

TEST(ServiceManagerTest, KnowsTheJournal) {
  struct stat own = {};
  ASSERT_EQ(fstat(STDERR_FILENO, &own), 0);
  const std::string stream = std::to_string(own.st_dev) + ":" + std::to_string(own.st_ino);
  EXPECT_FALSE(runtime::IsStandardErrorTheJournal());
  setenv("JOURNAL_STREAM", stream.c_str(), 1);
  EXPECT_TRUE(runtime::IsStandardErrorTheJournal());
  setenv("JOURNAL_STREAM", (stream + "1").c_str(), 1);
  EXPECT_FALSE(runtime::IsStandardErrorTheJournal()) << "it was that of the parent";
  unsetenv("JOURNAL_STREAM");
}

TEST(RandomTest, BitsDiffer) { EXPECT_NE(member::RandomBits(), member::RandomBits()); }

TEST(ConfigTest, UserFolders) {
  setenv("BUILD_WORKING_DIRECTORY", "/a/b", 1);
  EXPECT_EQ(member::FromUserFolder("c"), "/a/b/c");
  EXPECT_EQ(member::FromUserFolder("../c/./d"), "/a/c/d");
  EXPECT_EQ(member::FromUserFolder("/c"), "/c");
  EXPECT_EQ(member::FromUserFolder(""), "");
  unsetenv("BUILD_WORKING_DIRECTORY");
  EXPECT_EQ(member::FromUserFolder("c"), (std::filesystem::current_path() / "c").string());
}

TEST(ConfigTest, DefaultDataBase) {
  if (geteuid() == 0) {
    EXPECT_EQ(member::DefaultDataBase(), "/var/lib/muster");
    return;
  }
  setenv("XDG_STATE_HOME", "/x/state", 1);
  EXPECT_EQ(member::DefaultDataBase(), "/x/state/muster");
  setenv("XDG_STATE_HOME", "relative", 1);
  setenv("HOME", "/home/ann", 1);
  EXPECT_EQ(member::DefaultDataBase(), "/home/ann/.local/state/muster");
}

TEST(HostFactsTest, ReadsThisHost) {
  const member::HostFacts facts = member::ReadHostFacts();
  EXPECT_FALSE(facts.host_name.empty());
  for (const member::InterfaceAddress& entry : facts.addresses) {
    EXPECT_FALSE(entry.interface.empty());
    EXPECT_EQ(entry.address.port(), 0);
  }
  EXPECT_EQ(member::FindGroup("root"), std::optional<gid_t>(0));
  EXPECT_EQ(member::FindGroup("42"), std::optional<gid_t>(42));
  EXPECT_FALSE(member::FindGroup("no-such-group").has_value());
}

// The statements of death tests run in a process of their own.
TEST(LoggingDeathTest, ACrashLosesNoLine) {
  const auto crash = [] {
    if (!StartLogging(LogLevel::kInfo, LogFormat::kText, "").ok()) return;
    for (int i = 1; i <= 2000; ++i) LOG(INFO) << "line " << i;
    MUSTER_CHECK(getpid() == 0);
  };
  EXPECT_EXIT(crash(), testing::KilledBySignal(SIGABRT),
              "level=info message=\"line 2000\"\n.*small_parts_test.cc:.*check failed: "
              "getpid\\(\\) == 0\"\n"
              ".*event=agent.crashed version=.* signal=SIGABRT");
}

TEST(LoggingDeathTest, ACrashDoesNotWaitForAReader) {
  const auto crash = [] {
    int ends[2];
    if (pipe(ends) != 0 || dup2(ends[1], STDERR_FILENO) < 0) return;
    if (!StartLogging(LogLevel::kInfo, LogFormat::kText, "").ok()) return;
    for (int i = 0; i < 10; ++i) LOG(INFO) << std::string(20'000, 'x');
    MUSTER_CHECK(getpid() == 0);
  };
  EXPECT_EXIT(crash(), testing::KilledBySignal(SIGABRT), "");
}

TEST(LoggingTest, OneFileByItsExactNameThatMayBeRotated) {
  const TempFolder folder;
  const std::string path = folder / "agent.log";
  EXPECT_FALSE(StartLogging(LogLevel::kInfo, LogFormat::kText, folder / "none/agent.log").ok());
  ASSERT_TRUE(StartLogging(LogLevel::kInfo, LogFormat::kText, path).ok());
  LOG(INFO) << "event=one";
  VLOG(1) << "event=hidden";
  SetLogLevel(LogLevel::kWarning);
  LOG(INFO) << "event=hidden";
  SetLogLevel(LogLevel::kDebug);
  VLOG(1) << "event=two";
  FlushLog();
  std::filesystem::rename(path, path + ".1");
  ReopenLog(path);
  LOG(WARNING) << "event=three";
  FlushLog();
  ReopenLog(folder / "none/agent.log");
  FlushLog();
  const std::string first = folder.Read("agent.log.1");
  EXPECT_NE(first.find("Z level=info event=one\n"), std::string::npos) << first;
  EXPECT_NE(first.find("Z level=info event=two\n"), std::string::npos) << first;
  EXPECT_EQ(first.find("hidden"), std::string::npos) << first;
  const std::string second = folder.Read("agent.log");
  EXPECT_NE(second.find("Z level=warning event=three\n"), std::string::npos);
  EXPECT_NE(second.find("Z level=warning event=reload.failed detail="), std::string::npos)
      << second;
  size_t files = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder.path())) {
    files += entry.is_regular_file() ? 1 : 0;
  }
  EXPECT_EQ(files, 2u) << "and no file of glog's own";
}

}  // namespace
}  // namespace muster::agent
