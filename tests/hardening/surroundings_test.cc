// T-17, T-18, T-27: handlers that get hostile data, clocks that jump, and links that carry only
// small packets.

#include <gtest/gtest.h>
#include <net/if.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::hardening {
namespace {

using e2e::HoldsFor;
using e2e::WaitUntil;

// ---- Handlers ----

size_t ChildrenOf(pid_t pid) {
  size_t count = 0;
  for (const auto& thread :
       std::filesystem::directory_iterator(absl::StrCat("/proc/", pid, "/task"))) {
    std::istringstream children(e2e::ReadFile(thread.path() / "children"));
    for (std::string child; children >> child;) ++count;
  }
  return count;
}

// Payloads reach the handler as data. Nothing in them is run, and nothing in tags.
TEST(Handlers, HostileDataIsOnlyData) {
  e2e::Cluster cluster("local", e2e::kFailOnlyKilled);
  const std::string folder = cluster.folder().path();
  const std::string trap = folder + "/trap";
  const std::string seen = folder + "/seen";
  std::ofstream(folder + "/muster.toml")
      << "[[handler]]\nrun = [\"/bin/sh\", \"-c\", \"cat >> " << seen << "\"]\n"
      << "match = { type = [\"user\", \"member.failed\"] }\n";
  const std::vector<std::string> hostile = {
      absl::StrCat("$(touch ", trap, ")"), absl::StrCat("`touch ", trap, "`"),
      absl::StrCat("'; touch ", trap, "; '"), absl::StrCat("\"\n touch ", trap, "\n\""),
      absl::StrCat("x | touch ", trap, " &")};
  cluster.Add({}, {"--config=" + folder + "/muster.toml"});
  cluster.Add({0}, {"--tag=role=" + hostile[0]});
  cluster.Add({0});
  for (size_t i = 0; i < cluster.size(); ++i) ASSERT_OK(cluster.StartAgent(i));
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  for (const std::string& payload : hostile) {
    const auto sent = cluster[2].Run({"send", "deploy", payload, "--wait=all"});
    ASSERT_EQ(sent.exit_code, 0) << sent.err;
  }
  const std::string zeros =
      R"({"name":"deploy","payload_base64":"AAAkKHRvdWNoIHgpAA==","wait":"all","timeout":"10m"})";
  ASSERT_TRUE(cluster[2].Call("POST", "/v1/user-events", zeros).ok());
  cluster[1].Kill();
  const auto lines = [&] {
    std::vector<nlohmann::json> events;
    std::istringstream text(e2e::ReadFile(seen));
    for (std::string line; std::getline(text, line);) {
      events.push_back(nlohmann::json::parse(line, nullptr, false));
    }
    return events;
  };
  ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return lines().size() == hostile.size() + 2; }))
      << e2e::ReadFile(seen);
  for (size_t i = 0; i < hostile.size(); ++i) {
    EXPECT_EQ(lines()[i].value("payload", ""), hostile[i]);
  }
  EXPECT_EQ(lines().back().value("type", ""), "member.failed") << lines().back();
  EXPECT_FALSE(std::filesystem::exists(trap));
}

TEST(Handlers, AThousandEventsLeaveNoProcessAndNoFile) {
  constexpr int kEvents = 1000;
  e2e::Cluster cluster("local");
  const std::string folder = cluster.folder().path();
  std::ofstream(folder + "/muster.toml") << "[[handler]]\nrun = [\"/bin/sh\", \"-c\", \"echo >> "
                                         << folder << "/runs\"]\nmatch = { type = \"user\" }\n";
  cluster.Add({}, {"--config=" + folder + "/muster.toml"});
  ASSERT_OK(cluster.StartAgent(0));
  e2e::Agent& agent = cluster[0];
  const auto files = [&] {
    return std::distance(
        std::filesystem::directory_iterator(absl::StrCat("/proc/", agent.pid(), "/fd")), {});
  };
  const auto runs = [&] { return e2e::ReadFile(folder + "/runs").size(); };
  // The first event opens the files of the history.
  ASSERT_TRUE(agent.Call("POST", "/v1/user-events", R"({"name":"count"})").ok());
  ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return runs() == 1; }));
  const auto files_before = files();
  size_t children_max = 0;
  for (int i = 1; i < kEvents; ++i) {
    ASSERT_TRUE(agent.Call("POST", "/v1/user-events", R"({"name":"count"})").ok()) << i;
    if (i % 50 == 0) children_max = std::max(children_max, ChildrenOf(agent.pid()));
  }
  // The deadline applies to each run, because all of them together can take longer.
  for (size_t done = runs(); done < kEvents; done = runs()) {
    ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return runs() > done; })) << done;
  }
  EXPECT_EQ(runs(), size_t{kEvents});
  EXPECT_LE(children_max, 1u) << "one handler runs one program at a time";
  EXPECT_TRUE(WaitUntil(
      kTestDeadline, [&] { return ChildrenOf(agent.pid()) == 0 && files() <= files_before + 2; }))
      << ChildrenOf(agent.pid()) << " children, " << files() << " files; before: " << files_before;
}

// ---- Clocks ----

// libfaketime gives n2 a wall clock of its own, which this test sets. Its monotonic clock is true.
TIMING_TEST(Clocks, AWallClockThatJumpsChangesNothing, e2e::kSuspicionStall) {
  utsname system = {};
  ASSERT_EQ(uname(&system), 0);
  const std::string library =
      std::string("/usr/lib/") + system.machine + "-linux-gnu/faketime/libfaketime.so.1";
  ASSERT_TRUE(std::filesystem::exists(library)) << "install the package libfaketime";
  e2e::Cluster cluster("local");
  const std::string clock = cluster.folder().path() + "/clock";
  const auto set_clock = [&](const std::string& offset) {
    std::ofstream(clock + ".new") << offset << "\n";
    std::filesystem::rename(clock + ".new", clock);
  };
  set_clock("+0");
  cluster.Add({});
  cluster.Add({0});
  cluster.Add({0});
  cluster[1].options().environment = {{"LD_PRELOAD", library},
                                      {"FAKETIME_TIMESTAMP_FILE", clock},
                                      {"FAKETIME_NO_CACHE", "1"},
                                      {"FAKETIME_DONT_FAKE_MONOTONIC", "1"}};
  for (size_t i = 0; i < cluster.size(); ++i) ASSERT_OK(cluster.StartAgent(i));
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  ASSERT_OK(cluster.WatchAll());
  for (const char* offset : {"+1h", "-1h", "+1y", "-1y", "+0"}) {
    set_clock(offset);
    EXPECT_TRUE(HoldsFor(Duration::Seconds(3),
                         [&] {
                           return cluster.CountEvents("member.suspected") +
                                      cluster.CountEvents("member.failed") ==
                                  0;
                         }))
        << offset << cluster.Describe();
    const auto sent = cluster[1].Run({"send", "still.there", "--wait=all"});
    EXPECT_EQ(sent.exit_code, 0) << offset << sent.err;
  }
  set_clock("-1y");
  cluster[1].Kill();
  ASSERT_OK(cluster.StartAgent(1));
  EXPECT_TRUE(cluster.WaitWhole()) << "a start with a wrong clock: " << cluster.Describe();
}

// ---- Small packets ----

// The loopback carries no packet above this size while it lives. TCP adapts.
class SmallPackets {
 public:
  explicit SmallPackets(int bytes) : before_(Set(bytes)) {}
  ~SmallPackets() { Set(before_); }

 private:
  static int Set(int bytes) {
    const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ifreq request = {};
    strncpy(request.ifr_name, "lo", sizeof(request.ifr_name) - 1);
    EXPECT_EQ(ioctl(fd, SIOCGIFMTU, &request), 0);
    const int before = request.ifr_mtu;
    request.ifr_mtu = bytes;
    EXPECT_EQ(ioctl(fd, SIOCSIFMTU, &request), 0);
    close(fd);
    return before;
  }
  const int before_;
};

TIMING_TEST(Links, OfThe1280BytesOfIpv6AreEnough, e2e::kSuspicionStall) {
  constexpr size_t kMembers = 10;
  const SmallPackets link(1280);
  e2e::Cluster cluster("local");
  for (size_t i = 0; i < kMembers; ++i) {
    const std::vector<size_t> peers = i == 0 ? std::vector<size_t>() : std::vector<size_t>{0};
    cluster.Add(peers, {absl::StrCat("--tag=notes=", std::string(500, 'x'))});
  }
  for (size_t i = 0; i < kMembers; ++i) ASSERT_OK(cluster[i].Start());
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  ASSERT_OK(cluster.WatchAll());
  const std::string changed(500, 'y');
  const auto answer =
      cluster[3].Call("PUT", "/v1/self/tags", R"({"tags":{"notes":")" + changed + R"("}})");
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    const auto member = cluster[9].Get("/v1/members/n4");
    return member.ok() && member->dump().find(changed) != std::string::npos;
  }));
  EXPECT_TRUE(HoldsFor(Duration::Seconds(3), [&] {
    return cluster.CountEvents("member.suspected") == 0;
  })) << cluster.Describe();
}

}  // namespace
}  // namespace muster::hardening
