#include "src/core/events/messages.h"

#include <limits>
#include <string>

#include "gtest/gtest.h"
#include "src/core/guests/fields.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core::events {
namespace {

// The largest values that valid messages have.
constexpr uint64_t kMax = std::numeric_limits<uint64_t>::max();
constexpr HostId kId = {kMax, kMax};
constexpr Sequence kSequence = {Incarnation::kEpochMax, kMax};

Fragment LargestFragment(const std::string& content) {
  Fragment fragment;
  fragment.sender = kId;
  fragment.sequence = kSequence;
  fragment.previous = {Incarnation::kEpochMax, kMax - 2};
  fragment.sent_at = At(-366LL * 24 * 3600 * 1000);
  fragment.flight = std::numeric_limits<uint32_t>::max();
  fragment.size = kLargeContentBytesMax;
  fragment.index = 1'000;
  fragment.bytes = content;
  return fragment;
}

template <typename Message>
std::string BodyOf(const Message& message) {
  std::string body;
  Encode(At(0), message, &body);
  return body;
}

TEST(EventMessagesTest, AFragmentComesBackAsItWas) {
  const std::string content(kFragmentBytes, 'a');
  const Fragment sent = LargestFragment(content);
  Fragment read;
  ASSERT_TRUE(Decode(At(0), BodyOf(sent), &read));
  EXPECT_EQ(read.sender, sent.sender);
  EXPECT_EQ(read.sequence, sent.sequence);
  EXPECT_EQ(read.previous, sent.previous);
  EXPECT_EQ(read.sent_at, sent.sent_at);
  EXPECT_EQ(read.range, sent.range);
  EXPECT_EQ(read.bytes, content);
}

TEST(EventMessagesTest, AMessageMayBeLongerButNotShorter) {
  Pull sent{
      .subject = kId, .is_value = true, .after = kSequence, .held = 5, .run = 3, .since = At(-7)};
  const std::string body = BodyOf(sent);
  Pull read;
  ASSERT_TRUE(Decode(At(0), body, &read));
  EXPECT_EQ(read.after, sent.after);
  EXPECT_EQ(read.since, sent.since);
  for (size_t size = 0; size < body.size(); ++size) {
    EXPECT_FALSE(Decode(At(0), body.substr(0, size), &read)) << size;
  }
  EXPECT_TRUE(Decode(At(0), body + "x", &read)) << "a later version may add fields";
  None other;
  EXPECT_FALSE(Decode(At(0), body, &other)) << "it is of another kind";
}

TEST(EventMessagesTest, FieldsOutOfBoundsAreRefused) {
  const std::string content(kFragmentBytes, 'a');
  Fragment read;
  const auto is_read = [&](const auto& change) {
    Fragment fragment = LargestFragment(content);
    change(&fragment);
    return Decode(At(0), BodyOf(fragment), &read);
  };
  EXPECT_TRUE(is_read([](Fragment*) {}));
  EXPECT_FALSE(is_read([](Fragment* f) { f->size = kLargeContentBytesMax + 1; }));
  EXPECT_FALSE(is_read([](Fragment* f) { f->index = Fragment::CountOf(kLargeContentBytesMax); }));
  EXPECT_FALSE(is_read([](Fragment* f) { f->bytes.remove_suffix(1); }));
  EXPECT_FALSE(is_read([](Fragment* f) { f->previous = f->sequence; }));
  EXPECT_FALSE(is_read([](Fragment* f) { f->range = {2, 1}; }));
  EXPECT_FALSE(is_read([](Fragment* f) { f->sender = {1, 0}; }));
  EXPECT_FALSE(is_read([](Fragment* f) { f->sequence.epoch = Incarnation::kEpochMax + 1; }));
}

TEST(EventMessagesTest, TheLargestFitADatagramThatIsSealed) {
  Options options;
  options.reserved_bytes = 180;
  PartHarness h(options);
  h.turn.out.set_epoch(Incarnation::kEpochMax);
  const std::string content(kFragmentBytes, 'a');
  MarkList list{kMax & 0xffffffff, {}};
  list.marks.assign(kMarksMax, {kId, true, kSequence, At(-366LL * 24 * 3600 * 1000)});
  list.report = {kMax, kMax};
  const TreeAnswer answer = {{}, kMax, kMax, list.marks, false, list.report};
  // The outbox aborts if a datagram is too large.
  for (const std::string& body :
       {BodyOf(LargestFragment(content)), BodyOf(list), BodyOf(Ask()), BodyOf(answer)}) {
    h.turn.out.SendTo(PartHarness::AddressOf(1), 1, body);
  }
  EXPECT_EQ(h.effects.datagrams().size(), 4u);
}

}  // namespace
}  // namespace muster::core::events
