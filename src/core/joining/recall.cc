#include "src/core/joining/recall.h"

#include <algorithm>
#include <string>
#include <utility>

#include "src/base/check.h"
#include "src/core/common/lists.h"
#include "src/core/joining/successors.h"
#include "src/wire/attributes.h"
#include "src/wire/level.h"

namespace muster::core {
namespace {

constexpr Duration kRecallLookEvery = Duration::Seconds(1);
constexpr size_t kUptimeCandidatesMax = 16;

// Agents up to 0.3.0 do not save their member list across a restart.
bool HasMemory(const wire::Attributes& agent) { return wire::LevelOf(agent) > wire::Level::kFirst; }

bool WasLive(const wire::Update& member) { return member.state < wire::State::kFailed; }

}  // namespace

Recall::Recall(Turn* turn, const View& view, OwnNetwork* network, Prober* prober, AddressBook* book,
               Claims* claims, const std::vector<wire::Update>& former)
    : Part(turn),
      view_(view),
      network_(*network),
      prober_(*prober),
      book_(*book),
      claims_(*claims) {
  for (wire::Update member : former) {
    MUSTER_CHECK(member.attributes.has_value());
    if (member.state == wire::State::kPruned || book_.IsForgotten(member)) continue;
    remembered_[member.id] = HasMemory(*member.attributes);
    if (member.state > wire::State::kFailed || Knows(member.id)) continue;
    if (WasLive(member)) member.reason = wire::Unconfirmed(wire::Reason::kHostUnreachable);
    Count(member, +1);
    former_[member.id] = member;
  }
  if (!former_.empty()) look_at_ = turn_.started + kRecallLookEvery;
}

// ---- Questions ----

uint32_t Recall::AgeOf(const wire::Update& member) const {
  if (WasLive(member)) return 0;
  return member.age_s + static_cast<uint32_t>((turn_.now - turn_.started).seconds());
}

std::vector<HostId> Recall::Ids() const {
  std::vector<HostId> ids;
  const MemberTable& table = view_.table();
  for (size_t i = 1; i < table.size(); ++i) {
    if (!table[i].is_nameless()) ids.push_back(table[i].id());
  }
  for (const auto& [id, member] : former_) ids.push_back(id);
  book_.AppendIds(&ids);
  return ids;
}

std::optional<wire::Update> Recall::MemoryOf(const HostId& id) const {
  if (const MemberView* member = view_.FindOther(id); member != nullptr && !member->is_nameless()) {
    wire::Update memory = view_.Told(*member, false);
    memory.attributes = member->attributes();
    if (member->is_stated_from_memory())
      memory.incarnation = Incarnation::Of(member->incarnation.epoch() + 1, 0);
    return memory;
  }
  if (!former_.contains(id)) return book_.MemoryOf(id);
  wire::Update memory = former_.at(id);
  memory.age_s = AgeOf(memory);
  if (WasLive(memory)) memory.reason = wire::Reason::kNone;
  return memory;
}

std::vector<const wire::Update*> Recall::Awaited() const {
  std::vector<const wire::Update*> awaited;
  awaited.reserve(former_.size());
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

// Stops waiting for the saved members, because the cluster kept running and its list is newer than
// ours. Saved leaves are kept, because the cluster may have missed them.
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
  if (!member.is_up() || member.is_recalled() || !is_elder) return;
  if (earlier_.empty()) look_at_ = turn_.now;
  std::erase(earlier_, member.id());
  if (earlier_.size() < kUptimeCandidatesMax) earlier_.push_back(member.id());
}

// Asks the next member in `earlier_` for its uptime, over TCP, because UDP acks do not carry it.
void Recall::AskUptime() {
  std::erase_if(earlier_,
                [this](const HostId& id) { return !view_.Has(id) || !view_.Find(id)->is_up(); });
  if (earlier_.empty()) return;
  prober_.Probe(
      *view_.Find(earlier_.front()),
      {.kind = ProbeKind::kConfirm, .paths = Prober::Paths::kOwnAtOnce, .needs_stream = true});
  std::rotate(earlier_.begin(), earlier_.begin() + 1, earlier_.end());
}

void Recall::OnUptime(const HostId& id, uint64_t running_ms) {
  if (std::erase(earlier_, id) == 0) return;
  const Duration needed = turn_.now - turn_.started + turn_.options.recall_patience();
  if (running_ms == 0 || running_ms > static_cast<uint64_t>(needed.millis())) ForgetAwaited();
}

// If a peer that saves its member list no longer knows us, the cluster kept running without us.
void Recall::OnWelcome(const wire::StreamMessage& answer) {
  const auto peer = remembered_.find(answer.sender);
  if (answer.epoch_known != 0 || peer == remembered_.end() || !peer->second) return;
  const wire::Update* now = FindBy(answer.updates, &wire::Update::id, answer.sender);
  if (now && now->attributes && HasMemory(*now->attributes)) ForgetAwaited();
}

void Recall::OnRefusal(const Address& address) {
  const HostId id = book_.IdAt(address);
  const MemberView* member = view_.Find(id);
  // A refusal at a member's previous address does not show whether its agent is running.
  if (id.is_zero() || (member != nullptr && member->attributes().address != address)) return;
  network_.OnRefusal(id, address);
  const auto found = former_.find(id);
  if (found == former_.end() || !wire::MayStillRun(found->second.reason)) return;
  Count(found->second, -1);
  found->second.reason = wire::Unconfirmed(wire::Reason::kProcessGone);
  Count(found->second, +1);
}

// ---- Claims ----

// The update uses the previous epoch, so that any other information about the member overrides it.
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
    forgotten.since_us = (turn_.now - Duration::Seconds(claim.age_s)).micros();
    book_.OnExpired(forgotten);
  }
  // If the table accepted the update, OnChange() has already removed the entry.
  if (const auto rest = former_.extract(claim.id)) Count(rest.mapped(), -1);
}

void Recall::GiveUp(const HostId& id) {
  const auto found = former_.find(id);
  if (found != former_.end()) State(found->second, wire::State::kFailed, found->second.reason);
}

void Recall::AnnounceReplaced() {
  const MemberTable& table = view_.table();
  for (const wire::Update* member : Awaited()) {
    const wire::Attributes& held = *member->attributes;
    const auto replaces = [&](uint32_t index) {
      const bool is_new_host = index != 0 && !remembered_.contains(table[index].id());
      return IsSuccessor(table[index].attributes(), is_new_host, held);
    };
    if (std::ranges::any_of(table.FindByName(held.name), replaces) ||
        std::ranges::any_of(table.FindByAddress(held.address), replaces)) {
      State(*member, wire::State::kLeft, wire::Reason::kReplaced);
    }
  }
}

bool Recall::HasLowestId() const {
  return std::ranges::none_of(view_.table().all(), [this](const MemberView& member) {
    return member.is_up() && member.id() < turn_.identity.id;
  });
}

void Recall::Run() {
  if (turn_.now < next()) return;
  look_at_ = TimePoint::Never();
  if (former_.empty()) return remembered_.clear();
  AskUptime();
  if (earlier_.empty()) AnnounceReplaced();
  const TimePoint end = turn_.started + turn_.options.recall_patience() +
                        (HasLowestId() ? Duration() : turn_.options.tolerance);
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
