#include "src/core/joining/successors.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/lookup_map.h"
#include "src/wire/message.h"

namespace muster::core {
namespace {

// Each look walks the table, so changes are gathered first.
constexpr Duration kGatherSuccessors = Duration::Seconds(1);

// Whether `heir` takes the place of a failed member whose name or address it has.
bool Replaces(const MemberView& heir, const MemberView& failed, bool has_its_address) {
  const bool began_later = heir.attributes().boot > failed.attributes().boot;
  const bool changed_later = heir.since() > failed.since();
  // The successor may be gone again. Then it could be the former host itself, so both must hold.
  if (heir.is_tombstone()) return began_later && changed_later;
  if (heir.state == wire::State::kAlive && has_its_address) return true;
  // Two namesakes can have lived side by side. If the network splits, at most one replaces the
  // other.
  return began_later || changed_later;
}

std::set<uint32_t> FindReplaced(const MemberTable& table) {
  LookupMap<std::string_view, std::vector<uint32_t>> by_name;
  LookupMap<Address, std::vector<uint32_t>> by_address;
  for (uint32_t i = 1; i < table.size(); ++i) {
    if (table[i].state != wire::State::kFailed || table[i].is_nameless()) continue;
    by_name[table[i].attributes().name].push_back(i);
    by_address[table[i].attributes().address].push_back(i);
  }
  std::set<uint32_t> replaced;
  for (const MemberView& heir : table.all()) {
    // A suspect may be the former host itself. The end of the suspicion brings another look.
    if (heir.state == wire::State::kSuspect || heir.outdated != 0 || heir.is_nameless()) continue;
    const auto replace = [&](const std::vector<uint32_t>* failed, bool has_their_address) {
      if (failed == nullptr) return;
      for (const uint32_t i : *failed) {
        if (Replaces(heir, table[i], has_their_address)) replaced.insert(i);
      }
    };
    replace(by_address.Find(heir.attributes().address), true);
    replace(by_name.Find(heir.attributes().name), false);
  }
  return replaced;
}

}  // namespace

// The rule holds for a state of the table. Any change can complete that state, in any order.
void Successors::OnChange(const Change& change) {
  if (view_.table().count(wire::State::kFailed) == 0 || change.to == wire::State::kSuspect) return;
  look_at_ = std::min(look_at_, turn_.now + kGatherSuccessors);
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
