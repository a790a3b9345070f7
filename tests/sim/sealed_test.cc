// Clusters whose hosts have keys: wrong keys, and captured datagrams that come again.

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

class SealedTest : public ::testing::Test {
 protected:
  static constexpr int kHosts = 5;

  SealedTest() : cluster_(Config()) {
    for (int host = 0; host < kHosts; ++host) {
      cluster_.AddHost("n" + std::to_string(host + 1));
      cluster_.config(host).seeds = {DefaultAddress(0), DefaultAddress(1)};
    }
  }
  static ClusterConfig Config() {
    ClusterConfig config;
    config.options = core::Options::For(core::Profile::kLocal);
    config.key = 1;
    return config;
  }
  void StartAll() {
    for (int host = 0; host < kHosts; ++host) cluster_.Start(host);
    ASSERT_TRUE(Agree());
  }
  bool Agree() {
    return cluster_.RunUntil([this] { return cluster_.Agreed(); }, Duration::Seconds(30));
  }
  void Capture() {
    cluster_.network().SetFilter(
        [this](int from, int, Transports transport, std::string_view sent) {
          if (transport == kUdp) captured_.push_back({from, std::string(sent)});
          return false;
        });
  }
  // Sends all captured datagrams to `to`, each from the address of its sender.
  void ReplayTo(int to) {
    for (const Captured& datagram : captured_) {
      cluster_.faults().Inject(DefaultAddress(datagram.from), to, datagram.bytes);
      cluster_.RunFor(Duration::Micros(50));
    }
  }
  // The states of all tables; they change with every change of a member.
  std::vector<uint64_t> Versions() const {
    std::vector<uint64_t> versions;
    for (int host = 0; host < kHosts; ++host) {
      const core::Node* node = cluster_.host(host).node();
      versions.push_back(node == nullptr ? 0 : node->members().version());
    }
    return versions;
  }
  // All that users could see change: lists, events, values, services, and orders about keys.
  std::vector<uint64_t> Everything() {
    std::vector<uint64_t> all = Versions();
    all.push_back(reports_);
    for (int host = 0; host < kHosts; ++host) all.push_back(cluster_.host(host).questions);
    return all;
  }
  void Talk() {
    cluster_.events().SetListener([this](int, const core::EventReport&) { ++reports_; });
    for (int host = 0; host < kHosts; ++host) {
      for (const char* payload : {"first", "second", ""}) {
        ASSERT_TRUE(cluster_.events().Send(host, {"deploy", "key", payload, true}).status.ok());
        cluster_.services().Set(host, payload);
        cluster_.events().Ask(host, "remove 1a2b3c4d", false);
        cluster_.RunFor(Duration::Seconds(2));
      }
    }
  }
  void PassDays(int days) {
    for (int day = 0; day < days; ++day) {
      for (int host = 0; host < kHosts; ++host)
        cluster_.faults().JumpClock(host, Duration::Seconds(24 * 3600));
      cluster_.RunFor(Duration::Seconds(5));
    }
  }
  // The attacker holds back all true datagrams, so that the recorded ones come first.
  void RestartAndReplay(int host) {
    cluster_.network().SetFilter([host](int, int to, Transports transport, std::string_view) {
      return to == host && transport == kUdp;
    });
    cluster_.faults().StepWallClock(host, Duration::Seconds(host % 2 == 0 ? -9'000'000 : 3600));
    cluster_.faults().Restart(host, {});
    cluster_.RunFor(Duration::Seconds(60));
    const std::vector<uint64_t> before = Everything();
    ReplayTo(host);
    cluster_.RunFor(Duration::Seconds(2));
    EXPECT_EQ(Everything(), before) << "host " << host;
    cluster_.network().SetFilter(nullptr);
    cluster_.RunFor(Duration::Seconds(60));
  }
  uint64_t Rejected(int host, wire::Reject reason) const {
    return cluster_.node(host).stats().rejected[static_cast<size_t>(reason)];
  }
  void TearDown() override {
    for (const Violation& violation : cluster_.checkers().violations()) {
      ADD_FAILURE() << violation.text;
    }
  }

  struct Captured {
    int from;
    std::string bytes;
  };
  Cluster cluster_;
  std::vector<Captured> captured_;
  uint64_t reports_ = 0;
};

TEST_F(SealedTest, AHostWithAnotherKeyStaysOutAndLearnsWhy) {
  cluster_.config(4).key = 2;
  for (int host = 0; host < kHosts; ++host) cluster_.Start(host);
  cluster_.RunFor(Duration::Seconds(20));
  for (int host = 0; host < 4; ++host) EXPECT_EQ(cluster_.UpCount(host), 4u);
  EXPECT_EQ(cluster_.UpCount(4), 1u);
  const std::string error = cluster_.node(4).last_join_error().Line();
  EXPECT_NE(error.find("uses another key"), std::string::npos) << error;
}

TEST_F(SealedTest, DatagramsThatComeAgainChangeNothing) {
  Capture();
  StartAll();
  // The attacker has heard of joins, of a crash, and of a return.
  cluster_.faults().Crash(3);
  cluster_.RunFor(Duration::Seconds(10));
  cluster_.faults().Restart(3, {});
  ASSERT_TRUE(Agree());
  cluster_.RunFor(Duration::Seconds(30));
  cluster_.network().SetFilter(nullptr);
  ASSERT_GT(captured_.size(), 1000u);

  const std::vector<uint64_t> before = Versions();
  for (int host = 0; host < kHosts; ++host) ReplayTo(host);
  cluster_.RunFor(Duration::Seconds(5));
  EXPECT_EQ(Versions(), before);
  EXPECT_GT(Rejected(0, wire::Reject::kReplayed), 0u);

  // A receiver that was restarted does not know what it has opened before.
  cluster_.faults().Restart(1, {});
  ASSERT_TRUE(Agree());
  cluster_.RunFor(Duration::Seconds(5));
  const std::vector<uint64_t> after = Versions();
  ReplayTo(1);
  cluster_.RunFor(Duration::Seconds(5));
  EXPECT_EQ(Versions(), after);
}

TEST_F(SealedTest, DatagramsThatComeAgainKeepNoDeadMemberAlive) {
  StartAll();
  Capture();
  cluster_.RunFor(Duration::Seconds(10));
  cluster_.network().SetFilter(nullptr);
  cluster_.faults().PowerOff(4);
  const bool is_known = cluster_.RunUntil(
      [this] {
        for (int host = 0; host < 4; ++host) ReplayTo(host);
        return cluster_.StandingOf(0, 4) == Standing::kFailed;
      },
      cluster_.config(0).options.tolerance + Duration::Seconds(2));
  EXPECT_TRUE(is_known);
}

TEST_F(SealedTest, NothingThatWasRecordedWorksAfterRestartsAndAWeek) {
  Capture();
  StartAll();
  Talk();
  ASSERT_EQ(cluster_.host(0).questions, 3u * (kHosts - 1));
  const std::vector<Captured> in_order = captured_;
  Rng rng(1);
  for (const int days : {0, 9}) {
    PassDays(days);
    captured_ = in_order;
    for (int order = 0; order < 4; ++order) {
      for (int host = 0; host < kHosts; ++host) RestartAndReplay(host);
      order == 0 ? std::reverse(captured_.begin(), captured_.end()) : rng.Shuffle(&captured_);
    }
  }
}

TEST_F(SealedTest, ADatagramThatNeverArrivedIsWorthlessAfterADay) {
  StartAll();
  bool records = true;
  cluster_.network().SetFilter([&](int from, int to, Transports transport, std::string_view sent) {
    if (from != 1 || to != 0 || transport != kUdp) return false;
    if (records) captured_.push_back({from, std::string(sent)});
    return true;
  });
  cluster_.events().Ask(1, "use 1a2b3c4d", false);
  cluster_.RunFor(Duration::Seconds(2));
  records = false;
  PassDays(1);
  ReplayTo(0);
  cluster_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(cluster_.host(2).questions, 1u);
  EXPECT_EQ(cluster_.host(0).questions, 0u);
}

TEST_F(SealedTest, ANewHostAtAnOldAddressOpensDatagramsBeforeItHasSentAny) {
  StartAll();
  cluster_.RunFor(Duration::Seconds(10));
  // Host 2 hears of the new host only from others.
  cluster_.network().SetFilter([](int from, int to, Transports transport, std::string_view) {
    return from == 4 && to == 2 && transport == kUdp;
  });
  cluster_.faults().Restart(4, {.lost_disk = true, .no_seeds = false, .address = Address()});
  const HostId fresh = cluster_.host(4).disk().id;
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.node(2).member(fresh) != nullptr; },
                                Duration::Seconds(30)));
  const uint64_t before = cluster_.host(4).questions;
  cluster_.events().Ask(2, "use 1a2b3c4d", false);
  cluster_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(cluster_.host(4).questions, before + 1);
}

TEST_F(SealedTest, ASecretTravelsInNoDatagram) {
  StartAll();
  cluster_.RunFor(Duration::Seconds(5));
  Capture();
  const std::string secret(800, 's');
  cluster_.events().Ask(0, secret, true);
  cluster_.RunFor(Duration::Seconds(2));
  for (int host = 1; host < kHosts; ++host) EXPECT_EQ(cluster_.host(host).questions, 1u);
  for (const Captured& datagram : captured_) EXPECT_LT(datagram.bytes.size(), secret.size());
}

}  // namespace
}  // namespace muster::sim
