// T-37 in README.md: a member's packets are accepted only from its verified source addresses.

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/sim/cluster.h"
#include "src/wire/codec.h"

namespace muster::hardening {
namespace {

constexpr int kAgent = 0;
constexpr int kBehindNat = 1;
constexpr int kFalseSource = 2;  // runs no agent

// The parameter selects the encryption key; 0 disables encryption.
class ForgedSources : public ::testing::TestWithParam<uint8_t> {
 protected:
  ForgedSources() : cluster_(Config()) {
    for (const char* name : {"agent", "behind-nat", "victim"}) cluster_.AddHost(name);
    cluster_.network().nats().Set(kBehindNat, {sim::DefaultAddress(1000)});
    cluster_.config(kBehindNat).seeds = {sim::DefaultAddress(kAgent)};
    cluster_.Start(kAgent);
    cluster_.Start(kBehindNat);
    cluster_.RunFor(Duration::Seconds(10));
    cluster_.network().SetFilter(
        [this](int from, int to, sim::Transports way, std::string_view bytes) {
          if (to == kFalseSource) reflected_ += bytes.size() + 1;
          if (is_stealing_ && from == kBehindNat && way == sim::kUdp) stolen_.emplace_back(bytes);
          return is_stealing_ && (from == kBehindNat || way == sim::kTcp);
        });
  }

  void Forge(const std::string& bytes) {
    forged_ += bytes.size() + 1;
    cluster_.faults().Inject(sim::DefaultAddress(kFalseSource), kAgent, bytes);
    cluster_.RunFor(Duration::Millis(1));
  }
  void SendValue() {
    ASSERT_TRUE(cluster_.events().Send(kBehindNat, {"config", "main", "new", true}).status.ok());
  }
  size_t Values() { return cluster_.events().port(kAgent).retained().size(); }

  sim::Cluster cluster_;
  bool is_stealing_ = false;
  std::vector<std::string> stolen_;
  size_t forged_ = 0;
  size_t reflected_ = 0;

 private:
  static sim::ClusterConfig Config() {
    sim::ClusterConfig config;
    config.key = GetParam();
    return config;
  }
};

// The stolen datagrams were never delivered, so they authenticate and are not detected as replays.
TEST_P(ForgedSources, ValidDatagramsFromASpoofedSourceDeliverNoEventAndAreNotAmplified) {
  is_stealing_ = true;
  SendValue();
  cluster_.RunFor(Duration::Seconds(2));
  for (const std::string& bytes : std::exchange(stolen_, {})) Forge(bytes);
  EXPECT_EQ(Values(), 0u);
  is_stealing_ = false;
  cluster_.RunFor(Duration::Seconds(10));
  EXPECT_EQ(Values(), 1u);
  EXPECT_GT(reflected_, 0u) << "pings are answered";
  EXPECT_LE(reflected_, forged_);
}

TEST_P(ForgedSources, GuessedChallengeResponsesGetNoReplyAndCauseFewTcpFrames) {
  const uint64_t frames = cluster_.node(kAgent).stats().frames_out;
  wire::Codec codec("default");
  for (uint32_t guess = 1; guess <= 4000; ++guess) {
    wire::Packet packet;
    packet.type = guess % 2 == 0 ? wire::PacketType::kGossip : wire::PacketType::kPull;
    packet.sender = cluster_.node(kBehindNat).id();
    packet.epoch = 1;
    packet.sequence = packet.answers = guess;
    packet.wanted = {cluster_.node(kAgent).id()};
    std::string bytes;
    codec.EncodePacket(packet, "", &bytes);
    Forge(bytes);
  }
  EXPECT_EQ(reflected_, 0u);
  EXPECT_LE(cluster_.node(kAgent).stats().frames_out - frames, 3u);
  SendValue();
  cluster_.RunFor(Duration::Millis(100));
  EXPECT_EQ(Values(), 1u);
}

INSTANTIATE_TEST_SUITE_P(PlainAndSealed, ForgedSources, ::testing::Values(0, 1));

}  // namespace
}  // namespace muster::hardening
