// The order of membership updates must not matter to a complete node either, although it verifies
// failures before accepting them, and remembers leaves that are not in its member table.

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "src/core/node.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core {
namespace {

using wire::State;

constexpr uint64_t kSubject = 3;
enum class Past { kUnknown, kAlive, kLeftInTheLastRun };

wire::Update AnyClaimOnSubject() {
  const auto state = *rc::gen::element(State::kAlive, State::kSuspect, State::kFailed, State::kLeft,
                                       State::kPruned);
  Incarnation incarnation =
      Incarnation::Of(*rc::gen::inRange<uint64_t>(1, 3), *rc::gen::inRange<uint64_t>(0, 3));
  if (state >= State::kFailed && *rc::gen::arbitrary<bool>()) incarnation = incarnation.Barred();
  return Full(kSubject, incarnation.raw(), state);
}

std::pair<uint64_t, State> After(Past past, const std::vector<wire::Update>& claims) {
  NodeStart start;
  if (past == Past::kLeftInTheLastRun)
    start.former = {Full(kSubject, Incarnation::Of(1, 0).Barred().raw(), State::kLeft)};
  NodeHarness h(Options(), 1, start);
  h.Meet(past == Past::kAlive ? kSubject : kSubject - 1);
  for (const wire::Update& claim : claims) h.Introduce(1, {claim});
  h.Run(Duration::Seconds(1), [&h] { h.AnswerPings(); });
  const MemberView* member = h.node().member(IdOf(kSubject));
  RC_ASSERT(member != nullptr);
  return {member->incarnation.raw(), member->state};
}

RC_GTEST_PROP(NodeMerge, EveryOrderOfAFewClaimsEndsWithTheHighest, ()) {
  const Past past = *rc::gen::element(Past::kUnknown, Past::kAlive, Past::kLeftInTheLastRun);
  std::vector<wire::Update> claims(*rc::gen::inRange<size_t>(1, 5));
  std::ranges::generate(claims, AnyClaimOnSubject);
  const auto rank = [](const wire::Update& claim) {
    return std::pair(claim.incarnation.raw(), claim.state);
  };
  std::ranges::sort(claims, {}, rank);
  std::pair<uint64_t, State> highest = rank(claims.back());
  if (past == Past::kLeftInTheLastRun)
    highest = std::max(highest, {Incarnation::Of(1, 0).Barred().raw(), State::kLeft});
  do {
    RC_ASSERT(After(past, claims) == highest);
  } while (std::ranges::next_permutation(claims, {}, rank).found);
}

}  // namespace
}  // namespace muster::core
