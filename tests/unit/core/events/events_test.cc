// A whole guest. Most of it is tested in tests/sim/events_test.cc, between members.

#include "src/core/events/events.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/events/patches.h"
#include "src/core/guests/fields.h"
#include "src/wire/message.h"
#include "tests/unit/core/events/sample_events.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core::events {
namespace {

using Kind = EventReport::Kind;

constexpr uint8_t kPart = 2;

// A guest, and what member 1 sends to it.
class GuestTest : public ::testing::Test {
 protected:
  explicit GuestTest(const Start& start = Start())
      : guest_({kPart, h_.turn, h_.view, streams_}, start) {}

  template <typename Message>
  void Receive(const Message& message) {
    h_.effects.Clear();
    std::string body;
    Encode(h_.turn.now, message, &body);
    guest_.OnPacket(h_.From(1), body);
    guest_.Check();
  }
  void ReceiveEvent(const UserEvent& event, Duration age = Duration()) {
    std::string content;
    Writer writer(h_.turn.now, &content);
    VisitContent(writer, event);
    Receive(Fragment{.sender = event.sender,
                     .sequence = event.sequence,
                     .previous = event.previous,
                     .sent_at = h_.turn.now - age,
                     .size = static_cast<uint32_t>(content.size()),
                     .bytes = content});
  }

  PartHarness h_;
  Streams streams_{&h_.turn};
  Events guest_;
};

TEST_F(GuestTest, AnAckWithoutADigestDoesNotShowThatThePeerHasNothing) {
  h_.Meet(1);
  h_.Pass(Duration::Seconds(1));
  h_.turn.proofs.met_at = h_.turn.now;
  Source peer = h_.From(1);
  peer.answered = true;
  guest_.OnDigest(peer, 0);
  EXPECT_FALSE(guest_.proof().is_whole);
  Receive(MarkList());
  EXPECT_FALSE(guest_.proof().is_whole) << "nor does a list that was not requested";
  h_.turn.proofs.due_since = h_.turn.now;
  h_.Pass(CatchUp::kFirstPatience);
  guest_.Run();
  Receive(MarkList());
  EXPECT_TRUE(guest_.proof().is_whole) << "the answer to a question does";
  h_.Pass(Duration::Seconds(1));
  guest_.OnDigest(peer, 0);
  EXPECT_EQ(guest_.proof().at, h_.turn.now) << "a cluster without events asks nothing at rest";
}

// In these tests, a change is what the payload gets at its end.
std::string Append(std::string_view old, std::string_view change) {
  return std::string(old) + std::string(change);
}

Start StartWithChanges() {
  Start start = StartForServices();
  start.apply_change = Append;
  return start;
}

// The guest for services of a member that begins its second run, and has forgotten the first one.
class ServicesGuestTest : public GuestTest {
 protected:
  ServicesGuestTest() : GuestTest(StartWithChanges()) {
    h_.turn.identity.epoch = 2;
    h_.Meet(3);
  }
  static std::string OwnKey() { return PartHarness::Self().id.ToHex(); }

  void Send(const std::string& payload, const std::string& change = "") {
    h_.effects.Clear();
    Draft draft;
    draft.change = change;
    draft.name = "name";
    draft.key = OwnKey();
    draft.payload = payload;
    draft.is_retained = true;
    const SendResult result = guest_.Send(std::move(draft));
    ASSERT_TRUE(result.status.ok()) << result.status;
    guest_.Written(result.sequence);
  }
  // Member 1 hands on a value of our key that `writer` has sent, in the first run of each.
  void ReceiveValue(uint64_t writer, uint64_t version, const std::string& payload,
                    Duration age = Duration::Seconds(1)) {
    UserEvent event = MakeEvent(writer, version, 0, payload);
    event.version = version;
    event.key = OwnKey();
    ReceiveEvent(event, age);
  }
  // "value" and so on, for each report of the last input.
  std::vector<std::string> Reported() const {
    std::vector<std::string> reported;
    for (const EventReport& report : h_.effects.event_reports()) {
      EXPECT_EQ(report.part, kPart);
      EXPECT_EQ(report.kind, Kind::kValue);
      reported.push_back(report.event->payload);
    }
    return reported;
  }
  std::string Held() const {
    const std::vector<UserEventRef> held = guest_.retained();
    return held.empty() ? "" : held[0]->payload;
  }

  using Texts = std::vector<std::string>;
};

TEST_F(ServicesGuestTest, AHostHearsThatOthersHoldWhatItsLastRunHasSent) {
  Send("new");
  ReceiveValue(0, 5, "old");
  EXPECT_EQ(Reported(), Texts{"old"});
  EXPECT_EQ(Held(), "old");
  Send("new");
  ReceiveValue(0, 5, "old");
  EXPECT_EQ(Reported(), Texts{});
  EXPECT_EQ(Held(), "new");
}

// Both runs have sent one value, so both have version 1.
TEST_F(ServicesGuestTest, AtTheSameVersionTheLaterRunCounts) {
  Send("new");
  ReceiveValue(0, 1, "old");
  EXPECT_EQ(Reported(), Texts{});
  EXPECT_EQ(Held(), "new");
}

TEST_F(ServicesGuestTest, AnotherMemberMayRemoveTheValueAndTheHostHearsOfIt) {
  Send("new");
  ReceiveValue(3, 2, "");
  EXPECT_EQ(Reported(), Texts{""});
  EXPECT_EQ(Held(), "");
  Send("new");
  EXPECT_EQ(Held(), "new");
}

TEST_F(ServicesGuestTest, AValueLivesUntilSomebodyReplacesIt) {
  constexpr Duration kLong = kMemory * 5;
  ReceiveValue(0, 1, "old", kLong);
  EXPECT_EQ(Reported(), Texts{"old"});
  for (Duration passed; passed < kLong; passed += kMemory / 10) {
    h_.Pass(kMemory / 10);
    guest_.Run();
  }
  EXPECT_EQ(Held(), "old");
  Pull pull;
  pull.subject = Retained::SubjectOf("name", OwnKey());
  pull.is_value = true;
  Receive(pull);
  ASSERT_EQ(h_.Packets().size(), 1u);
  Fragment answer;
  ASSERT_TRUE(Decode(h_.turn.now, h_.Packets()[0].packet.body, &answer));
  EXPECT_EQ(answer.sender, IdOf(0));
}

TEST_F(ServicesGuestTest, EventsMayComeInAnyOrder) {
  ReceiveValue(0, 4, "fourth");
  EXPECT_EQ(Reported(), Texts{"fourth"});
  ReceiveValue(0, 3, "third");
  EXPECT_EQ(Reported(), Texts{});
  EXPECT_EQ(Held(), "fourth");
}

TEST_F(ServicesGuestTest, NobodyMakesUpForOldEvents) {
  Receive(MarkList{1, {{IdOf(3), false, {1, 9}, h_.turn.now}}});
  Receive(None{.subject = IdOf(3), .lost = {1, 9}, .since = At(-1'000'000)});
  EXPECT_EQ(Reported(), Texts{});
  h_.Pass(Duration::Seconds(5));
  guest_.Run();
  EXPECT_TRUE(h_.Packets(wire::PacketType::kPart).empty());
}

class PatchTest : public ServicesGuestTest {
 protected:
  // Version `version` of a value of member 2, as its event `number`.
  static UserEvent Value(uint64_t number, uint64_t version, const std::string& payload) {
    UserEvent event = MakeEvent(2, number, 0, payload);
    event.version = version;
    event.key = "key";
    return event;
  }
  // The event that follows `old`, and appends `change` to it.
  static UserEvent PatchOf(const UserEvent& old, const std::string& change) {
    UserEvent patch =
        *MakePatch(Append, old, Value(0, old.version + 1, old.payload + change), change);
    patch.sender = old.sender;
    patch.previous = old.sequence;
    patch.sequence = old.sequence.Next();
    return patch;
  }
  // The event in the first fragment that has left since the last input.
  UserEvent Left() {
    for (const PartHarness::Sent& sent : h_.Packets(wire::PacketType::kPart)) {
      Fragment fragment;
      if (Decode(h_.turn.now, sent.packet.body, &fragment)) {
        return *Assembler().Add(fragment);
      }
    }
    ADD_FAILURE() << "no event has left";
    return {};
  }
  UserEvent Pulled(const std::string& key) {
    Pull pull;
    pull.subject = Retained::SubjectOf("name", key);
    pull.is_value = true;
    Receive(pull);
    return Left();
  }
  void MemberRuns(const std::string& version, uint64_t epoch) {
    wire::Update update = Full(3, epoch << Incarnation::kCounterBits, wire::State::kAlive);
    update.attributes->agent = version;
    (void)h_.view.Merge(update, h_.From(3));
  }

  const std::string long_ = std::string(100, 'x');
  const UserEvent first_ = Value(1, 1, long_);
};

TEST_F(PatchTest, OnlyTheChangeLeavesButAPullGetsTheWholeValue) {
  Send(long_);
  const UserEvent old = Left();
  Send(long_ + "a", "a");
  const UserEvent patch = Left();
  EXPECT_LT(patch.payload.size(), 15u);
  const UserEvent whole = Pulled(OwnKey());
  EXPECT_EQ(whole.payload, long_ + "a");
  // Fragments of one value can come from several members, so all must have the same.
  const UserEventRef made = ApplyPatch(Append, old, patch);
  ASSERT_NE(made, nullptr);
  EXPECT_EQ(made->payload, whole.payload);
  EXPECT_EQ(made->rank(), whole.rank());
  EXPECT_EQ(made->sequence, whole.sequence);
  EXPECT_EQ(made->previous, whole.previous);
}

TEST_F(PatchTest, TheValueLeavesIfTheChangeDoesNotHelp) {
  Send(long_, long_);
  EXPECT_EQ(Left().payload, long_) << "there is no value before";
  Send(long_ + "a", "b");
  EXPECT_EQ(Left().payload, long_ + "a") << "the change leads elsewhere";
  Send("a");
  Send("ab", "b");
  EXPECT_EQ(Left().payload, "ab") << "the patch is larger";
}

TEST_F(PatchTest, ValuesLeaveWholeWhileAnOlderMemberIsThere) {
  Send(long_);
  MemberRuns("0.7.1", 2);
  Send(long_ + "a", "a");
  EXPECT_EQ(Left().payload, long_ + "a");
  MemberRuns("0.8.0", 3);
  Send(long_ + "ab", "b");
  EXPECT_FALSE(Left().is_retained());
}

TEST_F(PatchTest, AReceiverReportsAndSuppliesTheWholeValue) {
  ReceiveEvent(first_);
  ReceiveEvent(PatchOf(first_, "a"));
  EXPECT_EQ(Reported(), Texts{long_ + "a"});
  EXPECT_EQ(Pulled("key").payload, long_ + "a");
}

TEST_F(PatchTest, PatchesMayComeBeforeTheirValue) {
  ReceiveEvent(PatchOf(Value(3, 2, long_ + "a"), "b"));
  ReceiveEvent(PatchOf(first_, "a"));
  EXPECT_EQ(Held(), "");
  ReceiveEvent(first_);
  EXPECT_EQ(Reported(), (Texts{long_, long_ + "a", long_ + "ab"}));
}

TEST_F(PatchTest, AfterALostPatchTheWholeValueIsPulled) {
  ReceiveEvent(first_);
  ReceiveEvent(PatchOf(Value(3, 2, long_ + "a"), "b"));
  EXPECT_EQ(Held(), long_);
  const UserEvent third = Value(5, 3, long_ + "ab");
  Receive(MarkList{1, {{Retained::SubjectOf(third), true, third.rank(), h_.turn.now}}});
  h_.Pass(Duration::Seconds(1));
  guest_.Run();
  int pulls = 0;
  for (const PartHarness::Sent& sent : h_.Packets(wire::PacketType::kPart)) {
    if (sent.packet.body[0] == Pull::kKind) ++pulls;
  }
  EXPECT_EQ(pulls, 1);
  ReceiveEvent(third);
  ReceiveEvent(PatchOf(third, "c"));
  EXPECT_EQ(Held(), long_ + "abc");
}

TEST_F(PatchTest, APatchForAnotherValueOrFromAnotherMemberIsNotUsed) {
  ReceiveEvent(first_);
  ReceiveEvent(PatchOf(Value(1, 1, long_ + "of another run"), "a"));
  UserEvent foreign = PatchOf(first_, "a");
  foreign.sender = IdOf(3);
  ReceiveEvent(foreign);
  EXPECT_EQ(Held(), long_);
}

// A later version sent the second of three events.
TEST_F(GuestTest, AnEventThatCannotBeReadIsAGapAtOnce) {
  h_.Meet(3);
  std::vector<std::string> reported;
  for (const uint64_t number : {1u, 2u, 3u}) {
    UserEvent event = MakeEvent(2, number, 0, "payload");
    if (number == 2) event.name = "two words";
    ReceiveEvent(event);
    for (const EventReport& report : h_.effects.event_reports()) {
      reported.push_back(report.kind == Kind::kGap
                             ? report.first.ToString() + " to " + report.last.ToString()
                             : report.event->sequence.ToString());
    }
  }
  EXPECT_EQ(reported, (std::vector<std::string>{"1-1", "1-2 to 1-2", "1-3"}));
  EXPECT_EQ(guest_.stats().lost, 1u);
}

TEST_F(GuestTest, TellsItsLastEventOnceItMeetsOthers) {
  Draft draft;
  draft.name = "name";
  guest_.Written(guest_.Send(draft).sequence);
  EXPECT_TRUE(h_.Packets(wire::PacketType::kPart).empty());
  h_.Pass(Duration::Seconds(1));
  h_.Meet(2);
  EXPECT_EQ(guest_.next(), h_.turn.now);
  guest_.Run();
  std::set<uint64_t> told;
  for (const PartHarness::Sent& sent : h_.Packets(wire::PacketType::kPart)) {
    if (sent.packet.body[0] == Fragment::kKind) told.insert(sent.to);
  }
  EXPECT_EQ(told, (std::set<uint64_t>{1, 2}));
}

// Ages travel in whole milliseconds. So an event can seem to be older than this member, after it
// was taken for a newer one.
TEST_F(GuestTest, TheValueOfAnEventThatIsPassedOverCounts) {
  h_.Meet(1);
  UserEvent event = MakeEvent(1, 2);
  event.key = "key";
  event.version = 1;
  ReceiveEvent(event);
  EXPECT_TRUE(guest_.retained().empty());  // it waits for the event before it

  Receive(MarkList{0, {{IdOf(1), false, {1, 2}, h_.turn.now - Duration::Millis(1)}}});
  ASSERT_EQ(guest_.retained().size(), 1u);
  EXPECT_EQ(guest_.retained()[0]->key, "key");
}

}  // namespace
}  // namespace muster::core::events
