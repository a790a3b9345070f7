// What members remember of a silence, after real faults in virtual time.

#include "src/core/common/evidence.h"

#include <algorithm>
#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

using core::Evidence;

constexpr int kMembers = 6;
constexpr int kVictim = 4;

class EvidenceTest : public ::testing::Test {
 protected:
  EvidenceTest() : cluster_(ClusterConfig()) {
    for (int host = 0; host < kMembers; ++host) {
      cluster_.AddHost("n" + std::to_string(host + 1));
      cluster_.config(host).seeds = {DefaultAddress(0)};
      cluster_.Start(host);
    }
    cluster_.RunFor(Duration::Seconds(20));
    EXPECT_TRUE(cluster_.Agreed());
    victim_ = cluster_.node(kVictim).id();
  }
  // The evidence of all others on the victim's last silence. Each must have tried to reach it.
  std::vector<Evidence> Collect() {
    std::vector<Evidence> found;
    for (int host = 0; host < kMembers; ++host) {
      if (host == kVictim) continue;
      const std::vector<Evidence>& all = cluster_.node(host).evidence();
      const auto last = std::find_if(all.rbegin(), all.rend(), [this](const Evidence& evidence) {
        return evidence.subject == victim_;
      });
      if (last != all.rend()) found.push_back(*last);
    }
    return found;
  }
  // Waits for the verdict, and checks what is the same for all causes.
  void ExpectVerdict(Evidence::Tcp tcp) {
    const TimePoint fault = cluster_.now();
    ASSERT_TRUE(cluster_.RunUntil(
        [this] {
          for (int host = 0; host < kMembers; ++host) {
            if (host != kVictim && cluster_.node(host).member(victim_)->is_up()) return false;
          }
          return true;
        },
        Duration::Seconds(10)));
    const std::vector<Evidence> all = Collect();
    EXPECT_EQ(all.size(), kMembers - 1u);
    bool has_accuser = false;
    for (const Evidence& evidence : all) {
      EXPECT_EQ(evidence.end, Evidence::End::kFailed);
      EXPECT_EQ(evidence.tcp, tcp);
      EXPECT_GT(evidence.pings, 0u);
      EXPECT_GT(evidence.streams, 0u);
      EXPECT_GE(evidence.last_try, evidence.began);
      EXPECT_GE(evidence.ended, evidence.last_try);
      EXPECT_GT(evidence.last_answer, TimePoint());
      EXPECT_LT(evidence.last_answer, evidence.began);
      if (!evidence.is_accuser) continue;
      has_accuser = true;
      EXPECT_GT(evidence.votes.silent, 0u);
      EXPECT_EQ(evidence.votes.reached, 0u);
      EXPECT_FALSE(evidence.relays.empty());
      EXPECT_TRUE(std::any_of(evidence.relays.begin(), evidence.relays.end(),
                              [](const Evidence::Relay& relay) { return relay.has_tried; }));
    }
    EXPECT_TRUE(has_accuser);
    EXPECT_GT(cluster_.now(), fault);
  }

  Cluster cluster_;
  HostId victim_;
};

TEST_F(EvidenceTest, AKilledProcessRefusesConnections) {
  cluster_.faults().Crash(kVictim);
  ExpectVerdict(Evidence::Tcp::kRefused);
}

TEST_F(EvidenceTest, AFrozenProcessAcceptsAndSaysNothing) {
  cluster_.faults().Pause(kVictim);
  ExpectVerdict(Evidence::Tcp::kSilent);
}

TEST_F(EvidenceTest, ALostHostAnswersNothing) {
  cluster_.faults().PowerOff(kVictim);
  ExpectVerdict(Evidence::Tcp::kNoAnswer);
}

TEST_F(EvidenceTest, AShortSilenceEndsWithAnAnswer) {
  cluster_.faults().Pause(kVictim);
  cluster_.RunFor(Duration::Millis(2500));
  cluster_.faults().Resume(kVictim);
  cluster_.RunFor(Duration::Seconds(5));
  const std::vector<Evidence> all = Collect();
  ASSERT_FALSE(all.empty());
  for (const Evidence& evidence : all) {
    EXPECT_NE(evidence.end, Evidence::End::kOpen);
    EXPECT_NE(evidence.end, Evidence::End::kFailed);
  }
}

TEST_F(EvidenceTest, AnotherClusterAtTheAddressIsNoFrozenAgent) {
  cluster_.faults().PowerOff(kVictim);
  HostConfig stranger;
  stranger.name = "stranger";
  stranger.cluster = "other";
  stranger.address = DefaultAddress(kVictim);
  cluster_.Start(cluster_.AddHost(stranger));
  cluster_.RunFor(Duration::Seconds(10));
  const core::MemberView& member = *cluster_.node(0).member(victim_);
  EXPECT_EQ(member.reason, wire::Reason::kHostUnreachable);
  EXPECT_TRUE(member.has_foreign_listener);
}

}  // namespace
}  // namespace muster::sim
