// `muster why` and `muster doctor`, with real faults.

#include <gtest/gtest.h>
#include <sys/mount.h>
#include <sys/resource.h>

#include <algorithm>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

using Json = nlohmann::json;

constexpr int kNoMatch = 3;

// ---- why ----

class Why : public testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(cluster_.StartChain(5)); }
  Json Ask(size_t agent, const std::string& name) {
    return cluster_[agent].Get("/v1/members/" + name + "/why").value_or(Json::object());
  }
  // Another member that has reported `name` to this agent, or "".
  std::string OtherAccuser(size_t agent, const std::string& name) {
    for (const Json& verdict : Ask(agent, name).value("verdicts", Json::array())) {
      if (verdict["type"] != "member.failed" && verdict["type"] != "member.suspected") continue;
      for (const Json& by : verdict["by"]) {
        if (by != cluster_[agent].name()) return by;
      }
    }
    return "";
  }
  // All agents can explain it. The witnesses saw this result over TCP.
  void ExpectCause(size_t victim, const std::string& words, const std::string& tcp) {
    const std::string name = cluster_[victim].name();
    ASSERT_TRUE(cluster_.WaitAllSee({name}, "failed")) << cluster_.Describe();
    for (size_t i = 0; i < cluster_.size(); ++i) {
      if (!cluster_[i].responsive()) continue;
      const Json why = Ask(i, name);
      EXPECT_NE(why.value("cause", "").find(words), std::string::npos) << why.dump(1);
      ASSERT_GE(why.value("evidence", Json::array()).size(), 3u) << why.dump(1);
      size_t accusers = 0;
      for (const Json& evidence : why["evidence"]) {
        accusers += evidence["role"] == "accuser" ? 1 : 0;
        if (evidence["outcome"] != "failed") continue;
        EXPECT_EQ(evidence["paths"].back()["path"], "tcp") << evidence.dump(1);
        EXPECT_EQ(evidence["paths"].back()["result"], tcp) << evidence.dump(1);
      }
      EXPECT_GE(accusers, 1u) << why.dump(1);
      EXPECT_EQ(why["missing"].size(), 0u) << why.dump(1);
    }
    const CommandResult said = cluster_[0].Run({"why", name});
    EXPECT_EQ(said.exit_code, 0) << said.err;
    EXPECT_TRUE(said.out.starts_with(name + " failed because ")) << said.out;
  }

  Cluster cluster_{"local"};
};

TIMING_TEST_F(Why, AKilledAgentAndThenTheLossOfItsAccuser, kShortStall) {
  cluster_[4].Kill();
  ExpectCause(4, "its agent is not running", "refused");
  // Several agents can reach the verdict at once, so they need not name the same accuser.
  size_t witness = 0;
  std::string accuser = OtherAccuser(witness, "n5");
  while (accuser.empty() && ++witness < 4) accuser = OtherAccuser(witness, "n5");
  ASSERT_FALSE(accuser.empty()) << cluster_.Describe();
  cluster_[static_cast<size_t>(accuser[1] - '1')].Kill();
  ASSERT_TRUE(cluster_.WaitAllSee({accuser}, "failed")) << cluster_.Describe();
  const Json later = Ask(witness, "n5");
  ASSERT_EQ(later["missing"].size(), 1u) << later.dump(1);
  EXPECT_EQ(later["missing"][0]["name"], accuser);
  EXPECT_GE(later["evidence"].size(), 2u) << "the witnesses still have theirs";
  EXPECT_NE(cluster_[witness].Run({"why", "n5"}).out.find("No evidence from " + accuser),
            std::string::npos);
}

TIMING_TEST_F(Why, TheVerdictsSurviveARestart, kDiskStall) {
  cluster_[4].Kill();
  ASSERT_TRUE(cluster_.WaitAllSee({"n5"}, "failed")) << cluster_.Describe();
  const Json verdict = Ask(0, "n5")["verdicts"][0];
  ASSERT_EQ(verdict["type"], "member.failed");
  ASSERT_EQ(cluster_[0].Run({"restart"}).exit_code, 0);
  ASSERT_TRUE(cluster_.WaitAllSee({"n5"}, "failed")) << cluster_.Describe();
  const Json later = Ask(0, "n5")["verdicts"];
  EXPECT_EQ(std::count(later.begin(), later.end(), verdict), 1) << later.dump(1);
}

TIMING_TEST_F(Why, AFrozenAgent, kShortStall) {
  cluster_[4].Pause();
  ExpectCause(4, "its agent is frozen", "accepted, then silent");
  cluster_[4].Resume();
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  EXPECT_TRUE(cluster_[0].Run({"why", "n5"}).out.starts_with("n5 is alive"));
}

TIMING_TEST_F(Why, AnUnreachableHost, kShortStall) {
  PacketFilter filter;
  ASSERT_OK(filter.Cut({AddressOf(4)}, {AddressOf(0), AddressOf(1), AddressOf(2), AddressOf(3)}));
  // n5 lives, and thinks the same of the others.
  ASSERT_TRUE(WaitUntil(kTestDeadline, [this] { return cluster_[0].StatusOf("n5") == "failed"; }));
  const Json why = Ask(0, "n5");
  EXPECT_NE(why.value("cause", "").find("is unreachable at 127.0.7.5:7946"), std::string::npos)
      << why.dump(1);
  EXPECT_EQ(cluster_[0].Run({"why", "n9"}).exit_code, kNoMatch);
}

// ---- doctor ----

class Doctor : public testing::Test {
 protected:
  // The finding of a check that must be wrong, and its remedy.
  static std::string Wrong(const Agent& agent, const std::string& name) {
    const CommandResult result = agent.Run({"doctor", "-o", "json"});
    const Json answer = Json::parse(result.out, nullptr, false);
    if (!answer.is_object()) return result.out + result.err;
    EXPECT_EQ(result.exit_code, kNoMatch) << answer.dump(1);
    for (const Json& check : answer["checks"]) {
      if (check["name"] != name) continue;
      EXPECT_EQ(check["result"], "wrong") << answer.dump(1);
      return check["finding"].get<std::string>() + "; " + check["remedy"].dump();
    }
    return "no such check";
  }
  static bool Has(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
  }

  Cluster cluster_{"local"};
};

TIMING_TEST_F(Doctor, FindsNothingWrongThenUdpThenDescriptors, kDiskStall) {
  ASSERT_OK(cluster_.StartChain(3));
  const CommandResult healthy = cluster_[0].Run({"doctor"});
  EXPECT_EQ(healthy.exit_code, 0) << healthy.out << healthy.err;
  EXPECT_TRUE(Has(healthy.out, "2 members responded, and 2 of them reached this agent"))
      << healthy.out;

  const rlimit few{100, 1024};
  ASSERT_EQ(prlimit(cluster_[0].pid(), RLIMIT_NOFILE, &few, nullptr), 0);
  const std::string descriptors = Wrong(cluster_[0], "descriptors");
  EXPECT_TRUE(Has(descriptors, " of 100 file descriptors") && Has(descriptors, "LimitNOFILE"))
      << descriptors;

  PacketFilter filter;
  ASSERT_OK(filter.DropUdp());
  const std::string udp = Wrong(cluster_[1], "udp");
  EXPECT_TRUE(Has(udp, "no response from n") && Has(udp, "open UDP port 7946")) << udp;
}

TEST_F(Doctor, AWrongAddressAndADeadDatastore) {
  const size_t agent =
      cluster_.Add({}, {"--advertise=10.9.9.9", "--datastore=redis://127.0.7.99:6379/0"});
  ASSERT_OK(cluster_.StartAgent(agent));
  // Without a witness, it may be the right address of a NAT.
  const std::string address = cluster_[agent].Run({"doctor"}).out;
  EXPECT_TRUE(Has(address, "10.9.9.9:7946; this is not an address of this host")) << address;
  EXPECT_FALSE(Has(address, "--advertise")) << address;
  std::string datastore;
  EXPECT_TRUE(WaitUntil(
      kTestDeadline,
      [&] { return Has(datastore = Wrong(cluster_[agent], "datastore"), "is failing: "); },
      Duration::Millis(200)))
      << datastore;
}

TEST_F(Doctor, AFullDisk) {
  const size_t agent = cluster_.Add({});
  const std::string folder = cluster_.folder().Sub("n1/data");
  ASSERT_EQ(mount("none", folder.c_str(), "tmpfs", 0, "size=20m,mode=0700"), 0);
  ASSERT_OK(cluster_.StartAgent(agent));
  std::ofstream(folder + "/filler", std::ios::binary) << std::string(size_t{10} << 20, 'x');
  const std::string disk = Wrong(cluster_[agent], "disk");
  EXPECT_TRUE(Has(disk, " MiB of disk space are free in " + folder)) << disk;
  cluster_[agent].Kill();
  EXPECT_EQ(umount2(folder.c_str(), MNT_DETACH), 0);
}

}  // namespace
}  // namespace muster::e2e
