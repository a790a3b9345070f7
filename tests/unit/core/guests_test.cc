#include "src/core/guests/guests.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/node.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core {
namespace {

// A part that records its input, and does what the test says.
class Notebook : public Guest {
 public:
  explicit Notebook(const GuestTools& tools) : tools_(tools) {}

  void OnPacket(const Source& source, std::string_view body) override {
    notes_.push_back("packet of " + std::to_string(source.sender.hi - 1) + ": " +
                     std::string(body));
    tools_.turn.out.SendTo(source.from, tools_.part, "got " + std::string(body));
  }
  void OnDigest(const Source&, uint32_t theirs) override { digests_.push_back(theirs); }
  TimePoint next() const override { return wake_at_; }
  void Run() override {
    if (wake_at_ > tools_.turn.now) return;
    wake_at_ = TimePoint::Never();
    tools_.Report({.kind = EventReport::Kind::kGap, .sender = IdOf(1)});
    tools_.ShowDigest(77);
  }
  void Check() const override {}

  void WakeAt(TimePoint at) { wake_at_ = at; }
  void Answer() { tools_.turn.out.SendTo(NodeHarness::AddressOf(1), tools_.part, "on command"); }
  std::vector<std::string> TakeNotes() { return std::exchange(notes_, {}); }
  const std::vector<uint32_t>& digests() const { return digests_; }

 private:
  GuestTools tools_;
  std::vector<std::string> notes_;
  std::vector<uint32_t> digests_;
  TimePoint wake_at_ = TimePoint::Never();
};

class GuestsTest : public ::testing::Test {
 protected:
  // Two guests; the second is the one that the tests talk to.
  static constexpr uint8_t kPart = 2;

  GuestsTest() {
    NodeStart start;
    start.guests = {Maker(&other_), Maker(&guest_)};
    harness_ = std::make_unique<NodeHarness>(Options(), 1, start);
  }
  static GuestMaker Maker(Notebook** made) {
    return [made](const GuestTools& tools) {
      auto guest = std::make_unique<Notebook>(tools);
      *made = guest.get();
      return guest;
    };
  }
  static wire::Packet PacketFor(uint8_t part) {
    wire::Packet packet;
    packet.type = wire::PacketType::kPart;
    packet.part = part;
    packet.body = "hello";
    return packet;
  }
  uint64_t unsolicited() const {
    return harness_->node().stats().rejected[static_cast<size_t>(wire::Reject::kUnsolicited)];
  }

  Notebook* other_ = nullptr;
  Notebook* guest_ = nullptr;
  std::unique_ptr<NodeHarness> harness_;
};

TEST_F(GuestsTest, APacketReachesThePartThatItNames) {
  harness_->Meet(1);
  harness_->Receive(1, PacketFor(kPart));
  EXPECT_EQ(guest_->TakeNotes(), std::vector<std::string>{"packet of 1: hello"});
  EXPECT_TRUE(other_->TakeNotes().empty());
  ASSERT_EQ(harness_->Packets().size(), 1u);
  EXPECT_EQ(harness_->Packets()[0].part, kPart);
  EXPECT_EQ(harness_->Packets()[0].body, "got hello");
}

TEST_F(GuestsTest, StrangersAndPacketsForNobodyGetNoAnswer) {
  harness_->Meet(1);
  harness_->Receive(2, PacketFor(kPart));
  EXPECT_EQ(unsolicited(), 1u);
  harness_->Receive(1, PacketFor(kPart + 1));
  EXPECT_EQ(unsolicited(), 2u);
  EXPECT_TRUE(guest_->TakeNotes().empty());
  EXPECT_TRUE(harness_->Packets().empty());
}

TEST_F(GuestsTest, AFrameForAPartEndsItsStream) {
  harness_->Meet(1);
  wire::StreamMessage frame;
  frame.type = wire::StreamType::kPart;
  frame.part = kPart;
  frame.body = "hello";
  harness_->Open(2, NodeHarness::AddressOf(1));
  harness_->Stream(2, 1, frame);
  EXPECT_TRUE(harness_->Closes(2));
  EXPECT_TRUE(guest_->TakeNotes().empty());
}

TEST_F(GuestsTest, EachPartComparesItsOwnDigest) {
  using Digests = std::array<uint32_t, wire::kDigests>;
  harness_->Meet(1);
  const auto digests_of_ack_to = [this](uint64_t member) {
    wire::Packet ping;
    ping.type = wire::PacketType::kPing;
    ping.view = wire::ViewCell{1, 2};
    ping.digests = {4, 5};
    harness_->Receive(member, ping);
    return harness_->Packets().at(0).digests;
  };
  EXPECT_EQ(digests_of_ack_to(1), Digests());
  guest_->WakeAt(harness_->now() + Duration::Millis(1));
  harness_->Run(Duration::Millis(1));
  EXPECT_EQ(digests_of_ack_to(1), (Digests{0, 77}));
  EXPECT_EQ(digests_of_ack_to(2), Digests()) << "a stranger has no use for it";
  EXPECT_EQ(guest_->digests(), (std::vector<uint32_t>{5, 5}));
  EXPECT_EQ(other_->digests(), (std::vector<uint32_t>{4, 4}));
}

TEST_F(GuestsTest, APartWakesAtItsDeadlineAndReportsToTheHost) {
  harness_->Meet(1);
  harness_->Run(Duration::Seconds(1));
  guest_->WakeAt(harness_->now());
  EXPECT_EQ(harness_->node().NextDeadline(), harness_->now());
  harness_->Fire();
  ASSERT_EQ(harness_->effects().event_reports().size(), 1u);
  EXPECT_EQ(harness_->effects().event_reports()[0].sender, IdOf(1));
  EXPECT_EQ(harness_->effects().event_reports()[0].part, kPart);
}

TEST_F(GuestsTest, TheHostCallsAPartWithinACommand) {
  harness_->Meet(1);
  Effects effects;
  harness_->node().Command(
      harness_->now(), [this] { guest_->Answer(); }, effects);
  EXPECT_EQ(effects.datagrams().size(), 1u);
}

TEST(ReservedBytesTest, LeaveRoomInEveryDatagram) {
  Options options;
  options.reserved_bytes = 100;
  NodeHarness harness(options);
  harness.Meet(wire::limits::kPullIdsMax);
  wire::Packet pull;
  pull.type = wire::PacketType::kPull;
  for (uint64_t n = 1; n <= wire::limits::kPullIdsMax; ++n) pull.wanted.push_back(IdOf(n));
  harness.Receive(1, pull);
  uint32_t largest = 0;
  for (const Effects::Datagram& datagram : harness.effects().datagrams()) {
    largest = std::max(largest, datagram.size);
  }
  EXPECT_LE(largest, wire::limits::kDatagramBytesMax - 100);
  EXPECT_GT(largest, wire::limits::kDatagramBytesMax - 250);
}

}  // namespace
}  // namespace muster::core
