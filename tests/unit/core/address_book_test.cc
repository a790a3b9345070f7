#include "src/core/joining/address_book.h"

#include <cstdint>
#include <optional>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/node_harness.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::State;

const uint64_t kEndOfFirstEpoch = Incarnation::Of(1, 0).Barred().raw();

wire::Update LeaveOf(uint64_t n) {
  wire::Update leave = Full(n, kEndOfFirstEpoch, State::kLeft);
  leave.reason = wire::Reason::kLeft;
  return leave;
}

MemberView Tombstone(const PartHarness& h, const wire::Update& claim) {
  MemberView tombstone = h.view.Entry(claim);
  tombstone.state = claim.state;
  tombstone.reason = claim.reason;
  tombstone.since_us = h.turn.now.micros();
  return tombstone;
}

std::vector<wire::Update> MemoryIn(const AddressBook& book) {
  std::vector<HostId> ids;
  book.AppendIds(&ids);
  std::vector<wire::Update> memory;
  for (const HostId& id : ids) {
    if (const auto kept = book.MemoryOf(id)) memory.push_back(*kept);
  }
  return memory;
}

TEST(AddressBookTest, OnlyTheNewestTombstoneOfANameStaysAndGossipDoesNotRestoreOthers) {
  std::vector<wire::Update> selves;
  for (const uint64_t n : {4u, 6u, 5u, 3u}) {
    wire::Update& self = selves.emplace_back(LeaveOf(n));
    self.attributes->name = "pod";
    self.attributes->boot = n;
    self.attributes_hash = wire::AttributesHash(*self.attributes);
  }
  selves.back().reason = wire::Reason::kEvicted;
  NodeHarness h;
  h.Join(2);
  h.Gossip(2, selves);
  h.Run(Duration::Seconds(2));
  h.Gossip(2, selves);
  for (const uint64_t n : {4u, 5u}) EXPECT_EQ(h.node().member(IdOf(n)), nullptr) << n;
  for (const uint64_t n : {3u, 6u}) EXPECT_EQ(h.StateOf(n), State::kLeft) << n;
}

TEST(AddressBookTest, ALeaveOverridesUpdatesOfItsEpochAfterItsTombstoneExpires) {
  PartHarness h;
  AddressBook book(&h.turn, h.view, {});
  book.OnExpired(Tombstone(h, LeaveOf(1)));
  const std::optional<wire::Update> answer = book.Overrule(Short(1, kFirst + 3, State::kFailed));
  ASSERT_TRUE(answer.has_value());
  EXPECT_EQ(answer->state, State::kPruned);
  EXPECT_EQ(answer->incarnation.raw(), kEndOfFirstEpoch);
  EXPECT_FALSE(book.Overrule(Short(1, 2 * kFirst, State::kFailed))) << "a later run";
  EXPECT_TRUE(book.Forgotten().empty()) << "nobody dials it";
}

TEST(AddressBookTest, AfterARestartAMemberWhoseLeaveExpiredStaysUnlistedDespiteFailureGossip) {
  PartHarness h;
  AddressBook book(&h.turn, h.view, {});
  book.OnExpired(Tombstone(h, LeaveOf(1)));
  NodeStart start;
  start.former = MemoryIn(book);
  EXPECT_TRUE(AddressBook(&h.turn, h.view, start.former).Remembered().empty());

  NodeHarness next(Options(), 1, start);
  EXPECT_FALSE(next.node().Knows(IdOf(1)));
  next.Join(2);
  next.Gossip(2, {Short(1, kFirst, State::kFailed)});
  EXPECT_EQ(next.StateOf(1), State::kPruned);
}

TEST(AddressBookTest, TheOldestLeaveIsEvictedAtTheTombstoneLimit) {
  Options options;
  options.tombstones_max = 2;
  PartHarness h(options);
  AddressBook book(&h.turn, h.view, {});
  for (const uint64_t n : {2u, 1u, 3u}) {
    h.Pass(Duration::Seconds(1));
    book.OnExpired(Tombstone(h, LeaveOf(n)));
  }
  EXPECT_EQ(book.LeaveOf(IdOf(2)), nullptr);
  EXPECT_NE(book.LeaveOf(IdOf(1)), nullptr);
}

TEST(AddressBookTest, ForgottenAndRememberedMembersAreDialledByTheirIds) {
  PartHarness h;
  AddressBook book(&h.turn, h.view, {Full(1, kFirst, State::kAlive), LeaveOf(2)});
  for (uint64_t n = 3; n < 40; ++n) book.OnExpired(Tombstone(h, Full(n, kFirst, State::kFailed)));
  EXPECT_EQ(book.Remembered().size(), 2u);
  EXPECT_EQ(book.Forgotten().size(), 16u);
  for (const uint64_t n : {1u, 2u, 3u, 39u}) EXPECT_EQ(book.IdAt(h.AddressOf(n)), IdOf(n));
}

TEST(AddressBookTest, AForceLeaveAfterARestartAppliesOnlyToTheSavedEpoch) {
  NodeStart start;
  start.former = {Full(1, 5 * kFirst, State::kAlive)};
  NodeHarness h(Options(), 1, start);
  Effects effects;
  ASSERT_TRUE(h.node().ForceLeave(h.now(), IdOf(1), false, false, effects).ok());
  h.Join(2);
  h.Gossip(2, {Full(1, 5 * kFirst + 2, State::kFailed)});
  EXPECT_EQ(h.StateOf(1), State::kLeft);
  h.Gossip(2, {Full(1, 6 * kFirst, State::kFailed)});
  EXPECT_EQ(h.StateOf(1), State::kFailed) << "`left` is said of one run";
}

TEST(AddressBookTest, ARestartKeepsAForgottenMemberForAWeek) {
  PartHarness h;
  AddressBook book(&h.turn, h.view, {});
  const MemberView failed = Tombstone(h, Full(1, kFirst, State::kFailed));
  h.Pass(h.turn.options.tombstone_for);
  book.OnExpired(failed);
  NodeStart start;
  start.former = MemoryIn(book);
  EXPECT_FALSE(NodeHarness(Options(), 1, start).node().Knows(IdOf(1)));
  const AddressBook next(&h.turn, h.view, start.former);
  EXPECT_EQ(next.Forgotten(), std::vector{h.AddressOf(1)});
  EXPECT_EQ(next.IdAt(h.AddressOf(1)), IdOf(1));
  EXPECT_TRUE(next.Remembered().empty()) << "no start waits for it";

  h.Pass(Duration::Seconds(7 * 24 * 3600));
  start.former = MemoryIn(next);
  EXPECT_TRUE(start.former.empty());
}

}  // namespace
}  // namespace muster::core
