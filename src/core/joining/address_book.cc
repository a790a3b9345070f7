#include "src/core/joining/address_book.h"

#include <algorithm>
#include <utility>

#include "src/core/common/lists.h"
#include "src/core/joining/joiner.h"

namespace muster::core {
namespace {

// Remembered members that are dialled: those that were up, and at least so many of the others.
constexpr size_t kDialledUpMax = 256;
constexpr size_t kDialledGoneMin = 8;
// Forgotten members that are still dialled: the first quarter, the last quarter, and those that ran
// longest. So short-lived hosts do not push out the other side of a split.
constexpr ptrdiff_t kForgottenMax = 16;

// A host that has left by itself may run again. One that was thrown out or replaced is not wanted.
std::vector<const wire::Update*> ChooseDialled(const std::vector<wire::Update>& former) {
  std::vector<const wire::Update*> dialled;
  std::vector<const wire::Update*> gone;
  for (const wire::Update& member : former) {
    if (member.state < wire::State::kFailed) {
      if (dialled.size() < kDialledUpMax) dialled.push_back(&member);
    } else if (wire::MayReturn(member.state, member.reason)) {
      gone.push_back(&member);
    }
  }
  std::ranges::stable_sort(gone, {}, &wire::Update::age_s);
  const size_t max = std::max(Joiner::kParallelMax, dialled.size() + kDialledGoneMin);
  dialled.insert(dialled.end(), gone.begin(), gone.end());
  dialled.resize(std::min(dialled.size(), max));
  return dialled;
}

// Only for comparing: the two clocks differ by the same for all members. A member whose start
// is unknown ran shortest.
int64_t RunTimeOf(const MemberView& member) {
  const uint64_t boot = member.attributes().boot == 0 ? UINT64_MAX : member.attributes().boot;
  return member.since().micros() - static_cast<int64_t>(std::min(boot, UINT64_MAX / 4));
}

}  // namespace

AddressBook::AddressBook(Turn* turn, const View& view, const std::vector<wire::Update>& former)
    : Part(turn), view_(view) {
  for (const wire::Update* member : ChooseDialled(former)) {
    holders_.emplace(member->attributes->address, Holder{member->id, true});
  }
  for (const wire::Update& member : former) {
    if (member.state <= wire::State::kFailed || view_.Has(member.id)) continue;
    leaves_[member.id] = {member, turn_.now - Duration::Seconds(member.age_s)};
  }
}

// ---- Whom to dial ----

HostId AddressBook::IdAt(const Address& address) const {
  const auto found = holders_.find(address);
  return found == holders_.end() ? HostId() : found->second.id;
}

std::vector<Address> AddressBook::Remembered() const {
  std::vector<Address> addresses;
  for (const auto& [address, holder] : holders_) {
    if (holder.is_remembered) addresses.push_back(address);
  }
  return addresses;
}

std::vector<Address> AddressBook::Forgotten() const {
  std::vector<Address> addresses(forgotten_.size());
  std::ranges::transform(forgotten_, addresses.begin(), &Lost::address);
  return addresses;
}

// A member behind a split has failed lately, and has run for longer than a short-lived host. Either
// order is used half of the time.
const MemberView& AddressBook::FailedOfRank(size_t rank) const {
  const bool is_by_run_time = turn_.rng.Chance(1, 2);
  std::vector<std::pair<int64_t, uint32_t>> order;
  const MemberTable& table = view_.table();
  for (uint32_t i = 1; i < table.size(); ++i) {
    if (table[i].state != wire::State::kFailed) continue;
    order.emplace_back(is_by_run_time ? -RunTimeOf(table[i]) : -table[i].since().micros(), i);
  }
  const auto chosen = order.begin() + static_cast<ptrdiff_t>(rank);
  std::nth_element(order.begin(), chosen, order.end());
  return table[chosen->second];
}

// ---- Who has left ----

const wire::Update* AddressBook::LeaveOf(const HostId& id) const {
  const auto found = leaves_.find(id);
  return found == leaves_.end() || view_.Has(id) ? nullptr : &found->second.claim;
}

void AddressBook::AppendLeaves(size_t max, std::vector<wire::Update>* memory) const {
  for (const auto& [id, leave] : leaves_) {
    if (memory->size() == max) return;
    if (!leave.claim.attributes) continue;
    wire::Update& kept = memory->emplace_back(leave.claim);
    kept.age_s = static_cast<uint32_t>((turn_.now - leave.at).seconds());
    if (turn_.now - leave.at >= turn_.options.tombstone_for) kept.state = wire::State::kPruned;
  }
}

std::optional<wire::Update> AddressBook::Overrule(const wire::Update& claim) const {
  const wire::Update* known = LeaveOf(claim.id);
  if (known == nullptr ||
      CompareClaims({known->incarnation, known->state}, {claim.incarnation, claim.state}) <= 0) {
    return std::nullopt;
  }
  wire::Update left = claim;
  left.incarnation = known->incarnation;
  left.state = known->state;
  left.reason = known->reason;
  left.elapsed_ms = left.away_ms = left.detail = 0;
  return left;
}

// ---- News ----

// The table knows more now. But a tombstone without a name cannot be written to disk.
void AddressBook::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  if (!member.is_nameless()) leaves_.erase(member.id());
}

void AddressBook::HideLeave(const MemberView& tombstone) {
  Leave& leave = leaves_[tombstone.id()];
  leave.at = tombstone.since();
  leave.claim.id = tombstone.id();
  leave.claim.incarnation = tombstone.incarnation;
  leave.claim.state = wire::State::kPruned;
  leave.claim.reason = tombstone.reason;
  if (!tombstone.is_nameless()) leave.claim.attributes.emplace(tombstone.attributes()).tags = {};
  if (leaves_.size() <= static_cast<size_t>(turn_.options.tombstones_max)) return;
  leaves_.erase(std::ranges::min_element(leaves_, {}, [](const auto& e) { return e.second.at; }));
}

void AddressBook::OnExpired(const MemberView& tombstone) {
  if (tombstone.has_left()) return HideLeave(tombstone);
  if (tombstone.is_nameless()) return;
  const Address& address = tombstone.attributes().address;
  holders_[address].id = tombstone.id();
  if (FindBy(forgotten_, &Lost::address, address) != nullptr) return;
  forgotten_.push_back({address, RunTimeOf(tombstone)});
  if (std::ssize(forgotten_) <= kForgottenMax) return;
  const auto shortest = std::ranges::min_element(
      forgotten_.begin() + kForgottenMax / 4, forgotten_.end() - kForgottenMax / 4, {}, &Lost::ran);
  if (!holders_[shortest->address].is_remembered) holders_.erase(shortest->address);
  forgotten_.erase(shortest);
}

}  // namespace muster::core
