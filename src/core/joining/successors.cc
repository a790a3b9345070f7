#include "src/core/joining/successors.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/wire/message.h"

namespace muster::core {
namespace {

// Changes are examined after this delay, so that a member that has just failed can refute that.
constexpr Duration kGatherSuccessors = Duration::Seconds(1);
constexpr size_t kLookedAtOnce = 1024;

// Whether `heir` takes the place of a failed member whose name or address it has.
bool Replaces(const MemberView& heir, const MemberView& failed, bool has_its_address) {
  // A suspect may be the former host itself. It is examined again when the suspicion ends.
  if (heir.state == wire::State::kSuspect || heir.outdated != 0) return false;
  const bool began_later = heir.attributes().boot > failed.attributes().boot;
  const bool changed_later = heir.since() > failed.since();
  // A successor that is down too could itself be the former host, so both conditions must hold.
  if (heir.is_tombstone()) return began_later && changed_later;
  if (heir.state == wire::State::kAlive && has_its_address) return true;
  // Two members with the same name can have run simultaneously. After a partition, at most one
  // replaces the other.
  return began_later || changed_later;
}

}  // namespace

// Returns whether `heir` was new to the cluster when it got its address, which the table does not
// show. Only the host itself knows that, and members that saw it join after `former`.
bool Successors::IsNewTo(const MemberView& former, uint32_t heir) const {
  if (heir == 0) return is_new_host_;
  return unknown_.contains(view_.table()[heir].id()) && !unknown_.contains(former.id());
}

// Adds the member at `index` if it is replaced, and those that it replaces.
void Successors::AddReplaced(uint32_t index, std::set<uint32_t>* replaced) const {
  const MemberTable& table = view_.table();
  const wire::Attributes& own = table[index].attributes();
  for (const bool by_address : {true, false}) {
    for (const uint32_t other : by_address ? table.AllAt(own.address) : table.AllNamed(own.name)) {
      for (const auto& [heir, former] : {std::pair(index, other), std::pair(other, index)}) {
        const bool has_failed = former != 0 && table[former].state == wire::State::kFailed;
        if (has_failed &&
            IsSuccessor(table[heir].attributes(), IsNewTo(table[former], heir),
                        table[former].attributes()) &&
            Replaces(table[heir], table[former], by_address))
          replaced->insert(former);
      }
    }
  }
}

// Queues every kind of change, because a failure and its successor can become known in any order.
void Successors::OnChange(const Change& change, bool was_unknown) {
  if (view_.table().count(wire::State::kFailed) == 0 || change.to == wire::State::kSuspect) return;
  changed_.push_back(view_.table()[change.index].id());
  if (was_unknown && turn_.proofs.list.is_whole) unknown_.insert(changed_.back());
  look_at_ = std::min(look_at_, turn_.now + kGatherSuccessors);
}

void Successors::Run() {
  if (turn_.now < look_at_) return;
  if (turn_.is_leaving() || view_.table().count(wire::State::kFailed) == 0) changed_.clear();
  std::set<uint32_t> replaced;
  for (size_t i = 0; i < kLookedAtOnce && !changed_.empty(); ++i, changed_.pop_back()) {
    const int64_t index = view_.table().IndexOf(changed_.back());
    if (index >= 0) AddReplaced(static_cast<uint32_t>(index), &replaced);
  }
  if (changed_.empty()) {
    changed_.shrink_to_fit();
    unknown_.clear();
  }
  look_at_ = changed_.empty() ? TimePoint::Never() : turn_.now + Duration::Millis(1);
  std::vector<wire::Update> claims;  // applied afterwards, because they can change table indexes
  claims.reserve(replaced.size());
  for (const uint32_t index : replaced) {
    claims.push_back(
        view_.ClaimOn(view_.table()[index], wire::State::kLeft, wire::Reason::kReplaced));
  }
  for (const wire::Update& claim : claims) claims_.State(claim);
}

}  // namespace muster::core
