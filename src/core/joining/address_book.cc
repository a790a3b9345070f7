#include "src/core/joining/address_book.h"

#include <algorithm>
#include <utility>

#include "src/core/joining/joiner.h"

namespace muster::core {
namespace {

// Of the members saved before a restart, dial at most kDialledUpMax that were up, and at least
// kDialledGoneMin that had failed or left.
constexpr size_t kDialledUpMax = 256;
constexpr size_t kDialledGoneMin = 8;
// How many failed members are still dialled after their removal from the table. The oldest quarter,
// the newest quarter and those with the longest uptime are kept, so that short-lived hosts do not
// displace the other side of a partition.
constexpr ptrdiff_t kForgottenMax = 16;
// No command can remove a forgotten member, so after this time it is no longer saved for a restart.
constexpr Duration kForgottenKept = Duration::Seconds(7 * 24 * 3600);

// A host that left voluntarily may return, so it is dialled. A removed or replaced one is not.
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

// Returns the uptime plus a clock offset that is equal for all members, so use it only to compare.
// A member with an unknown start time gets the lowest value.
int64_t RunTimeOf(const MemberView& member) {
  const uint64_t boot = member.attributes().boot == 0 ? UINT64_MAX : member.attributes().boot;
  return member.since().micros() - static_cast<int64_t>(std::min(boot, UINT64_MAX / 4));
}

}  // namespace

AddressBook::AddressBook(Turn* turn, const View& view, const std::vector<wire::Update>& former)
    : Part(turn), view_(view) {
  for (const wire::Update* member : ChooseDialled(former)) {
    if (!IsForgotten(*member)) remembered_.emplace(member->attributes->address, member->id);
  }
  for (const wire::Update& member : former) {
    if (member.state < wire::State::kFailed || view_.Has(member.id)) continue;
    const Entry entry{member, turn_.now - Duration::Seconds(member.age_s)};
    if (member.state > wire::State::kFailed) leaves_[member.id] = entry;
    if (IsForgotten(member)) AddForgotten(entry);
  }
}

// ---- Whom to dial ----

bool AddressBook::IsForgotten(const wire::Update& claim) const {
  return claim.state == wire::State::kFailed &&
         Duration::Seconds(claim.age_s) >= turn_.options.tombstone_for;
}

HostId AddressBook::IdAt(const Address& address) const {
  for (const Entry& entry : forgotten_) {
    if (entry.claim.attributes->address == address) return entry.claim.id;
  }
  return remembered_.contains(address) ? remembered_.at(address) : HostId();
}

std::vector<Address> AddressBook::Remembered() const {
  std::vector<Address> addresses;
  addresses.reserve(remembered_.size());
  for (const auto& [address, id] : remembered_) addresses.push_back(address);
  return addresses;
}

std::vector<Address> AddressBook::Forgotten() const {
  std::vector<Address> addresses;
  addresses.reserve(forgotten_.size());
  for (const Entry& entry : forgotten_) addresses.push_back(entry.claim.attributes->address);
  return addresses;
}

// A member behind a partition tends to have failed recently, and to have a long uptime. Each of
// these two orders is used half of the time.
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

void AddressBook::AppendIds(std::vector<HostId>* ids) const {
  for (const Entry& entry : forgotten_) ids->push_back(entry.claim.id);
  for (const auto& [id, leave] : leaves_) ids->push_back(id);
}

std::optional<wire::Update> AddressBook::MemoryOf(const HostId& id) const {
  const Entry* entry = leaves_.contains(id) ? &leaves_.at(id) : nullptr;
  for (const Entry& each : forgotten_) {
    const bool is_kept = turn_.now - each.at < turn_.options.tombstone_for + kForgottenKept;
    if (entry == nullptr && each.claim.id == id && is_kept) entry = &each;
  }
  if (entry == nullptr || !entry->claim.attributes) return std::nullopt;
  wire::Update kept = entry->claim;
  kept.age_s = static_cast<uint32_t>((turn_.now - entry->at).seconds());
  const bool is_hidden = turn_.now - entry->at >= turn_.options.tombstone_for;
  if (is_hidden && kept.state != wire::State::kFailed) kept.state = wire::State::kPruned;
  return kept;
}

bool AddressBook::IsReaped(const wire::Update& claim) const {
  const wire::Update* const known = claim.state >= wire::State::kLeft ? LeaveOf(claim.id) : nullptr;
  if (known == nullptr || !known->attributes ||
      claim.incarnation.epoch() > known->incarnation.epoch())
    return false;
  const MemberView* const last = view_.LastToLeave(known->attributes->name);
  return last != nullptr && last->attributes().boot >= known->attributes->boot &&
         claim.reason != wire::Reason::kEvicted;
}

std::optional<wire::Update> AddressBook::Overrule(const wire::Update& claim) const {
  const wire::Update* known = LeaveOf(claim.id);
  // A peer that was frozen can still list a forgotten member as up. If that member is really
  // running, it refutes the failure.
  for (const Entry& entry : forgotten_) {
    if (entry.claim.id == claim.id && claim.state < wire::State::kFailed && !view_.Has(claim.id)) {
      known = &entry.claim;
    }
  }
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

// ---- Membership updates ----

// The member table now supersedes our entries, unless it has only a nameless tombstone, which
// cannot be saved to disk.
void AddressBook::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  if (member.is_nameless()) return;
  leaves_.erase(member.id());
  std::erase_if(forgotten_, [&](const Entry& entry) { return entry.claim.id == member.id(); });
}

void AddressBook::OnExpired(const MemberView& tombstone) {
  Entry entry{tombstone.ToUpdate(false), tombstone.since(), RunTimeOf(tombstone)};
  if (!tombstone.is_nameless()) entry.claim.attributes.emplace(tombstone.attributes()).tags = {};
  if (!tombstone.has_left()) return AddForgotten(std::move(entry));
  entry.claim.state = wire::State::kPruned;
  if (tombstone.is_nameless()) entry.claim.attributes = leaves_[tombstone.id()].claim.attributes;
  leaves_[tombstone.id()] = std::move(entry);
  // Evict the oldest entries in batches, because finding them takes a sort.
  const auto max = static_cast<size_t>(turn_.options.tombstones_max);
  if (leaves_.size() <= max + max / 16) return;
  std::vector<std::pair<TimePoint, HostId>> by_age;
  by_age.reserve(leaves_.size());
  for (const auto& [id, leave] : leaves_) by_age.emplace_back(leave.at, id);
  std::ranges::sort(by_age);
  for (size_t i = 0; leaves_.size() > max; ++i) leaves_.erase(by_age[i].second);
}

void AddressBook::AddForgotten(Entry entry) {
  if (!entry.claim.attributes) return;
  const HostId holder = IdAt(entry.claim.attributes->address);
  std::erase_if(forgotten_, [&holder](const Entry& old) { return old.claim.id == holder; });
  forgotten_.push_back(std::move(entry));
  if (std::ssize(forgotten_) <= kForgottenMax) return;
  forgotten_.erase(std::ranges::min_element(forgotten_.begin() + kForgottenMax / 4,
                                            forgotten_.end() - kForgottenMax / 4, {}, &Entry::ran));
}

}  // namespace muster::core
