#include "src/core/members/member_table.h"

#include <algorithm>
#include <compare>
#include <iterator>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "src/base/check.h"
#include "src/base/hash.h"
#include "src/base/lookup_map.h"
#include "src/core/common/seeded_bug.h"
#include "src/core/members/rtt.h"
#include "src/wire/attributes.h"

namespace muster::core {
namespace {

using wire::State;

// Users hear that an absent member will be back at another time, if it differs by this much.
constexpr Duration kNewsOfReturn = Duration::Seconds(1);

// When the verdict of a claim was given.
int64_t VerdictTime(TimePoint now, const wire::Update& update) {
  return (now - Duration::Seconds(update.age_s)).micros();
}

int Sign(std::strong_ordering order) { return order < 0 ? -1 : order > 0 ? 1 : 0; }

bool HasForeignListener(const wire::Update& update) {
  return wire::CauseOf(update.reason) == wire::Reason::kHostUnreachable &&
         update.detail == wire::kForeignListener;
}

}  // namespace

int CompareClaims(const Claim& a, const Claim& b) {
  std::strong_ordering order = a.incarnation <=> b.incarnation;
  if (HasBug(SeededBug::kIgnoresEpoch)) order = a.incarnation.counter() <=> b.incarnation.counter();
  if (HasBug(SeededBug::kRevives) && order == 0 && a.state != b.state) {
    if (a.state == State::kAlive && b.state == State::kFailed) return 1;
    if (b.state == State::kAlive && a.state == State::kFailed) return -1;
  }
  return Sign(order != 0 ? order : a.state <=> b.state);
}

int CompareAttributes(const wire::Attributes& a, const wire::Attributes& b) {
  const auto fields = [](const wire::Attributes& of) {
    return std::tie(of.name, of.address, of.tags, of.boot, of.tolerance_ms, of.notes,
                    of.restart_grace_ms, of.agent, of.more);
  };
  return Sign(fields(a) <=> fields(b));
}

wire::Update MemberView::ToUpdate(bool full) const {
  wire::Update update;
  update.id = id();
  update.incarnation = incarnation;
  update.state = state;
  update.attributes_hash = attributes_hash();
  if (full && update.attributes_hash != 0) update.attributes = attributes();
  update.reason = reason;
  return update;
}

uint64_t LiveHash(const MemberView& member) {
  const uint64_t hash = HashCombine(member.id().Hash(), member.incarnation.raw());
  return HashCombine(hash, member.attributes_hash());
}

uint64_t CellHash(const MemberView& member) {
  const uint64_t hash = LiveHash(member);
  if (!member.is_tombstone()) return hash;
  return HashCombine(hash, static_cast<uint64_t>(member.state));
}

MemberTable::MemberTable(RecordPool* pool, size_t up_max, size_t tombstones_max)
    : pool_(pool), up_max_(up_max), tombstones_max_(tombstones_max) {}

const MemberView* MemberTable::Find(const HostId& id) const {
  const int64_t index = IndexOf(id);
  return index < 0 ? nullptr : &members_[static_cast<size_t>(index)];
}

int64_t MemberTable::IndexOf(const HostId& id) const {
  // One packet looks up the same member many times.
  if (last_found_ < members_.size()) {
    const HostId& last = members_[last_found_].id();
    if (last == id || (!id.is_whole() && last.hi == id.hi)) {
      return static_cast<int64_t>(last_found_);
    }
  }
  const int64_t index = index_.Find(id, members_);
  if (index >= 0) last_found_ = static_cast<size_t>(index);
  return index;
}

int64_t MemberTable::IndexBelow(wire::Level wanted) const {
  if (level() >= wanted) return -1;
  for (size_t i = 0; i < size(); ++i) {
    const MemberView& member = (*this)[i];
    if (member.level() < wanted && !member.has_left()) return static_cast<int64_t>(i);
  }
  return -1;
}

void MemberTable::Count(const MemberView& member, int sign) {
  const auto unit = static_cast<uint64_t>(static_cast<int64_t>(sign));
  counts_[static_cast<size_t>(member.state)] += unit;
  if (member.is_nameless()) nameless_[static_cast<size_t>(member.state)] += unit;
  if (!member.has_left()) of_level_[static_cast<size_t>(member.level())] += unit;
  wire::ViewCell& cell = member.is_tombstone() ? tombstone_cell_ : view_cell_;
  cell.hash += CellHash(member) * unit;  // a wrapping sum: independent of order, undone by -1
  cell.count += static_cast<uint32_t>(unit);
  if (!member.is_tombstone()) return;
  if (sign > 0) by_age_.emplace(member.since_us, member.id().hi);
  if (sign < 0) by_age_.erase({member.since_us, member.id().hi});
}

void MemberTable::Changed(bool visible) {
  ++revision_;
  if (visible) ++version_;
}

MemberTable::Lesson MemberTable::Learn(const MemberView& held, const wire::Update& update) {
  const bool known = held.record->hash != 0;
  Lesson lesson;
  lesson.outdated = held.outdated;
  if (update.incarnation < held.incarnation) {
    lesson.replaces = !known && update.attributes.has_value();
    if (lesson.replaces) lesson.outdated = true;
    lesson.wanted = !known && !update.attributes.has_value() && update.attributes_hash != 0;
    return lesson;
  }
  const bool raised = update.incarnation > held.incarnation;
  if (update.attributes.has_value()) {
    lesson.replaces = raised || !known || held.outdated ||
                      CompareAttributes(*update.attributes, held.attributes()) > 0;
    // The same record, by way of an older agent.
    if (update.attributes_hash == held.record->hash && wire::LacksMore(*update.attributes)) {
      lesson.replaces = false;
    }
    lesson.outdated = false;
    return lesson;
  }
  if (update.attributes_hash == held.record->hash) {
    lesson.outdated = false;
  } else {
    if (raised) lesson.outdated = known;
    lesson.wanted = update.attributes_hash != 0;
  }
  return lesson;
}

Change MemberTable::Apply(TimePoint now, const wire::Update& update) {
  const int64_t found = IndexOf(update.id);
  if (found < 0) return Add(now, update);

  Change change;
  change.index = static_cast<uint32_t>(found);
  MemberView& member = members_[change.index];
  change.from = change.to = member.state;
  const int order =
      CompareClaims({update.incarnation, update.state}, {member.incarnation, member.state});
  const Lesson lesson = Learn(member, update);
  change.wants_attributes = lesson.wanted;
  if (order > 0 && !MemberView::IsTombstone(update.state) && member.record->hash == 0 &&
      !lesson.replaces) {
    change.kind = Change::Kind::kUnknownAttributes;
    return change;
  }

  if (order > 0 && update.state != member.state) change.before = member;
  const uint64_t hash_before = view_cell_.hash;
  const bool has_new_record = lesson.replaces && *update.attributes != member.attributes();
  if (has_new_record) Unlist(change.index);
  Count(member, -1);
  member.outdated = lesson.outdated;
  if (has_new_record) {
    change.is_new_run =
        member.record->hash != 0 && update.attributes->boot != member.attributes().boot;
    member.record = pool_->Intern(update.id, *update.attributes);
    change.attributes_changed = true;
  }
  if (order > 0) {
    const TimePoint was_back_at = BackAt(update.id);
    Raise(now, update, &member);
    if (change.from == State::kAway && member.state == State::kAway) {
      const TimePoint back_at = BackAt(update.id);
      const Duration later = std::max(back_at, was_back_at) - std::min(back_at, was_back_at);
      change.attributes_changed |= later >= kNewsOfReturn;
    }
  } else if (order == 0 && member.is_tombstone()) {
    member.since_us = std::min(member.since_us, VerdictTime(now, update));
  }
  Count(member, +1);
  if (has_new_record) List(change.index);
  if (HasBug(SeededBug::kStaleCell) && change.attributes_changed) view_cell_.hash = hash_before;

  change.to = member.state;
  if (change.to != change.from) {
    change.kind = Change::Kind::kState;
  } else if (change.attributes_changed) {
    change.kind = Change::Kind::kAttributes;
  } else if (order != 0) {
    change.kind = order > 0 ? Change::Kind::kRaised : Change::Kind::kStale;
  }
  if (change.to != change.from || change.attributes_changed) {
    Changed(change.from != State::kPruned || change.to != State::kPruned);
  }
  if (change.to != change.from) change.evicted = EvictBeyondLimit(&change.index);
  return change;
}

// Takes the incarnation and state of a higher claim.
void MemberTable::Raise(TimePoint now, const wire::Update& update, MemberView* member) {
  const bool is_tombstone = MemberView::IsTombstone(update.state);
  if (member->state == State::kLeft && update.state == State::kPruned) {
    // Hiding a tombstone is no new verdict, so its age stays.
    member->since_us = std::min(member->since_us, VerdictTime(now, update));
  } else if (is_tombstone) {
    member->since_us = VerdictTime(now, update);
  } else if (update.state != member->state) {
    member->since_us = now.micros();
  }
  if (is_tombstone) member->health = 0;
  member->incarnation = update.incarnation;
  member->state = update.state;
  member->reason = update.reason;
  member->has_foreign_listener = HasForeignListener(update);
  NoteAbsence(now, update);
}

void MemberTable::NoteAbsence(TimePoint now, const wire::Update& update) {
  if (update.state == State::kAway) {
    back_at_[update.id] = now + std::min(Duration::Millis(update.away_ms), kAwayMax);
  } else {
    back_at_.Erase(update.id);
  }
}

TimePoint MemberTable::BackAt(const HostId& id) const {
  const TimePoint* at = back_at_.Find(id);
  return at == nullptr ? TimePoint::Never() : *at;
}

Change MemberTable::Add(TimePoint now, const wire::Update& update) {
  Change change;
  change.from = change.to = update.state;
  if (IndexOf(update.id.Half()) >= 0) {
    change.kind = Change::Kind::kHalfTaken;
    return change;
  }
  MemberView member;
  member.incarnation = update.incarnation;
  member.state = update.state;
  member.reason = update.reason;
  member.has_foreign_listener = HasForeignListener(update);
  change.wants_attributes = !update.attributes.has_value() && update.attributes_hash != 0;
  if (member.is_tombstone()) {
    member.since_us = VerdictTime(now, update);
    if (tombstone_count() >= tombstones_max_) {
      const int64_t oldest = OldestTombstone(0);
      if (oldest < 0 || member.since_us <= members_[static_cast<size_t>(oldest)].since_us) {
        change.kind = Change::Kind::kFull;
        return change;
      }
      change.evicted = members_[static_cast<size_t>(oldest)].record;
      Remove(static_cast<uint32_t>(oldest));
    }
  } else {
    member.since_us = now.micros();
    if (!update.attributes.has_value()) {
      change.kind = Change::Kind::kUnknownAttributes;
      return change;
    }
    if (up_count() + count(State::kAway) + count(State::kLeaving) >= up_max_) {
      change.kind = Change::Kind::kFull;
      return change;
    }
  }
  member.record = pool_->Intern(update.id, update.attributes.value_or(wire::Attributes()));
  change.kind = Change::Kind::kAdded;
  change.index = static_cast<uint32_t>(members_.size());
  Append(std::move(member));
  NoteAbsence(now, update);
  return change;
}

void MemberTable::Reserve(size_t capacity) {
  if (capacity <= members_.capacity()) return;
  members_.reserve(capacity);
  index_.Rebuild(capacity, members_);
}

void MemberTable::Append(MemberView member) {
  // Grow by an eighth, not to double the size: an entry must not cost more than 48 bytes on
  // average.
  if (members_.size() == members_.capacity()) {
    Reserve(members_.size() + std::max<size_t>(members_.size() / 8, 8));
  }
  members_.push_back(std::move(member));
  index_.Insert(members_.size() - 1, members_);
  List(members_.size() - 1);
  Count(members_.back(), +1);
  Changed(members_.back().state != State::kPruned);
}

void MemberTable::CopyFrom(const MemberTable& other) {
  MUSTER_CHECK(size() == 1 && other.pool_ == pool_ && other.size() <= up_max_);
  MUSTER_CHECK(other.count(State::kAlive) == other.size());
  const int64_t found = other.IndexOf(self().id());
  MUSTER_CHECK(found >= 0);
  const size_t own = static_cast<size_t>(found);
  MUSTER_CHECK(other[own].record.get() == self().record.get() &&
               other[own].incarnation == self().incarnation);
  members_ = std::vector<MemberView>(other.members_);  // no spare room: the next Append makes it
  index_ = other.index_;
  by_name_ = {};
  by_address_ = {};
  if (own != 0) {
    index_.Swap(0, own, members_);
    std::swap(members_[0], members_[own]);
  }
  std::copy(std::begin(other.counts_), std::end(other.counts_), std::begin(counts_));
  of_level_ = other.of_level_;
  view_cell_ = other.view_cell_;
  Changed(true);
}

void MemberTable::Remove(uint32_t index) {
  MUSTER_CHECK(index != 0 && index < members_.size() && members_[index].is_tombstone());
  Changed(members_[index].state != State::kPruned);
  Count(members_[index], -1);
  Unlist(index);
  index_.Erase(index, members_);
  const size_t last = members_.size() - 1;
  if (index != last) {
    index_.Move(last, index, members_);
    Unlist(last);
    members_[index] = std::move(members_[last]);
  }
  members_.pop_back();
  if (index != last) List(index);
}

RecordHandle MemberTable::EvictBeyondLimit(uint32_t* index) {
  if (!members_[*index].is_tombstone() || tombstone_count() <= tombstones_max_) return {};
  const int64_t oldest = OldestTombstone(*index);
  if (oldest < 0) return {};
  RecordHandle evicted = members_[static_cast<size_t>(oldest)].record;
  const bool moves = *index == members_.size() - 1;
  Remove(static_cast<uint32_t>(oldest));
  if (moves) *index = static_cast<uint32_t>(oldest);
  return evicted;
}

int64_t MemberTable::OldestTombstone(size_t spared) const {
  for (const auto& [since_us, half] : by_age_) {
    const int64_t index = IndexOf({half, 0});
    if (index != 0 && std::cmp_not_equal(index, spared)) return index;
  }
  return -1;
}

void MemberTable::AddRttSample(uint32_t index, Duration rtt) {
  core::AddRttSample(rtt, &members_[index]);
}

size_t MemberTable::BytesUsed() const {
  return sizeof(*this) + members_.capacity() * sizeof(MemberView) + index_.BytesUsed() +
         by_name_.BytesUsed() + by_address_.BytesUsed();
}

// ---- Names and addresses ----

void MemberTable::List(size_t index) {
  by_name_.Insert(index, members_);
  by_address_.Insert(index, members_);
}

void MemberTable::Unlist(size_t index) {
  by_name_.Erase(index, members_);
  by_address_.Erase(index, members_);
}

std::vector<uint32_t> MemberTable::OnlyLive(std::vector<uint32_t> indices) const {
  std::erase_if(indices, [this](uint32_t i) { return members_[i].is_tombstone(); });
  return indices;
}

std::vector<uint32_t> MemberTable::FindByName(std::string_view name) const {
  return OnlyLive(AllNamed(name));
}

std::vector<uint32_t> MemberTable::FindByAddress(const Address& address) const {
  return OnlyLive(AllAt(address));
}

std::string MemberTable::DisplayName(size_t index) const {
  const MemberView& member = members_[index];
  const std::string& name = member.attributes().name;
  const bool plain = member.is_tombstone()
                         ? !name.empty()
                         : by_name_.FindFirst(name, members_) == static_cast<int64_t>(index);
  return plain ? name : name + "~" + member.id().ToHexPrefix(4);
}

std::vector<uint32_t> MemberTable::WithNamesakes(const std::vector<uint32_t>& among) const {
  // How many live members have each name.
  LookupMap<std::string_view, size_t> counts;
  for (const uint32_t i : among) counts[members_[i].attributes().name] = 0;
  if (by_name_.is_sorted()) {
    for (const uint32_t i : among) {
      const std::string& name = members_[i].attributes().name;
      if (counts[name] == 0) counts[name] = FindByName(name).size();
    }
  } else {
    for (const MemberView& member : members_) {
      if (member.is_tombstone()) continue;
      if (size_t* count = counts.Find(member.attributes().name); count != nullptr) ++*count;
    }
  }
  std::vector<uint32_t> shared;
  for (const uint32_t i : among) {
    const size_t own = members_[i].is_tombstone() ? 0 : 1;
    if (counts[members_[i].attributes().name] > own) shared.push_back(i);
  }
  return shared;
}

}  // namespace muster::core
