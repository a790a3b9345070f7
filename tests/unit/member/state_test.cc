// Checks every combination of facts against the table of states in src/manual/doubts.md.

#include "src/member/standing/state.h"

#include <gtest/gtest.h>

#include <array>
#include <cstddef>
#include <set>
#include <string>

#include "absl/strings/str_join.h"
#include "src/base/error_codes.h"
#include "src/member/standing/lists.h"
#include "src/member/standing/standing.h"

namespace muster::standing {
namespace {

enum Past { kNew, kWasReady, kWasComplete, kFormerMember, kPasts };
enum Age { kYoung, kPastTolerance, kPastBound, kAges };
enum Peers {
  kNobodyKnown,
  kSeedsSilent,
  kFormerPeersSilent,
  kFetching,  // from here on, it has had a peer
  kFetchStalled,
  kFetched,
  kConfirmationsLost,
  kPeersSilent,
  kPeersLeft,
  kPeersLeftDuringFetch,
  kPeerCases
};
enum Store { kWorks, kHangs, kUnreadable, kUnwritable, kStores };
enum Rows { kNoRows, kSilentRow, kDeadRow, kOtherKeyRow, kKeylessRow, kRowCases };
enum Key { kNoRefusal, kOtherKey, kNoKey, kKeyCases };

// A situation in the terms of the manual, which are coarser than those of Facts.
struct Case {
  int past, age, peers, store, rows, are_rows_late, key, is_command_refused, is_address_lost;

  bool is_new() const { return past != kFormerMember; }
  bool has_met() const { return peers >= kFetching; }
  bool has_company() const { return has_met() && peers < kPeersLeft; }
  bool has_row_since_start(Rows kind) const { return rows == kind && !are_rows_late; }
  bool is_possible() const {
    const bool has_read = store == kWorks || store == kUnwritable;
    const bool needs_time = peers == kFetchStalled || peers == kConfirmationsLost;
    return (rows == kNoRows ? !are_rows_late : has_read) && (!needs_time || age == kPastBound) &&
           (peers != kFormerPeersSilent || !is_new()) &&
           (key == kNoRefusal || !has_met() || has_company());
  }
};

constexpr Duration kTolerance = Duration::Seconds(4);

void AddPeers(const Case& c, Facts* facts) {
  core::Proofs& proofs = facts->own.proofs;
  facts->services = facts->events = core::Proof();
  facts->own.has_no_sign = c.peers == kFormerPeersSilent;
  facts->own.is_isolated = c.peers == kPeersSilent || (facts->own.has_no_sign && c.age > kYoung);
  if (facts->own.is_isolated) facts->silence = {"cut off", "check the network", proofs.started};
  if (c.peers == kSeedsSilent) facts->join = core::JoinState::kJoining;
  if (!c.has_met()) return;
  facts->join = core::JoinState::kJoined;
  facts->has_company = c.has_company();
  facts->up = c.has_company() ? 3 : 1;
  proofs.met_at = proofs.started;
  if (c.has_company()) proofs.due_since = proofs.started;
  proofs.probed_at = facts->now;
  facts->services = facts->events = proofs.list = {facts->now, true};
  if (c.peers == kFetchStalled || c.peers == kConfirmationsLost) facts->events->at = proofs.started;
  if (c.peers == kFetching || c.peers == kFetchStalled || c.peers == kPeersLeftDuringFetch) {
    facts->events->is_whole = false;
  }
}

Facts FactsFor(const Case& c) {
  constexpr int kSeconds[] = {1, 5, 61};
  Facts facts;
  facts.tolerance = kTolerance;
  facts.own.proofs.started = TimePoint::FromMicros(1'000'000);
  facts.now = facts.own.proofs.started + Duration::Seconds(kSeconds[c.age]);
  facts.was_member = !c.is_new();
  facts.milestones = {c.past == kWasReady || c.past == kWasComplete, c.past == kWasComplete};
  AddPeers(c, &facts);
  Sightings& rows = facts.rows;
  rows.is_first_look = c.store == kHangs;
  rows.is_unread = c.store == kHangs || c.store == kUnreadable;
  rows.is_unwritten = c.store != kWorks;
  if (c.store >= kUnreadable) rows.error = Error(errors::kUnavailable, "fails");
  rows.readable = c.rows == kSilentRow || c.rows == kDeadRow;
  rows.failing = c.rows == kSilentRow;
  rows.refusing = c.rows == kDeadRow;
  rows.unreadable = c.rows == kOtherKeyRow;
  rows.keyless = c.rows == kKeylessRow;
  if (c.rows != kNoRows) rows.since = facts.own.proofs.started;
  rows.were_at_start = c.rows != kNoRows && !c.are_rows_late;
  if (c.key != kNoRefusal) {
    facts.key_refusal =
        Error(c.key == kOtherKey ? errors::kKeyDiffers : errors::kPeerNotSealed, "key", "copy it");
  }
  if (c.is_command_refused) facts.command_refusal = Error(errors::kKeyDiffers, "key");
  if (c.is_address_lost) facts.address_fault = {"address lost", "bring it up", {}};
  return facts;
}

State ExpectedWithoutPeer(const Case& c) {
  if (c.key == kOtherKey || c.has_row_since_start(kOtherKeyRow)) return State::kLockedOut;
  if (c.peers == kSeedsSilent && c.is_new()) return State::kJoining;
  const bool is_trying =
      c.peers != kNobodyKnown || c.store == kHangs || c.has_row_since_start(kSilentRow);
  if (is_trying && c.age == kYoung) return State::kSearching;
  const bool expects_somebody =
      c.peers == kFormerPeersSilent || c.key == kNoKey || (c.rows != kNoRows && c.rows != kDeadRow);
  const bool cannot_know = c.is_new() && c.store != kWorks;
  return expects_somebody || cannot_know || c.is_address_lost ? State::kDegraded : State::kAlone;
}

State Expected(const Case& c) {
  if (!c.has_met()) return ExpectedWithoutPeer(c);
  if (c.peers == kFetching || c.peers == kFetchStalled) return State::kSyncing;
  const bool sees_outsiders =
      !c.has_company() && c.age == kPastBound && c.rows != kNoRows && c.rows != kDeadRow;
  if (c.is_address_lost || sees_outsiders || c.key != kNoRefusal) return State::kDegraded;
  return c.peers == kFetched     ? State::kSynced
         : c.peers == kPeersLeft ? State::kAlone
                                 : State::kDegraded;
}

bool IsReadyExpected(const Case& c, State state) {
  if (state == State::kSearching) return c.past != kNew;
  if (state == State::kSyncing) return c.past != kNew || c.age == kPastBound;
  return state > State::kJoining;
}

// Returns the first column of the table that is wrong.
std::string FindWrongColumn(const Case& c) {
  const Facts facts = FactsFor(c);
  const Standing standing = Judge(facts, Details());
  const State state = Expected(c);
  if (standing.state != state) return std::string("state ") + StateName(standing.state);
  if (standing.is_ready() != IsReadyExpected(c, state)) return "ready";

  const bool is_good = state == State::kSynced || state == State::kAlone;
  const bool is_refused = c.is_command_refused && !c.has_company();
  if (is_good && standing.is_ok() == is_refused) return "check";
  const bool must_fail =
      state == State::kDegraded || c.peers == kFetchStalled || !standing.is_ready();
  if (must_fail && standing.findings.empty()) return "check passes, or names no cause";
  const bool has_only_one_fact = c.store <= kHangs && c.rows <= kDeadRow && !c.are_rows_late &&
                                 c.key == kNoRefusal && !is_refused && !c.is_address_lost;
  if (!must_fail && has_only_one_fact && !standing.is_ok()) return "check fails";
  if ((standing.ConsensusWith({}) == PeerAgreement::kFull) != is_good) return "agreement";

  if (ListDoubt(facts, List::kValues).finding.empty() != is_good) return "warning";
  const bool knows_nothing = !c.has_met() && c.is_new() && c.has_row_since_start(kSilentRow);
  const bool is_complete = is_good || (state == State::kDegraded && !knows_nothing);
  if (IsWhole(facts, List::kValues) != is_complete) return "complete";

  const bool has_fetched = c.has_met() && c.peers != kPeersLeftDuringFetch;
  if (HasAllLists(facts) != (is_good || (state == State::kDegraded && has_fetched))) {
    return "library";
  }
  const Milestones next = Advance(facts);
  if (c.past == kNew && next.was_ready != standing.is_ready()) return "milestone";
  return "";
}

TEST(StateTest, EveryCombinationOfFactsMatchesTheStateTable) {
  constexpr std::array<int, 9> kSizes = {kPasts, kAges,     kPeerCases, kStores, kRowCases,
                                         2,      kKeyCases, 2,          2};
  std::array<int, kSizes.size()> at = {};
  std::set<State> seen;
  int wrong = 0;
  for (size_t place = 0; place < at.size() && wrong < 10;) {
    const Case c = {at[0], at[1], at[2], at[3], at[4], at[5], at[6], at[7], at[8]};
    if (c.is_possible()) {
      seen.insert(Expected(c));
      const std::string column = FindWrongColumn(c);
      EXPECT_EQ(column, "") << StateName(Expected(c)) << " for {" << absl::StrJoin(at, ", ") << "}";
      wrong += column.empty() ? 0 : 1;
    }
    for (place = 0; place < at.size() && ++at[place] == kSizes[place]; ++place) at[place] = 0;
  }
  EXPECT_EQ(seen.size(), 7u);
}

}  // namespace
}  // namespace muster::standing
