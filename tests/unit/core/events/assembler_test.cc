#include "src/core/events/assembler.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/events/mailer.h"
#include "src/core/guests/fields.h"
#include "tests/unit/core/events/sample_events.h"

namespace muster::core::events {
namespace {

// An event in its fragments. `content` must outlive them.
std::vector<Fragment> Cut(const UserEvent& event, std::string* content) {
  Writer writer(At(0), content);
  VisitContent(writer, event);
  std::vector<Fragment> fragments;
  for (size_t i = 0; i < Fragment::CountOf(content->size()); ++i) {
    Fragment& fragment = fragments.emplace_back();
    fragment.sender = event.sender;
    fragment.sequence = event.sequence;
    fragment.size = static_cast<uint32_t>(content->size());
    fragment.index = static_cast<uint8_t>(i);
    fragment.bytes = std::string_view(*content).substr(i * kFragmentBytes, kFragmentBytes);
  }
  return fragments;
}

TEST(AssemblerTest, FragmentsMayComeInAnyOrderAndTwice) {
  const UserEvent event = MakeEvent(1, 1, 0, std::string(3 * kFragmentBytes, 'a'));
  std::string content;
  const std::vector<Fragment> fragments = Cut(event, &content);
  ASSERT_EQ(fragments.size(), 4u);
  Assembler assembler;
  for (const size_t i : {3u, 1u, 1u, 0u}) EXPECT_EQ(assembler.Add(fragments[i]), nullptr);
  const Window missing = assembler.Missing(event.sender, event.sequence);
  for (uint64_t i = 0; i < 4; ++i) EXPECT_EQ(missing.Lacks(i), i == 2) << i;
  const UserEventRef whole = assembler.Add(fragments[2]);
  ASSERT_NE(whole, nullptr);
  EXPECT_EQ(whole->payload, event.payload);
  EXPECT_TRUE(assembler.Missing(event.sender, event.sequence).Lacks(0)) << "nothing is kept";
}

TEST(AssemblerTest, OnlyANewFragmentOvertakesAnotherSupplier) {
  const UserEvent event = MakeEvent(1, 1, 0, std::string(3 * kFragmentBytes, 'a'));
  std::string content;
  const std::vector<Fragment> fragments = Cut(event, &content);
  Assembler assembler;
  const auto is_overtaken_after = [&](size_t index, uint64_t supplier) {
    EXPECT_EQ(assembler.Add(fragments[index], {.from = IdOf(supplier)}), nullptr);
    return assembler.IsOvertaken(event.sender, event.sequence, IdOf(supplier));
  };
  EXPECT_FALSE(is_overtaken_after(0, 2));
  EXPECT_TRUE(is_overtaken_after(0, 3));
  EXPECT_FALSE(is_overtaken_after(0, 2)) << "its own retransmission";
  EXPECT_FALSE(is_overtaken_after(1, 3));
  EXPECT_TRUE(is_overtaken_after(1, 2));
}

class SupplierOfTransferTest : public ::testing::Test {
 protected:
  // Member 2 supplies a fragment of each of the first `events` events of sender 1.
  void Receive(uint64_t events, uint16_t index, int64_t millis) {
    const std::string bytes(kFragmentBytes, 'a');
    for (uint64_t number = 1; number <= events; ++number) {
      Fragment fragment;
      fragment.sender = IdOf(1);
      fragment.sequence = {1, number};
      fragment.size = kContentBytesMax;
      fragment.index = index;
      fragment.bytes = bytes;
      EXPECT_EQ(assembler_.Add(fragment, {IdOf(2), At(millis)}), nullptr);
    }
  }
  bool Refuses(uint64_t supplier, int64_t millis, uint64_t number = 1, Range range = {7, 7}) {
    return assembler_.HasSupplier({IdOf(1), {1, number}, 8, range, false},
                                  {IdOf(supplier), At(millis)});
  }

  Assembler assembler_;
};

TEST_F(SupplierOfTransferTest, ASlowTransferRefusesOnlyOtherSuppliersOfItsEvent) {
  Receive(4, 0, 0);
  Receive(4, 1, 300);
  EXPECT_TRUE(Refuses(3, 400));
  EXPECT_FALSE(Refuses(2, 400));
  EXPECT_FALSE(Refuses(3, 400, 5));
  EXPECT_FALSE(Refuses(3, 400, 1, {0, 7})) << "the tree must still cover its range";
}

TEST_F(SupplierOfTransferTest, AQuickTransferThatHasStoppedRefusesNobody) {
  Receive(4, 0, 0);
  Receive(4, 1, 299);
  EXPECT_FALSE(Refuses(3, 400));
}

TEST_F(SupplierOfTransferTest, FewTransfersAcceptAFasterSupplier) {
  Receive(4, 0, 0);
  Receive(3, 1, 1'000);
  EXPECT_FALSE(Refuses(3, 1'100));
}

TEST_F(SupplierOfTransferTest, ASupplierIsReplacedAfterASecondWithoutANewFragment) {
  Receive(4, 0, 0);
  Receive(4, 1, 300);
  Receive(4, 1, 1'200);
  EXPECT_TRUE(Refuses(3, 1'299));
  EXPECT_FALSE(Refuses(3, 1'300));
}

TEST(AssemblerTest, TheEventThatWasBegunFirstMakesRoom) {
  Assembler assembler;
  std::vector<std::string> contents(Assembler::kOpenMax + 1);
  for (size_t i = 0; i <= Assembler::kOpenMax; ++i) {
    const UserEvent event = MakeEvent(i, 1, 0, std::string(kFragmentBytes, 'a'));
    EXPECT_EQ(assembler.Add(Cut(event, &contents[i])[0]), nullptr);
  }
  EXPECT_EQ(assembler.Missing(IdOf(0), {1, 1}).next, 0u);
  EXPECT_EQ(assembler.Missing(IdOf(1), {1, 1}).next, 1u);
}

TEST(AssemblerTest, WhatCannotBeReadIsPassedOnAsItCame) {
  UserEvent event = MakeEvent(1, 2);
  event.unread = "more";  // a later version added it
  std::string content;
  UserEventRef read = Assembler().Add(Cut(event, &content)[0]);
  EXPECT_EQ(read->payload, event.payload);
  std::string again;
  Cut(*read, &again);
  EXPECT_EQ(again, content);

  event.name = "two words";
  content.clear();
  read = Assembler().Add(Cut(event, &content)[0]);
  EXPECT_FALSE(read->is_readable());
  EXPECT_EQ(read->sequence, event.sequence);
  again.clear();
  Cut(*read, &again);
  EXPECT_EQ(again, content);
}

TEST(AssemblerTest, FewLargeValuesAreOpen) {
  Assembler assembler;
  const std::string bytes(kFragmentBytes, 'a');
  for (uint64_t n = 1; n <= Assembler::kLargeMax + 1; ++n) {
    (void)assembler.Add({.sender = IdOf(n), .size = kLargeContentBytesMax, .bytes = bytes});
  }
  EXPECT_TRUE(assembler.Missing(IdOf(1), {}).Lacks(0));
  EXPECT_FALSE(assembler.Missing(IdOf(2), {}).Lacks(0));
}

TEST(LanesTest, TwoValuesArriveAtATimeEachFromOneFlight) {
  Lanes lanes;
  const auto admit = [&lanes](int64_t ms, uint64_t from, uint64_t value) {
    return lanes.Admit(At(ms), {IdOf(from), 1, IdOf(9), {1, value}}, Duration::Millis(10));
  };
  EXPECT_TRUE(admit(0, 1, 1));
  EXPECT_FALSE(admit(0, 2, 1));
  EXPECT_TRUE(admit(0, 2, 2));
  EXPECT_FALSE(admit(0, 3, 3));
  lanes.Free(IdOf(9), {1, 2});
  EXPECT_TRUE(admit(0, 3, 3));
  EXPECT_TRUE(admit(200, 2, 1)) << "the first flight is silent";
}

}  // namespace
}  // namespace muster::core::events
