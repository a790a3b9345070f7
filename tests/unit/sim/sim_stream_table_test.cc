#include "src/sim/world/sim_stream_table.h"

#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "src/base/time.h"

namespace muster::sim {
namespace {

using core::StreamEnd;
using core::StreamId;

constexpr Duration kBudget = Duration::Seconds(8);

const char* EndName(StreamEnd end) {
  constexpr const char* kNames[] = {"closed", "refused", "unreachable", "timed out",
                                    "broken", "junk",    "silent",      "wrong key"};
  return kNames[static_cast<int>(end)];
}

// Three hosts that do nothing by themselves, and record what they receive.
class StreamTableTest : public ::testing::Test, public StreamTable::Receiver {
 protected:
  StreamTableTest() {
    HostConfig config;
    config.options.stream_budget = kBudget;
    for (int host = 0; host < 3; ++host) {
      hosts_.Add(config, hosts_.FreshDisk());
      hosts_[host].Boot(timeline_.now(), 1, 1, &pool_);
      network_.AddHost();
      table_.AddHost();
    }
  }
  static NetworkConfig Config() {
    NetworkConfig config;
    config.latency = LatencyModel::Uniform(Duration::Millis(1), Duration::Millis(1));
    return config;
  }

  void OnStreamOpened(int host, StreamId stream, const Address& peer, int /*opener*/) override {
    Note(host, stream, "opened " + peer.IpToString());
  }
  void OnStreamFrames(int host, StreamId stream, std::string_view frames) override {
    Note(host, stream, std::string(frames));
    if (frames == "ask") table_.Send(host, stream, "answer");
  }
  void OnStreamEnded(int host, StreamId stream, StreamEnd end) override {
    Note(host, stream, EndName(end));
  }
  void OnBytesKeptBack(int host, TimePoint written, TimePoint arrives) override {
    kept_back_.push_back({host, arrives - written});
  }

  void Note(int host, StreamId stream, const std::string& what) {
    noted_.push_back(std::to_string(host) + "/" + std::to_string(stream) + " " + what);
  }
  // What happened within `span`, and clears it.
  std::vector<std::string> Run(Duration span) {
    const TimePoint end = timeline_.now() + span;
    while (timeline_.Step(end, [this](const SimEvent& event) { table_.Handle(event, this); })) {
    }
    timeline_.PassTo(end);
    return std::exchange(noted_, {});
  }
  using Notes = std::vector<std::string>;

  core::RecordPool pool_;
  Timeline timeline_;
  Network network_{Config(), Rng(1)};
  HostTable hosts_{Rng(1)};
  StreamTable table_{&timeline_, &network_, &hosts_};
  std::vector<std::string> noted_;
  std::vector<std::pair<int, Duration>> kept_back_;  // from which host, for how long
};

TEST_F(StreamTableTest, OpensAsksAnswersAndCloses) {
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  table_.Send(0, 1, "ask");
  EXPECT_EQ(Run(Duration::Millis(10)),
            (Notes{"1/2 opened 10.0.0.1", "0/1 opened 10.0.0.2", "1/2 ask", "0/1 answer"}));
  table_.Close(0, 1);
  EXPECT_EQ(Run(Duration::Millis(10)), Notes{"1/2 closed"});
  EXPECT_EQ(table_.open_connections(), 0u);
  EXPECT_EQ(Run(Duration::Seconds(60)), Notes{});
}

TEST_F(StreamTableTest, HostsWithDifferentKeysHaveNoStream) {
  hosts_[1].config().key = 7;
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  table_.Send(0, 1, "ask");
  EXPECT_EQ(Run(Duration::Millis(10)), (Notes{"0/1 opened 10.0.0.2", "0/1 wrong key"}));
  Run(kBudget);
  EXPECT_EQ(table_.open_connections(), 0u);
}

TEST_F(StreamTableTest, ABudgetThatIsOverEndsTheStreamNowAndNotBefore) {
  table_.Open(0, 1, DefaultAddress(1), Duration::Millis(-5));
  EXPECT_EQ(Run(Duration::Zero()), Notes{"0/1 timed out"});
}

TEST_F(StreamTableTest, WhatIsSentBeforeAndAfterOpeningArrivesInOrder) {
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  for (const char* frame : {"a", "b", "c"}) table_.Send(0, 1, frame);
  Run(Duration::Micros(2'500));
  network_.SetLoss(600'000);
  for (const char* frame : {"d", "e", "f", "g"}) table_.Send(0, 1, frame);
  Notes frames;
  for (const std::string& note : Run(Duration::Seconds(7))) {
    if (note.size() == 5) frames.push_back(note);
  }
  EXPECT_EQ(frames, (Notes{"1/2 a", "1/2 b", "1/2 c", "1/2 d", "1/2 e", "1/2 f", "1/2 g"}));
  EXPECT_GT(network_.counts().segments_lost, 0u);
  ASSERT_FALSE(kept_back_.empty());
  EXPECT_EQ(kept_back_.back().first, 1);
  EXPECT_GE(kept_back_.back().second, Duration::Millis(200)) << "a retransmission later";
}

TEST_F(StreamTableTest, CloseComesAfterAllThatWasSent) {
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  table_.Send(0, 1, "last words");
  table_.Close(0, 1);
  EXPECT_EQ(Run(Duration::Millis(10)),
            (Notes{"1/2 opened 10.0.0.1", "1/2 last words", "1/2 closed"}));
}

TEST_F(StreamTableTest, AMachineWithoutTheProcessRefuses) {
  hosts_[1].End(timeline_.now(), Exit::kKilled);
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  EXPECT_EQ(Run(Duration::Millis(10)), Notes{"0/1 refused"});
  EXPECT_EQ(table_.open_connections(), 0u);
  EXPECT_EQ(table_.counts().refused, 1u);
}

TEST_F(StreamTableTest, NobodyAnswersForADeadMachineOrAnUnknownAddress) {
  hosts_[1].PowerOff();
  table_.Open(0, 1, DefaultAddress(1), Duration::Seconds(2));
  table_.Open(0, 3, DefaultAddress(77), Duration::Seconds(2));
  EXPECT_EQ(Run(Duration::Millis(1999)), Notes{});
  EXPECT_EQ(Run(Duration::Millis(2)), (Notes{"0/1 timed out", "0/3 timed out"}));
  EXPECT_EQ(table_.open_connections(), 0u);
}

TEST_F(StreamTableTest, TheFirstSegmentIsSentAgainAfterASecond) {
  const Network::CutId cut = network_.Cut({0}, {1}, kTcp);
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  EXPECT_EQ(Run(Duration::Millis(500)), Notes{});
  network_.Heal(cut);
  EXPECT_EQ(Run(Duration::Millis(499)), Notes{});
  EXPECT_EQ(Run(Duration::Millis(4)), (Notes{"1/2 opened 10.0.0.1", "0/1 opened 10.0.0.2"}));
}

TEST_F(StreamTableTest, BytesWaitOutACut) {
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  Run(Duration::Millis(10));
  const Network::CutId cut = network_.Cut({0}, {1}, kBoth);
  table_.Send(0, 1, "late");
  EXPECT_EQ(Run(Duration::Seconds(1)), Notes{});
  network_.Heal(cut);
  EXPECT_EQ(Run(Duration::Seconds(1)), Notes{"1/2 late"});
}

TEST_F(StreamTableTest, BothEndsHaveABudget) {
  table_.Open(0, 1, DefaultAddress(1), Duration::Seconds(2));
  Run(Duration::Millis(10));
  EXPECT_EQ(Run(Duration::Seconds(3)), (Notes{"0/1 timed out", "1/2 broken"}));
  table_.Open(0, 3, DefaultAddress(1), Duration::Seconds(20));
  Run(Duration::Millis(10));
  EXPECT_EQ(Run(Duration::Seconds(9)), (Notes{"1/4 timed out", "0/3 broken"}));
  EXPECT_EQ(table_.open_connections(), 0u);
}

TEST_F(StreamTableTest, AKilledProcessResetsADeadMachineDoesNot) {
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  table_.Open(0, 3, DefaultAddress(2), kBudget);
  Run(Duration::Millis(10));
  hosts_[1].End(timeline_.now(), Exit::kKilled);
  table_.ProcessDied(1, true);
  hosts_[2].PowerOff();
  table_.ProcessDied(2, false);
  EXPECT_EQ(Run(Duration::Seconds(5)), Notes{"0/1 broken"});
  EXPECT_EQ(Run(Duration::Seconds(5)), Notes{"0/3 timed out"});
  EXPECT_EQ(table_.open_connections(), 0u);
}

TEST_F(StreamTableTest, AProcessThatExitsDeliversWhatItSent) {
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  Run(Duration::Millis(10));
  table_.Send(0, 1, "farewell");
  table_.ProcessExited(0);
  EXPECT_EQ(Run(Duration::Millis(10)), (Notes{"1/2 farewell", "1/2 closed"}));
}

TEST_F(StreamTableTest, SendingToAProcessThatIsGoneEndsInAReset) {
  table_.Open(0, 1, DefaultAddress(1), kBudget);
  Run(Duration::Millis(10));
  const Network::CutId cut = network_.Cut({1}, {0}, kBoth);  // its reset is lost
  hosts_[1].End(timeline_.now(), Exit::kKilled);
  table_.ProcessDied(1, true);
  EXPECT_EQ(Run(Duration::Millis(100)), Notes{});
  network_.Heal(cut);
  table_.Send(0, 1, "anybody?");
  EXPECT_EQ(Run(Duration::Millis(10)), Notes{"0/1 broken"});
}

TEST_F(StreamTableTest, AReceiverThatDoesNotReadStopsTheSender) {
  table_.Open(0, 1, DefaultAddress(1), Duration::Seconds(60));
  Run(Duration::Millis(10));
  hosts_[1].Pause();
  const std::string frame(64 * 1024, 'x');
  for (int i = 0; i < 10; ++i) {
    table_.Send(0, 1, frame);
    Run(Duration::Millis(5));
  }
  const uint64_t stuck = Run(Duration::Seconds(1)).size();
  EXPECT_EQ(stuck, 0u);
  hosts_[1].Resume();
  table_.BuffersRead(1);
  EXPECT_EQ(Run(Duration::Seconds(2)).size(), 6u);  // four had fitted into the buffer
}

TEST_F(StreamTableTest, UnknownStreamsAreIgnored) {
  table_.Send(0, 99, "nobody");
  table_.Close(0, 99);
  EXPECT_EQ(Run(Duration::Seconds(1)), Notes{});
}

TEST_F(StreamTableTest, ManyStreamsUseTheSameFewSlots) {
  for (StreamId id = 1; id < 2001; id += 2) {
    table_.Open(0, id, DefaultAddress(1), kBudget);
    Run(Duration::Millis(5));
    table_.Close(0, id);
    Run(Duration::Millis(5));
    ASSERT_EQ(table_.open_connections(), 0u);
  }
  EXPECT_EQ(table_.counts().accepted, 1000u);
}

}  // namespace
}  // namespace muster::sim
