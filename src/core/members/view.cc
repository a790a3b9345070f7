#include "src/core/members/view.h"

#include <algorithm>

#include "src/base/check.h"

namespace muster::core {
namespace {

// If there are too many tombstones, a new one removes the oldest. Those of unknown members do so at
// most this often, so that a flood of them cannot wash out the list.
constexpr Duration kEvictEvery = Duration::Millis(10);
// In a table up to this size, drawing members at random walks the whole table.
constexpr size_t kWalkBelow = 64;

}  // namespace

View::View(Turn* turn, RecordPool* pool, Claims* claims)
    : Part(turn),
      claims_(*claims),
      pool_(pool),
      table_(pool, static_cast<size_t>(turn->options.members_max),
             static_cast<size_t>(turn->options.tombstones_max)) {
  table_.Reserve(static_cast<size_t>(turn->options.members_expected));
  const Change added =
      table_.Apply(turn_.now, Own(Incarnation::Of(turn_.identity.epoch, 0), wire::State::kAlive));
  MUSTER_CHECK(added.kind == Change::Kind::kAdded && added.index == 0);
}

const MemberView* View::FindOther(const HostId& id) const {
  const MemberView* member = Find(id);
  return member == &table_.self() ? nullptr : member;
}

bool View::IsAt(const HostId& id, const Address& address) const {
  const MemberView* member = Find(id);
  return member != nullptr && !member->attributes().name.empty() &&
         member->attributes().address == address;
}

wire::Level View::LevelOf(const HostId& id) const {
  const MemberView* member = Find(id);
  return member == nullptr ? wire::Level::kFirst : member->level();
}

Source View::OnStream(const HostId& sender, const Address& peer, bool is_answer) const {
  const MemberView* member = Find(sender);
  const Address address = member == nullptr ? Address() : member->attributes().address;
  const bool is_known = address.is_set() && address.WithPort(0) == peer.WithPort(0);
  return {.sender = sender,
          .from = is_known ? address : peer,
          .known = is_known,
          .answered = is_answer,
          .on_stream = true};
}

// ---- Drawing ----

const MemberView* View::DrawOne(const HostId& avoid) const {
  const size_t n = table_.size();
  if (n < 2) return nullptr;
  const auto fits = [&](size_t i) {
    const MemberView& member = table_[i];
    return i != 0 && member.is_up() && member.id() != avoid;
  };
  for (int tries = 0; tries < 8; ++tries) {
    const size_t i = 1 + turn_.rng.Below(n - 1);
    if (fits(i)) return &table_[i];
  }
  const size_t start = turn_.rng.Below(n);
  for (size_t step = 0; step < n; ++step) {
    const size_t i = (start + step) % n;
    if (fits(i)) return &table_[i];
  }
  return nullptr;
}

std::vector<const MemberView*> View::Draw(size_t count, const HostId& avoid) const {
  std::vector<const MemberView*> drawn;
  // Random tries would not find all members that are up, least of all among many tombstones.
  if (table_.size() <= kWalkBelow || count >= others_up()) {
    for (size_t i = 1; i < table_.size(); ++i) {
      if (table_[i].is_up() && table_[i].id() != avoid) drawn.push_back(&table_[i]);
    }
    turn_.rng.Shuffle(&drawn);
    if (drawn.size() > count) drawn.resize(count);
    return drawn;
  }
  for (size_t tries = 0; tries < count * 4 && drawn.size() < count; ++tries) {
    const MemberView* member = DrawOne(avoid);
    if (member == nullptr) break;
    if (std::find(drawn.begin(), drawn.end(), member) == drawn.end()) drawn.push_back(member);
  }
  return drawn;
}

// ---- Claims in ----

bool View::AreTombstonesFull() const {
  return table_.tombstone_count() >= static_cast<size_t>(turn_.options.tombstones_max);
}

// Only the member itself, or a table that we asked for, proves an epoch.
uint64_t View::HearsayOf(const wire::Update& claim, const Source& source) const {
  if (source.answered && (source.on_stream || source.sender == claim.id)) return 0;
  const MemberView* member = table_.Find(claim.id);
  if (member == nullptr) return claim.incarnation.epoch();
  const uint64_t known = member->incarnation.epoch();
  return member->hearsay_epochs + std::max(claim.incarnation.epoch(), known) - known;
}

// After a cut, a suspicion and its verdict arrive together, so the member had no time to refute.
bool View::IsUnwarned(const MemberView& member, const Source& source) const {
  if (member.state != wire::State::kSuspect) return member.state == wire::State::kAlive;
  const TimePoint* const silent_since = SilentSince(member.id());
  const bool was_late =
      source.is_detoured ||
      (silent_since != nullptr && member.since() - *silent_since > turn_.options.tolerance / 2);
  return was_late && turn_.now - member.since() < turn_.options.period;
}

View::Admission View::Admit(const wire::Update& claim, const Source& source) const {
  if (claim.incarnation.epoch() >= Incarnation::kEpochMax) return Admission::kEpochMax;
  const MemberView* member = table_.Find(claim.id);
  if (HearsayOf(claim, source) > turn_.options.epoch_jump_max) return Admission::kEpochFar;
  const bool is_up = !MemberView::IsTombstone(claim.state);
  // Anybody can send one datagram in a member's name. So the member is asked whether it knows the
  // record, before we probe a new address or tell others of it.
  const bool is_vouched_for = source.answered || (source.on_stream && source.known);
  const bool is_new_address =
      member == nullptr ||
      (claim.attributes.has_value() && claim.incarnation > member->incarnation &&
       claim.attributes->address != member->attributes().address);
  if (is_up && is_new_address && !is_vouched_for) return Admission::kWantRecord;
  if (member == nullptr) {
    if (is_up) {
      const bool is_short = !claim.attributes.has_value() && claim.attributes_hash != 0;
      return is_short ? Admission::kWantRecord : Admission::kMerge;
    }
    // It is older than we keep tombstones.
    if (Duration::Seconds(claim.age_s) >= turn_.options.tombstone_for) return Admission::kIgnore;
    const bool may_evict = turn_.now >= next_eviction_;
    return AreTombstonesFull() && !may_evict ? Admission::kTableFull : Admission::kMerge;
  }
  // We heard of no suspicion before: a partition healed, or the rumour is late or false.
  const bool is_sudden =
      claim.state == wire::State::kFailed && IsUnwarned(*member, source) &&
      CompareClaims({claim.incarnation, claim.state}, {member->incarnation, member->state}) > 0;
  return is_sudden ? Admission::kChallenge : Admission::kMerge;
}

Change View::Merge(const wire::Update& claim, const Source& source) {
  const bool would_evict = AreTombstonesFull() && MemberView::IsTombstone(claim.state) &&
                           table_.Find(claim.id) == nullptr;
  if (would_evict) next_eviction_ = turn_.now + kEvictEvery;
  const uint64_t hearsay = HearsayOf(claim, source);
  const Change change = table_.Apply(turn_.now, claim);
  if (change.evicted) Forget(change.evicted->id);
  if (change.kind == Change::Kind::kFull) turn_.Reject(wire::Reject::kTableFull);
  if (change.kind == Change::Kind::kHalfTaken) turn_.Reject(wire::Reject::kState);
  if (change.is_news()) {
    table_.SetHearsay(change.index, static_cast<uint16_t>(std::min<uint64_t>(hearsay, UINT16_MAX)));
    NoteChange(change, claim);
  }
  return change;
}

void View::ProveEpoch(const HostId& id, uint64_t epoch) {
  const int64_t index = table_.IndexOf(id);
  if (index < 0) return;
  const auto position = static_cast<uint32_t>(index);
  if (table_[position].incarnation.epoch() == epoch) table_.SetHearsay(position, 0);
}

void View::NoteChange(const Change& change, const wire::Update& claim) {
  const MemberView& member = table_[change.index];
  const HostId& id = member.id();
  const bool has_moved = change.kind == Change::Kind::kAdded || change.from != change.to;
  if (member.state == wire::State::kAlive) {
    verdicts_.Erase(id);
  } else if (has_moved) {
    verdicts_[id] = {claim.by, claim.reason, claim.detail};
  }
  if (change.index == 0) return;
  EndLater(change);
  if (member.is_tombstone()) {
    tombstones_.Set(id, member.since() + turn_.options.tombstone_for);
    if (member.has_left() && !member.is_nameless()) ReapFormerSelves(member);
  } else {
    tombstones_.Clear(id);
  }
}

const MemberView* View::LastToLeave(const std::string& name) const {
  const auto start = [](const MemberView& each) {
    return std::pair(each.attributes().boot, each.id());
  };
  const MemberView* last = nullptr;
  for (const uint32_t index : table_.AllNamed(name)) {
    const MemberView& each = table_[index];
    if (each.has_left() && (last == nullptr || start(each) > start(*last))) last = &each;
  }
  return last;
}

// Each stays until gossip has told of its leave. An eviction stays, so that new members learn it.
void View::ReapFormerSelves(const MemberView& changed) {
  const MemberView* const last = LastToLeave(changed.attributes().name);
  for (const uint32_t index : table_.AllNamed(changed.attributes().name)) {
    const MemberView& each = table_[index];
    if (index == 0 || &each == last || !each.has_left() || each.reason == wire::Reason::kEvicted)
      continue;
    const TimePoint heard = &each == &changed ? turn_.now : each.since();
    tombstones_.Set(each.id(), std::max(turn_.now, heard + turn_.options.period));
  }
}

// `leaving` and `away` end by themselves.
void View::EndLater(const Change& change) {
  const MemberView& member = table_[change.index];
  if (member.state == wire::State::kAway) {
    // The news that it is back may take a moment.
    ending_.Set(member.id(), table_.BackAt(member.id()) + turn_.options.period);
  } else if (member.state != wire::State::kLeaving) {
    ending_.Clear(member.id());
  } else if (change.from != wire::State::kLeaving || !ending_.contains(member.id())) {
    ending_.Set(member.id(), turn_.now + turn_.options.leaving_for);
  }
}

// ---- Claims out ----

wire::Update View::Own(Incarnation incarnation, wire::State state) const {
  wire::Update claim;
  claim.id = turn_.identity.id;
  claim.incarnation = incarnation;
  claim.state = state;
  claim.attributes_hash = wire::AttributesHash(turn_.identity.attributes);
  claim.attributes = turn_.identity.attributes;
  return claim;
}

wire::Update View::ClaimOn(const MemberView& member, wire::State state, wire::Reason reason) const {
  wire::Update claim = member.ToUpdate(false);
  claim.state = state;
  claim.reason = reason;
  claim.by = turn_.self_tag();
  if (state >= wire::State::kLeft)
    claim.incarnation = std::max(claim.incarnation, claim.incarnation.Barred());
  return claim;
}

MemberView View::Entry(const wire::Update& claim) const {
  MemberView entry;
  entry.record = pool_->Intern(claim.id, *claim.attributes);
  entry.incarnation = claim.incarnation;
  return entry;
}

wire::Update View::Told(const MemberView& member, bool is_full) const {
  if (withheld_at_ && &member == &table_.self() && member.is_up())
    return withheld_at_->ToUpdate(is_full);
  wire::Update claim = member.ToUpdate(is_full);
  if (const Verdict* verdict = verdicts_.Find(claim.id)) {
    claim.by = verdict->by;
    claim.reason = verdict->reason;
    claim.detail = verdict->detail;
  }
  if (member.is_tombstone()) {
    const Duration age = turn_.now - member.since();
    claim.age_s = static_cast<uint32_t>(std::clamp<int64_t>(age.seconds(), 0, UINT32_MAX));
  }
  if (claim.state == wire::State::kAway) {
    const Duration rest = table_.BackAt(claim.id) - turn_.now;
    claim.away_ms = static_cast<uint32_t>(std::max<int64_t>(rest.millis(), 0));
  }
  if (claim.state == wire::State::kSuspect) {
    if (const TimePoint* since = SilentSince(claim.id)) {
      claim.elapsed_ms =
          static_cast<uint32_t>(std::clamp<int64_t>((turn_.now - *since).millis(), 1, 3'600'000));
    }
  }
  return claim;
}

void View::AppendFor(wire::Level reader, const MemberView& member, bool is_full,
                     std::string* pieces, const wire::CommonAttributes* common) const {
  wire::EncodeUpdate(wire::ForLevel(Told(member, is_full), reader), pieces, common);
}

void View::AppendOwn(wire::Level reader, std::string* pieces) const {
  const MemberView& self = table_.self();
  wire::EncodeUpdate(wire::ForLevel(self.is_up() ? self.ToUpdate(true) : Told(self, true), reader),
                     pieces);
}

void View::AppendShort(const HostId& id, std::string* pieces) const {
  const MemberView* member = Find(id);
  if (member == nullptr) return;
  wire::EncodeShortUpdate(wire::ForLevel(Told(*member, false), table_.level()), pieces);
}

void View::AppendAccusation(const HostId& id, std::string* pieces, bool on_stream) const {
  const MemberView* member = FindOther(id);
  if (member == nullptr || member->state == wire::State::kAlive) return;
  // The member may be back with an older version than we know of.
  const wire::Update claim = wire::ForLevel(Told(*member, false), wire::Level::kFirst);
  on_stream ? wire::EncodeUpdate(claim, pieces) : wire::EncodeShortUpdate(claim, pieces);
}

// ---- Facts beside claims ----

void View::NoteHealth(const HostId& id, uint8_t health) {
  const int64_t index = table_.IndexOf(id);
  if (index > 0) table_.SetHealth(static_cast<uint32_t>(index), health);
}

void View::NoteRoundTrip(const HostId& id, Duration rtt) {
  const int64_t index = table_.IndexOf(id);
  if (index > 0) table_.AddRttSample(static_cast<uint32_t>(index), rtt);
}

void View::SetOwnHealth(int score) {
  if (score == table_.self().health) return;
  turn_.out.set_health(score);
  table_.SetHealth(0, static_cast<uint8_t>(score));
  turn_.out.effects().AddEvent(EventType::kSelfHealth).value = static_cast<uint64_t>(score);
}

// ---- Time ----

void View::Forget(const HostId& id) {
  tombstones_.Clear(id);
  verdicts_.Erase(id);
}

void View::Run() {
  HostId id;
  while (ending_.PopDue(turn_.now, &id)) {
    const MemberView* member = FindOther(id);
    if (member == nullptr) continue;
    wire::Update end = Told(*member, false);
    const bool was_away = end.state == wire::State::kAway;
    end.state = was_away ? wire::State::kSuspect : wire::State::kLeft;
    end.reason = was_away ? wire::Reason::kNotBack : wire::Reason::kLeft;
    if (was_away) end.by = turn_.self_tag();
    end.away_ms = 0;
    end.detail = 0;
    claims_.State(end);
  }
  while (tombstones_.PopDue(turn_.now, &id)) {
    const int64_t index = table_.IndexOf(id);
    MUSTER_CHECK(index > 0);
    const MemberView tombstone = table_[static_cast<size_t>(index)];
    // A host that may be cut off would take itself for the whole cluster.
    if (others_up() == 0 && tombstone.state == wire::State::kFailed &&
        wire::MayStillRun(tombstone.reason)) {
      tombstones_.Set(
          id, turn_.now + std::min(turn_.options.tombstone_for, turn_.options.probation_min));
      continue;
    }
    table_.Remove(static_cast<uint32_t>(index));
    Forget(id);
    claims_.Expired(tombstone);
  }
}

void View::Check() const {
  MUSTER_CHECK(table_.self().id() == turn_.identity.id);
  MUSTER_CHECK(table_.self().incarnation.epoch() == turn_.identity.epoch);
  size_t ending = 0;
  size_t tombstones = 0;
  for (size_t i = 1; i < table_.size(); ++i) {
    const MemberView& member = table_[i];
    const bool ends = member.state == wire::State::kAway || member.state == wire::State::kLeaving;
    ending += ends ? 1 : 0;
    tombstones += member.is_tombstone() ? 1 : 0;
    MUSTER_CHECK(ending_.contains(member.id()) == ends);
    MUSTER_CHECK(tombstones_.contains(member.id()) == member.is_tombstone());
  }
  MUSTER_CHECK(ending_.size() == ending && tombstones_.size() == tombstones);
  MUSTER_CHECK(HasAll(verdicts_) && HasAll(silent_since_));
}

}  // namespace muster::core
