// Lists of services for other programs: `muster feed`, and service discovery of Prometheus. While
// the agent may be wrong, they keep what they had.

#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/running_command.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/service_view.h"

namespace muster::e2e {
namespace {

constexpr char kDiscovery[] = "/v1/sd/prometheus?service=web";

bool Contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

// The service `web` runs at n1 and n2. Feeds run at the last agent.
class Feeds : public testing::Test {
 protected:
  void Start(size_t agents) {
    ASSERT_OK(cluster_.StartChain(agents));
    for (const size_t index : {0, 1}) {
      ASSERT_OK(cluster_[index].Call("PUT", "/v1/services/web:8080", "{}").status());
      ASSERT_TRUE(WaitService(&cluster_, cluster_[index].ip() + ":8080", "up"));
    }
  }
  void Remove(size_t index) {
    ASSERT_OK(cluster_[index].Call("DELETE", "/v1/services/web:8080").status());
  }
  Agent& last() { return cluster_[cluster_.size() - 1]; }
  std::string Path(const std::string& name) const { return cluster_.folder().path() + "/" + name; }
  std::unique_ptr<RunningCommand> Feed(const std::string& format, const std::string& file,
                                       const std::vector<std::string>& more = {}) {
    std::vector<std::string> arguments = {"feed", format, "--service=web", "--to=" + Path(file)};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return std::make_unique<RunningCommand>(Path(file) + ".out", arguments, last().socket());
  }
  // Waits until the file names exactly these members: "12" for n1 and n2.
  bool WaitFile(const std::string& file, const std::string& members) {
    return WaitUntil(kTestDeadline, [&] { return MembersIn(ReadFile(Path(file))) == members; });
  }
  static std::string MembersIn(const std::string& text) {
    std::string members;
    for (const char* number : {"1", "2"}) {
      if (Contains(text, absl::StrCat("127.0.7.", number))) members += number;
    }
    return members;
  }
  // The HTTP status, if it is not 200; else the members.
  std::string Discovered() {
    const absl::StatusOr<nlohmann::json> answer = last().Get(kDiscovery);
    return answer.ok() ? MembersIn(answer->dump())
                       : std::string(answer.status().message().substr(0, 3));
  }

  Cluster cluster_{"local"};
};

TEST_F(Feeds, KeepFilesInStepAndRunACommandForEachChange) {
  cluster_.set_detection(kNeverFail);
  Start(3);
  const std::vector<std::string> formats = {"nginx", "haproxy", "prometheus", "hosts"};
  std::vector<std::unique_ptr<RunningCommand>> feeds;
  for (const std::string& format : formats) {
    feeds.push_back(Feed(format, format, {"--exec", "echo >> " + Path(format + ".runs")}));
  }
  const auto emptied = Feed("nginx", "emptied", {"--allow-empty"});
  for (size_t i = 0; i < formats.size(); ++i) {
    ASSERT_TRUE(WaitFile(formats[i], "12")) << formats[i] << feeds[i]->Messages();
  }
  ASSERT_TRUE(WaitFile("emptied", "12")) << emptied->Messages();
  EXPECT_TRUE(Contains(ReadFile(Path("nginx")), "server 127.0.7.1:8080"))
      << ReadFile(Path("nginx"));
  const nlohmann::json targets =
      nlohmann::json::parse(ReadFile(Path("prometheus")), nullptr, false);
  EXPECT_TRUE(targets.is_array()) << ReadFile(Path("prometheus"));

  Remove(0);
  for (const std::string& format : formats) {
    EXPECT_TRUE(WaitFile(format, "2")) << format;
  }
  // This changes the list of members, but no file.
  ASSERT_EQ(cluster_[1].Run({"tags", "set", "rack=a"}).exit_code, 0);
  const auto runs = [&](const std::string& format) { return ReadFile(Path(format + ".runs")); };
  for (const std::string& format : formats) {
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return runs(format) == "\n\n"; }))
        << runs(format).size();
  }
  EXPECT_TRUE(HoldsFor(Duration::Seconds(1), [&] { return runs("nginx") == "\n\n"; }));

  Remove(1);
  EXPECT_TRUE(WaitFile("emptied", "")) << emptied->Messages();
  for (size_t i = 0; i < formats.size(); ++i) {
    EXPECT_TRUE(
        WaitUntil(kTestDeadline, [&] { return Contains(feeds[i]->Messages(), "--allow-empty"); }))
        << formats[i] << feeds[i]->Messages();
    EXPECT_EQ(MembersIn(ReadFile(Path(formats[i]))), "2") << "no file becomes empty by itself";
    EXPECT_EQ(feeds[i]->Interrupt(), 130);
  }
}

TIMING_TEST_F(Feeds, KeepTheirListWhileTheAgentIsCutOff, kDiskStall) {
  Start(3);
  const auto feed = Feed("nginx", "upstream");
  ASSERT_TRUE(WaitFile("upstream", "12")) << feed->Messages();
  EXPECT_EQ(Discovered(), "12");
  const std::string before = ReadFile(Path("upstream"));
  PacketFilter filter;
  ASSERT_OK(filter.Cut({cluster_[2].ip()}, {cluster_[0].ip(), cluster_[1].ip()}));
  for (const std::vector<std::string>& command :
       {std::vector<std::string>{"services"}, std::vector<std::string>{"owner", "cron"}}) {
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
      return cluster_[2].Run(command).err.starts_with("warning: isolated");
    })) << command[0];
  }
  const auto others_failed = [&] {
    return cluster_[2].StatusOf("n1") == "failed" && cluster_[2].StatusOf("n2") == "failed";
  };
  ASSERT_TRUE(WaitUntil(kTestDeadline, others_failed)) << cluster_.Describe();
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return Discovered() == "503"; }))
      << "no server accepts";
  EXPECT_TRUE(HoldsFor(Duration::Seconds(2), [&] { return ReadFile(Path("upstream")) == before; }))
      << ReadFile(Path("upstream"));
  EXPECT_TRUE(Contains(feed->Messages(), "isolated")) << feed->Messages();

  ASSERT_OK(filter.Clear());
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return Discovered() == "12"; }))
      << Discovered() << cluster_.Describe();
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return ReadFile(Path("upstream")) == before; }));
}

TIMING_TEST_F(Feeds, KeepAListWhenMostMembersVanishAtOnce, kDiskStall) {
  Start(5);
  const auto feed = Feed("nginx", "upstream");
  ASSERT_TRUE(WaitFile("upstream", "12")) << feed->Messages();
  for (const size_t index : {0, 1, 2}) cluster_[index].Kill();
  ASSERT_TRUE(cluster_.WaitAllSee({"n1", "n2", "n3"}, "failed")) << cluster_.Describe();
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return Discovered() == "503"; }))
      << "no server accepts";
  EXPECT_TRUE(HoldsFor(Duration::Seconds(2), [&] {
    return !MembersIn(ReadFile(Path("upstream"))).empty();
  })) << ReadFile(Path("upstream"));
  EXPECT_TRUE(Contains(feed->Messages(), "3 of 5 members failed at once")) << feed->Messages();
}

}  // namespace
}  // namespace muster::e2e
