#include "src/core/joining/recall.h"

#include <algorithm>
#include <string>
#include <utility>

#include "src/base/check.h"
#include "src/base/lookup_map.h"
#include "src/wire/attributes.h"
#include "src/wire/level.h"

namespace muster::core {
namespace {

constexpr Duration kRecallLookEvery = Duration::Seconds(1);

bool WasLive(const wire::Update& member) { return member.state < wire::State::kFailed; }

}  // namespace

Recall::Recall(Turn* turn, const View& view, OwnNetwork* network, AddressBook* book, Claims* claims,
               const std::vector<wire::Update>& former)
    : Part(turn),
      view_(view),
      network_(*network),
      book_(*book),
      claims_(*claims),
      started_(turn->now) {
  for (wire::Update member : former) {
    MUSTER_CHECK(member.attributes.has_value());
    if (member.state > wire::State::kFailed || Knows(member.id)) continue;
    if (WasLive(member)) member.reason = wire::Unconfirmed(wire::Reason::kHostUnreachable);
    Count(member, +1);
    former_[member.id] = member;
  }
  if (!former_.empty()) look_at_ = started_ + kRecallLookEvery;
}

// ---- Questions ----

uint32_t Recall::AgeOf(const wire::Update& member) const {
  if (WasLive(member)) return 0;
  return member.age_s + static_cast<uint32_t>((turn_.now - started_).seconds());
}

std::vector<wire::Update> Recall::Memory(size_t max) const {
  std::vector<wire::Update> memory;
  const MemberTable& table = view_.table();
  for (uint32_t i = 1; i < table.size() && memory.size() < max; ++i) {
    if (table[i].is_nameless()) continue;
    memory.push_back(view_.Told(table[i], false));
    memory.back().attributes = table[i].attributes();
    if (table[i].is_stated_from_memory())
      memory.back().incarnation = Incarnation::Of(table[i].incarnation.epoch() + 1, 0);
  }
  for (const auto& [id, member] : former_) {
    if (memory.size() == max) break;
    if (Duration::Seconds(AgeOf(member)) >= turn_.options.tombstone_for) continue;
    memory.push_back(member);
    memory.back().age_s = AgeOf(member);
    if (WasLive(member)) memory.back().reason = wire::Reason::kNone;
  }
  book_.AppendLeaves(max, &memory);
  return memory;
}

std::vector<const wire::Update*> Recall::Awaited() const {
  std::vector<const wire::Update*> awaited;
  for (const auto& [id, member] : former_) awaited.push_back(&member);
  return awaited;
}

bool Recall::IsMissed(const wire::Update& member) {
  return member.state != wire::State::kAway && wire::MayStillRun(member.reason);
}

const wire::Update* Recall::Find(const HostId& id) const {
  if (const auto found = former_.find(id); found != former_.end()) return &found->second;
  const wire::Update* leave = book_.LeaveOf(id);
  return leave != nullptr && leave->state != wire::State::kPruned ? leave : nullptr;
}

uint64_t Recall::EpochOf(const HostId& id) const {
  const wire::Update* member = Find(id);
  return member == nullptr ? 0 : std::max<uint64_t>(member->incarnation.epoch(), 1);
}

// ---- News ----

void Recall::Count(const wire::Update& member, int sign) {
  if (WasLive(member)) not_back_ += static_cast<size_t>(sign);
  if (IsMissed(member)) missed_ += static_cast<size_t>(sign);
  network_.SetAwaiting(missed_ > 0);
}

// The cluster ran on without us, so its list is newer than ours. But it may have missed a leave.
void Recall::ForgetAwaited() {
  for (const auto& [id, member] : std::exchange(former_, {})) Count(member, -1);
}

void Recall::OnChange(const Change& change) {
  if (former_.empty()) return;
  const MemberView& member = view_.table()[change.index];
  if (const auto found = former_.find(member.id()); found != former_.end()) {
    Count(found->second, -1);
    former_.erase(found);
  }
  const auto patience = static_cast<uint64_t>(turn_.options.recall_patience().micros());
  const bool is_elder = member.attributes().boot + patience < turn_.identity.attributes.boot;
  if (member.is_up() && !member.is_recalled() && is_elder) ForgetAwaited();
}

// A member that we remember has forgotten us. Agents of the first level remember nobody.
void Recall::OnWelcome(const wire::StreamMessage& answer) {
  if (answer.epoch_known != 0 || Find(answer.sender) == nullptr) return;
  const wire::Attributes& then = *Find(answer.sender)->attributes;
  for (const wire::Update& now : answer.updates) {
    if (now.id != answer.sender || !now.attributes) continue;
    if (std::min(wire::LevelOf(then), wire::LevelOf(*now.attributes)) > wire::Level::kFirst) {
      return ForgetAwaited();
    }
  }
}

void Recall::OnRefusal(const Address& address) {
  const HostId id = book_.IdAt(address);
  const MemberView* member = view_.Find(id);
  // The old address of a member says nothing of its agent.
  if (id.is_zero() || (member != nullptr && member->attributes().address != address)) return;
  network_.OnRefusal(id, address);
  const auto found = former_.find(id);
  if (found == former_.end() || !wire::MayStillRun(found->second.reason)) return;
  Count(found->second, -1);
  found->second.reason = wire::Unconfirmed(wire::Reason::kProcessGone);
  Count(found->second, +1);
}

// ---- Claims ----

// The claim is of an earlier epoch, so it loses against all that anybody knows of the member.
void Recall::State(const wire::Update& member, wire::State state, wire::Reason reason) {
  wire::Update claim;
  claim.id = member.id;
  claim.incarnation = Incarnation::Of(EpochOf(member.id) - 1, 0);
  claim.state = state;
  claim.reason = reason;
  claim.age_s = AgeOf(member);
  claim.attributes = member.attributes;
  claim.attributes->boot = 0;
  claim.attributes_hash = wire::AttributesHash(*claim.attributes);
  if (Duration::Seconds(claim.age_s) < turn_.options.tombstone_for) {
    claims_.State(claim);
  } else {
    MemberView forgotten = view_.Entry(claim);
    forgotten.state = state;
    book_.OnExpired(forgotten);
  }
  // The table did not take it.
  if (const auto rest = former_.extract(claim.id)) Count(rest.mapped(), -1);
}

void Recall::GiveUp(const HostId& id) {
  const auto found = former_.find(id);
  if (found != former_.end()) State(found->second, wire::State::kFailed, found->second.reason);
}

void Recall::StateReplaced() {
  LookupSet<std::string> names;
  LookupSet<Address> addresses;
  for (const MemberView& member : view_.table().all()) {
    if (member.is_tombstone()) continue;
    names.Insert(member.attributes().name);
    addresses.Insert(member.attributes().address);
  }
  for (const wire::Update* member : Awaited()) {
    const wire::Attributes& held = *member->attributes;
    if (names.contains(held.name) || addresses.contains(held.address)) {
      State(*member, wire::State::kLeft, wire::Reason::kReplaced);
    }
  }
}

bool Recall::IsSpeaker() const {
  const std::vector<MemberView>& all = view_.table().all();
  return std::none_of(all.begin(), all.end(), [this](const MemberView& member) {
    return member.is_up() && member.id() < turn_.identity.id;
  });
}

void Recall::Run() {
  if (turn_.now < next()) return;
  look_at_ = TimePoint::Never();
  if (former_.empty()) return;
  StateReplaced();
  const TimePoint end = started_ + turn_.options.recall_patience() +
                        (IsSpeaker() ? Duration() : turn_.options.tolerance);
  if (turn_.now < end) {
    look_at_ = std::min(end, turn_.now + kRecallLookEvery);
    return;
  }
  for (const wire::Update* member : Awaited()) {
    State(*member, wire::State::kFailed, member->reason);
  }
}

void Recall::Check() const {
  size_t not_back = 0;
  size_t missed = 0;
  for (const auto& [id, member] : former_) {
    not_back += WasLive(member) ? 1 : 0;
    missed += IsMissed(member) ? 1 : 0;
  }
  MUSTER_CHECK(not_back == not_back_ && missed == missed_);
}

}  // namespace muster::core
