#include "src/core/joining/successors.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/lookup_map.h"

namespace muster::core {
namespace {

// Each look walks the table, so arrivals are gathered first.
constexpr Duration kGatherSuccessors = Duration::Seconds(1);

// Two namesakes can have lived side by side. If the network splits, at most one replaces the other.
bool CameLater(const MemberView& live, const MemberView& failed) {
  return live.attributes().boot > failed.attributes().boot || live.since() > failed.since();
}

std::set<uint32_t> FindReplaced(const MemberTable& table) {
  LookupMap<std::string_view, std::vector<uint32_t>> by_name;
  LookupMap<Address, std::vector<uint32_t>> by_address;
  for (uint32_t i = 1; i < table.size(); ++i) {
    if (table[i].state != wire::State::kFailed) continue;
    by_name[table[i].attributes().name].push_back(i);
    by_address[table[i].attributes().address].push_back(i);
  }
  std::set<uint32_t> replaced;
  for (const MemberView& live : table.all()) {
    if (live.state != wire::State::kAlive || live.outdated != 0) continue;
    if (const auto* failed = by_address.Find(live.attributes().address)) {
      replaced.insert(failed->begin(), failed->end());
    }
    if (const auto* failed = by_name.Find(live.attributes().name)) {
      for (const uint32_t i : *failed) {
        if (CameLater(live, table[i])) replaced.insert(i);
      }
    }
  }
  return replaced;
}

}  // namespace

void Successors::OnChange(const Change& change, const wire::Update& claim) {
  if (view_.table().count(wire::State::kFailed) == 0) return;
  const bool is_new = change.kind == Change::Kind::kAdded || change.attributes_changed;
  // The successor can be there before the verdict. Then the accuser finds it.
  const bool is_own_verdict = change.to == wire::State::kFailed && claim.by == turn_.self_tag();
  if (is_new || is_own_verdict) look_at_ = std::min(look_at_, turn_.now + kGatherSuccessors);
}

void Successors::Run() {
  if (turn_.now < look_at_) return;
  look_at_ = TimePoint::Never();
  if (turn_.is_leaving() || view_.table().count(wire::State::kFailed) == 0) return;
  std::vector<wire::Update> claims;  // a claim can move members
  for (const uint32_t index : FindReplaced(view_.table())) {
    claims.push_back(
        view_.ClaimOn(view_.table()[index], wire::State::kLeft, wire::Reason::kReplaced));
  }
  for (const wire::Update& claim : claims) claims_.State(claim);
}

}  // namespace muster::core
