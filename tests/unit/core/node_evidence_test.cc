// From silence to a failure and back. Finds mistakes that tests of single parts cannot see.

#include <cstdint>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core {
namespace {

using wire::PacketType;
using wire::State;

struct Asked {
  TimePoint at;
  uint32_t sequence;
};

// Steps once; all but the subject answer. The pings to the subject are added to `asked`.
void StepWithSilentSubject(NodeHarness& h, std::vector<Asked>* asked) {
  h.Step(Duration::Millis(50));
  for (const wire::Packet& packet : h.Packets()) {
    const bool to_subject =
        packet.type == PacketType::kPing && packet.target_prefix == IdOf(kSubject).hi;
    if (to_subject) asked->push_back({h.now(), packet.sequence});
  }
  h.AnswerPings(kSubject);
}

// When the silent subject fails, in a run with this seed.
TimePoint VerdictTime(uint64_t seed) {
  NodeHarness h(Options(), seed);
  h.Meet(3);
  std::vector<Asked> asked;
  while (h.StateOf(kSubject) != State::kFailed && h.now() < At(60'000)) {
    StepWithSilentSubject(h, &asked);
  }
  return h.now();
}

TEST(NodeEvidenceTest, AnAnswerDuringTheLastLookTakesTheVerdictBack) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    const TimePoint verdict = VerdictTime(seed);
    ASSERT_LT(verdict, At(60'000));
    NodeHarness h(Options(), seed);
    h.Meet(3);
    std::vector<Asked> asked;
    while (h.now() < verdict - Duration::Millis(100)) StepWithSilentSubject(h, &asked);
    ASSERT_EQ(h.StateOf(kSubject), State::kSuspect);
    // An ack to an older probe arrives while the look is under way.
    uint32_t late = 0;
    for (const Asked& ping : asked) {
      if (h.now() - ping.at > Duration::Millis(300)) late = ping.sequence;
    }
    h.Ack(kSubject, late);
    const TimePoint answered = h.now();
    while (h.StateOf(kSubject) == State::kSuspect) StepWithSilentSubject(h, &asked);
    EXPECT_GE(h.now() - answered, Options().tolerance) << "seed " << seed;
  }
}

TEST(NodeEvidenceTest, ASilenceThatBeginsNowIsToldWithItsLength) {
  NodeHarness h;
  h.Meet(3);
  int told = 0;
  while (told == 0 && h.now() < At(60'000)) {
    h.Step(Duration::Millis(50));
    for (const wire::Packet& packet : h.Packets()) {
      for (const wire::Update& update : packet.updates) {
        if (update.state != State::kSuspect) continue;
        ++told;
        EXPECT_GE(update.elapsed_ms, 1u) << "0 would say that it is not known";
      }
    }
    h.AnswerPings(kSubject);
  }
  EXPECT_GT(told, 0);
}

TEST(NodeEvidenceTest, AMemberThatAnswersASecondPingIsNotAccused) {
  NodeHarness h;
  h.Meet(4);
  std::vector<Asked> asked;
  const TimePoint end = h.now() + Duration::Seconds(30);
  while (h.now() < end) {
    const size_t before = asked.size();
    StepWithSilentSubject(h, &asked);
    // Every first ping of a probe is lost; those that follow within its wait are not.
    for (size_t i = before; i < asked.size(); ++i) {
      const bool is_repeat = i > 0 && asked[i].at - asked[i - 1].at < Duration::Millis(500);
      if (is_repeat) h.Ack(kSubject, asked[i].sequence);
    }
  }
  EXPECT_GT(h.node().stats().probes_relayed, 3u);
  EXPECT_EQ(h.node().stats().probes_failed, 0u);
  EXPECT_EQ(h.node().stats().suspicions, 0u);
}

}  // namespace
}  // namespace muster::core
