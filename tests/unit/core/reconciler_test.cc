#include "src/core/syncing/reconciler.h"

#include <cstdint>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/shown/shown_view.h"
#include "src/core/syncing/comparer.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/judging_harness.h"

namespace muster::core {
namespace {

using wire::State;
using wire::StreamMessage;
using wire::StreamType;

constexpr uint64_t kPeer = 2;
constexpr StreamId kInbound = 100;
constexpr Duration kQuietFor = Duration::Millis(100);

// Begins with members 1 to `last`, long enough ago that all gossip about them has been told.
class ReconcilerHarness : public JudgingHarness {
 public:
  explicit ReconcilerHarness(uint64_t last = 4) {
    Meet(last);
    Pass(Duration::Seconds(10));
  }
  // The cell of a peer whose table differs from ours arrives. The stream that was opened; 0: none.
  StreamId Differ(uint64_t n = kPeer, uint32_t more_members = 0) {
    wire::ViewCell theirs = view.table().view_cell();
    theirs.hash += 1;
    theirs.count += more_members;
    peers.Note(turn.now, IdOf(n), theirs, view.table().view_cell());
    const size_t before = Streamed(Effects::StreamVerb::kOpen).size();
    reconciler.OnDifference(IdOf(n));
    const std::vector<StreamId> opened = Streamed(Effects::StreamVerb::kOpen);
    return opened.size() == before ? 0 : opened.back();
  }
  void End(StreamId stream, StreamEnd end) {
    streams.Close(stream);
    reconciler.OnStreamEnded(stream, end);
  }
  // The only frame that was sent on a stream.
  StreamMessage OnlyFrame(StreamId stream) {
    const std::vector<StreamMessage> frames = Frames(stream);
    EXPECT_EQ(frames.size(), 1u);
    return frames.empty() ? StreamMessage() : frames[0];
  }
  void Receive(StreamId stream, StreamType type, std::vector<wire::Update> updates = {},
               uint64_t sender = kPeer) {
    StreamMessage message;
    message.type = type;
    message.sender = IdOf(sender);
    message.last = true;
    message.updates = std::move(updates);
    reconciler.OnMessage(stream, message);
  }
  // Records of this many unknown members.
  static std::vector<wire::Update> Strangers(uint64_t count) {
    std::vector<wire::Update> records;
    for (uint64_t n = 0; n < count; ++n) records.push_back(Full(50 + n, kFirst, State::kAlive));
    return records;
  }
  bool IsClosed(StreamId stream) const { return streams.Find(stream) == nullptr; }
  void Hear(const wire::Update& claim, const Source& source,
            std::vector<RecordToSend>* untold) override {
    const uint64_t version = view.table().version();
    JudgingHarness::Hear(claim, source, untold);
    if (untold != nullptr && view.table().version() != version) untold->push_back({claim.id});
  }

  ShownView shown{view.table(), turn.options.period, turn.options.tolerance, false};
  Comparer comparer{&turn, view, &peers, &gossip, &prober, &shown};
  Reconciler reconciler{&turn, view, &peers, &gossip, &streams, &comparer, judge, this};

 protected:
  void React(const Change& change, const wire::Update& claim) override {
    JudgingHarness::React(change, claim);
    reconciler.OnChange();
    peers.OwnCellChanged(turn.now, view.table().view_cell());
  }
};

// ---- When an exchange begins ----

TEST(ReconcilerTest, NewsThatGossipMayStillBringIsWaitedFor) {
  ReconcilerHarness h;
  h.Merge(Full(1, kFirst + 1, State::kAlive));
  h.Pass(kQuietFor - kMoment);
  EXPECT_EQ(h.Differ(), 0u);
  h.Pass(kMoment);
  EXPECT_NE(h.Differ(), 0u);
}

TEST(ReconcilerTest, NewsThatWeHaveStillToTellIsWaitedForLonger) {
  ReconcilerHarness h;
  h.Merge(Full(1, kFirst + 1, State::kAlive));
  h.gossip.TellRecord({IdOf(1)}, IdOf(1));
  h.Pass(h.turn.options.period * 2 - kMoment);
  EXPECT_EQ(h.Differ(), 0u);
  h.Pass(kMoment);
  EXPECT_NE(h.Differ(), 0u);
}

TEST(ReconcilerTest, TablesThatAreFarApartAreFetchedAtOnce) {
  ReconcilerHarness h;
  h.Merge(Full(1, kFirst + 1, State::kAlive));
  EXPECT_EQ(h.Differ(kPeer, 32), 0u);
  const StreamId stream = h.Differ(kPeer, 33);
  ASSERT_NE(stream, 0u);
  h.End(stream, StreamEnd::kTimedOut);
  h.Pass(Duration::Millis(199));
  EXPECT_EQ(h.Differ(kPeer, 33), 0u) << "but not again and again";
  h.Pass(kMoment);
  EXPECT_NE(h.Differ(kPeer, 33), 0u);
}

TEST(ReconcilerTest, ItBeginsOneExchangeAtATime) {
  ReconcilerHarness h;
  const StreamId stream = h.Differ(2);
  ASSERT_NE(stream, 0u);
  EXPECT_EQ(h.Differ(3), 0u);
  h.End(stream, StreamEnd::kTimedOut);
  EXPECT_NE(h.Differ(3), 0u);
}

TEST(ReconcilerTest, AnExchangeThatChangedNothingIsNotTriedAgain) {
  ReconcilerHarness h;
  const StreamId stream = h.Differ();
  h.reconciler.OnStreamOpened(stream);
  h.Receive(stream, StreamType::kSyncRecords);
  ASSERT_TRUE(h.IsClosed(stream));
  EXPECT_EQ(h.Differ(), 0u);
  EXPECT_NE(h.Differ(kPeer, 1), 0u) << "their table has changed";
}

TEST(ReconcilerTest, TombstonesThatStayDifferentAreNotExchangedAgain) {
  ReconcilerHarness h;
  const auto differ = [&h](uint64_t hash) {
    h.Pass(Duration::Zero());
    h.reconciler.OnTombstoneCell(h.From(kPeer), {hash, 1});
    const std::vector<StreamId> opened = h.Streamed(Effects::StreamVerb::kOpen);
    return opened.empty() ? 0 : opened[0];
  };
  const StreamId stream = differ(7);
  ASSERT_NE(stream, 0u);
  h.reconciler.OnStreamOpened(stream);
  EXPECT_TRUE(h.OnlyFrame(stream).tombstones);
  h.Receive(stream, StreamType::kSyncRecords);
  EXPECT_EQ(differ(7), 0u);
  EXPECT_NE(differ(8), 0u);
}

TEST(ReconcilerTest, WithoutBytesItBeginsNothing) {
  ReconcilerHarness h;
  h.turn.bulk.Force(h.turn.now, h.turn.options.bulk_burst_bytes);
  EXPECT_EQ(h.Differ(), 0u);
  h.Pass(Duration::Seconds(1));
  EXPECT_NE(h.Differ(), 0u);
}

// ---- As the peer that began ----

TEST(ReconcilerTest, FewMembersAreToldAsAWholeTable) {
  ReconcilerHarness h;
  const StreamId stream = h.Differ();
  h.reconciler.OnStreamOpened(stream);
  const StreamMessage summary = h.OnlyFrame(stream);
  EXPECT_EQ(summary.type, StreamType::kSyncSummary);
  EXPECT_EQ(summary.updates.size(), 5u) << "four others and ourselves";
}

TEST(ReconcilerTest, APeerThatRefusesTwoComparisonsGetsAWholeTable) {
  ReconcilerHarness h(40);
  const auto first_frame = [&h] {
    h.Pass(Duration::Seconds(1));
    const StreamId stream = h.Differ();
    h.reconciler.OnStreamOpened(stream);
    const StreamType type = h.OnlyFrame(stream).type;
    h.End(stream, StreamEnd::kClosed);
    return type;
  };
  EXPECT_EQ(first_frame(), StreamType::kSyncCells);
  EXPECT_EQ(first_frame(), StreamType::kSyncCells);
  EXPECT_EQ(first_frame(), StreamType::kSyncSummary);
  EXPECT_EQ(h.turn.stats.syncs_refused, 2u);
}

TEST(ReconcilerTest, RecordsOfAnotherAgentEndTheExchange) {
  ReconcilerHarness h;
  const StreamId stream = h.Differ();
  h.reconciler.OnStreamOpened(stream);
  h.Receive(stream, StreamType::kSyncRecords, h.Strangers(1), 3);
  EXPECT_TRUE(h.IsClosed(stream));
  EXPECT_TRUE(h.heard.empty());
  EXPECT_EQ(h.Rejected(wire::Reject::kNotForUs), 1u);
}

TEST(ReconcilerTest, WhatItLearntIsToldOnUnlessOnlyWeLackedIt) {
  for (const uint64_t count : {8u, 9u}) {
    ReconcilerHarness h;
    const StreamId stream = h.Differ();
    h.reconciler.OnStreamOpened(stream);
    h.Receive(stream, StreamType::kSyncRecords, h.Strangers(count));
    EXPECT_EQ(h.view.others_up(), 4 + count);
    EXPECT_EQ(h.gossip.size(), count == 8 ? 8u : 0u);
  }
}

// ---- As the peer that was asked ----

TEST(ReconcilerTest, ASummaryIsAnsweredWithWhatEachSideLacks) {
  ReconcilerHarness h;
  h.Merge(Full(3, kFirst + 1, State::kAlive));
  h.streams.Accept(kInbound, h.AddressOf(kPeer));
  h.Receive(kInbound, StreamType::kSyncSummary,
            {Short(0, kFirst, State::kAlive), Short(1, kFirst, State::kAlive),
             Short(2, kFirst, State::kAlive), Short(3, kFirst, State::kAlive),
             Short(9, kFirst, State::kAlive)});
  const StreamMessage records = h.OnlyFrame(kInbound);
  EXPECT_EQ(records.type, StreamType::kSyncRecords);
  ASSERT_EQ(records.updates.size(), 2u);
  EXPECT_EQ(records.updates[0].id, IdOf(3)) << "they hold an older word of it";
  EXPECT_EQ(records.updates[1].id, IdOf(4)) << "they do not know it";
  EXPECT_TRUE(records.updates[1].attributes.has_value());
  EXPECT_EQ(records.wanted, std::vector<HostId>{IdOf(9)});
}

TEST(ReconcilerTest, InDebtItTellsNobodyItsWholeTable) {
  ReconcilerHarness h;
  const int64_t second = h.turn.options.bulk_bytes_per_second;
  h.turn.bulk.Force(h.turn.now, h.turn.options.bulk_burst_bytes + second * 2);
  h.streams.Accept(kInbound, h.AddressOf(kPeer));
  h.Receive(kInbound, StreamType::kSyncSummary);
  EXPECT_TRUE(h.IsClosed(kInbound));
  EXPECT_TRUE(h.Frames(kInbound).empty());
  h.Pass(kMoment);
  h.streams.Accept(kInbound + 2, h.AddressOf(kPeer));
  h.Receive(kInbound + 2, StreamType::kSyncSummary);
  EXPECT_EQ(h.OnlyFrame(kInbound + 2).updates.size(), 5u) << "two seconds of debt are allowed";
}

TEST(ReconcilerTest, WhileALargeTableArrivesNoOtherPeerMaySendItToo) {
  ReconcilerHarness h;
  const auto is_answered = [&h](StreamId stream) {
    h.streams.Accept(stream, h.AddressOf(3));
    h.Receive(stream, StreamType::kSyncSummary, {}, 3);
    return !h.Frames(stream).empty();
  };
  const StreamId own = h.Differ(kPeer, 5000);
  h.reconciler.OnStreamOpened(own);
  StreamMessage records;
  records.type = StreamType::kSyncRecords;
  records.sender = IdOf(kPeer);
  records.updates = ReconcilerHarness::Strangers(1024);
  h.reconciler.OnMessage(own, records);
  EXPECT_TRUE(is_answered(kInbound));
  records.updates = ReconcilerHarness::Strangers(1025);
  h.reconciler.OnMessage(own, records);
  EXPECT_FALSE(is_answered(kInbound + 2));
  h.End(own, StreamEnd::kTimedOut);
  EXPECT_TRUE(is_answered(kInbound + 4));
}

TEST(ReconcilerTest, ASecondSummaryAfterOurRecordsIsRefused) {
  ReconcilerHarness h;
  h.streams.Accept(kInbound, h.AddressOf(kPeer));
  h.Receive(kInbound, StreamType::kSyncSummary);
  h.Receive(kInbound, StreamType::kSyncSummary);
  EXPECT_TRUE(h.IsClosed(kInbound));
  EXPECT_EQ(h.Rejected(wire::Reject::kStreamProtocol), 1u);
}

}  // namespace
}  // namespace muster::core
