#include "src/member/standing/facts.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/wire/codec.h"

namespace muster::standing {
namespace {

constexpr Duration kPatienceMin = Duration::Seconds(15);

std::string Disagreement(const core::Node& node, TimePoint now) {
  const core::Agreement agreement = node.agreement(now);
  std::vector<std::string> names;
  for (const core::Differing& peer : agreement.differing) {
    if (!peer.is_lasting) continue;
    const auto index = static_cast<size_t>(node.members().IndexOf(peer.id));
    names.push_back(
        absl::StrCat(node.members().DisplayName(index), " (", (now - peer.since).seconds(), "s)"));
  }
  if (names.empty()) return "";
  return absl::StrCat(agreement.peers - names.size(), " of ", agreement.peers,
                      " peers agree; these do not: ", absl::StrJoin(names, ", "));
}

std::string OneFailure(const core::Node& node) {
  if (node.shown_count(wire::State::kFailed) != 1 || node.shown_count(wire::State::kAlive) > 1) {
    return "";
  }
  for (size_t i = 0; i < node.members().size(); ++i) {
    const core::MemberView* const member = node.shown(i);
    if (member == nullptr || member->state != wire::State::kFailed) continue;
    const bool refuses = wire::CauseOf(member->reason) == wire::Reason::kProcessGone;
    return absl::StrCat(node.members().DisplayName(i), " failed: ",
                        refuses ? "its host refuses connections; start its agent"
                                : wire::ReasonText(member->reason));
  }
  return "";
}

}  // namespace

// Longer than it takes to declare an unresponsive member failed.
Duration Facts::patience() const { return std::max(kPatienceMin, tolerance * 15 / 4); }

bool Facts::IsOverdue(TimePoint evidence) const {
  return !own.proofs.due_since.is_never() &&
         now - std::max(evidence, own.proofs.due_since) >= patience();
}

Facts FactsOf(const core::Node& node, TimePoint now) {
  const core::MemberView& self = node.members().self();
  Facts facts;
  facts.now = now;
  facts.tolerance = node.options().tolerance;
  facts.address = self.attributes().address;
  facts.own = node.own_state();
  // Hosts that start together can synchronize before all members are shown to users, so the list is
  // not complete while changes are held back.
  if (facts.uptime() < facts.tolerance && node.showing().held_changes > 0)
    facts.own.proofs.list.is_whole = false;
  facts.is_away = self.state == wire::State::kAway;
  facts.notes = node.identity().attributes.notes;
  facts.up = node.shown_count(wire::State::kAlive) + node.shown_count(wire::State::kSuspect);
  facts.has_company = node.members().up_count() > (self.is_up() ? 1u : 0u);
  facts.silence = node.doubt();
  // The join counts as finished only once the discovered members are shown to users.
  facts.join = node.showing().is_arriving ? core::JoinState::kJoining : node.join_state();
  return facts;
}

Details DetailsOf(const core::Node& node, TimePoint now) {
  return {.name = node.members().DisplayName(0),
          .disagreement = Disagreement(node, now),
          .failure = OneFailure(node),
          .not_back = node.awaited().not_back};
}

}  // namespace muster::standing
