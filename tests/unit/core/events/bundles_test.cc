#include "src/core/events/bundles.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/events/sample_events.h"

namespace muster::core::events {
namespace {

std::vector<UserEventRef> ThreeEvents() {
  UserEvent first = MakeEvent(1, 5, 0);
  first.previous = {0, 9};
  UserEvent value = MakeEvent(1, 6, 40, std::string("\0\xff", 2));
  value.key = "key";
  value.version = 3;
  return {Shared(first), Shared(value), Shared(MakeEvent(1, 7, 41, ""))};
}

TEST(BundlesTest, EventsRoundTripThroughABundle) {
  const std::vector<UserEventRef> sent = ThreeEvents();
  const UserEventRef bundle = Bundle(sent);
  EXPECT_TRUE(IsBundle(*bundle));
  const std::vector<UserEventRef> read = Unbundle(*bundle);
  ASSERT_EQ(read.size(), sent.size());
  for (size_t i = 0; i < sent.size(); ++i) {
    const auto fields = [](const UserEvent& e) {
      return std::tie(e.sender, e.sequence, e.previous, e.sent_at, e.version, e.name, e.key,
                      e.payload);
    };
    EXPECT_EQ(fields(*read[i]), fields(*sent[i])) << i;
    EXPECT_FALSE(IsBundle(*read[i]));
  }
}

TEST(BundlesTest, BytesInBundleIsAnUpperBound) {
  UserEvent event = MakeEvent(1, 1, 0, std::string(3000, 'p'));
  event.name = std::string(UserEvent::kNameBytesMax, 'n');
  event.key = std::string(UserEvent::kKeyBytesMax, 'k');
  event.version = Incarnation::kEpochMax;
  const std::vector<UserEventRef> events = {Shared(event), Shared(MakeEvent(1, 2, 100'000'000))};
  EXPECT_LE(Bundle(events)->unread.size(), BytesInBundle(*events[0]) + BytesInBundle(*events[1]));
}

TEST(BundlesTest, AMalformedBundleYieldsNoEvents) {
  const UserEvent good = *Bundle(ThreeEvents());
  for (size_t size = 0; size < good.unread.size(); ++size) {
    UserEvent cut = good;
    cut.unread.resize(size);
    EXPECT_TRUE(Unbundle(cut).empty()) << size;
  }
  UserEvent early = good;
  early.sequence.number = 2;
  EXPECT_TRUE(Unbundle(early).empty()) << "its first event would have the number 0";
  UserEvent overlapping = good;
  overlapping.previous = {1, 5};
  EXPECT_TRUE(Unbundle(overlapping).empty());
}

}  // namespace
}  // namespace muster::core::events
