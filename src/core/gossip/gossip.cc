#include "src/core/gossip/gossip.h"

#include <algorithm>

#include "src/base/check.h"
#include "src/core/common/lists.h"
#include "src/core/common/seeded_bug.h"

namespace muster::core {
namespace {

// After this time a missing record is requested again. If that fails too, a table exchange brings
// it.
constexpr Duration kPullAgain = Duration::Millis(300);
constexpr size_t kPullsMax = 256;  // bounds what forged claims can cause
// An older tombstone of an unknown member is no news. Only table exchanges bring it.
constexpr uint32_t kNewsSeconds = 60;

}  // namespace

Gossip::Gossip(Turn* turn, const View& view, PiecePool* pieces)
    : Part(turn),
      view_(view),
      rumours_(pieces),
      bytes_(turn->options.gossip_bytes_per_second, turn->options.gossip_burst_bytes, turn->now),
      last_push_(turn->now - turn->options.push_interval) {}

// ---- Rumours out ----

bool Gossip::TellChange(const Change& change, const wire::Update& claim, const HostId& source,
                        std::vector<RecordToSend>* untold) {
  const MemberView& member = view_.table()[change.index];
  const bool is_new = change.kind == Change::Kind::kAdded;
  if (is_new && member.is_tombstone() && claim.age_s > kNewsSeconds) return true;
  const bool has_new_attributes = is_new || change.attributes_changed;
  // Others ask for the record of a member that they do not know (View::Admit).
  const bool is_full =
      has_new_attributes && !(is_new && member.is_up()) && !member.attributes().name.empty();
  switch (member.state) {
    case wire::State::kAlive:
      break;
    case wire::State::kSuspect:
      return Tell(member, RumourClass::kSuspicion, is_full, source);
    default:
      return Tell(member, RumourClass::kVerdict, is_full, source);
  }
  if (untold != nullptr && change.index != 0 && untold->size() < turn_.options.subjects_max()) {
    rumours_.Drop(member.id());
    untold->push_back({member.id(), has_new_attributes && !member.attributes().name.empty()});
    return true;
  }
  return Tell(member, has_new_attributes ? RumourClass::kJoin : RumourClass::kRefutation, is_full,
              source);
}

bool Gossip::TellRecord(const RecordToSend& record, const HostId& source) {
  const MemberView* member = view_.FindOther(record.id);
  if (member == nullptr || member->state != wire::State::kAlive) return true;
  return Tell(*member, record.full ? RumourClass::kJoin : RumourClass::kRefutation, record.full,
              source);
}

bool Gossip::Tell(const MemberView& member, RumourClass rumour_class, bool is_full,
                  const HostId& source) {
  const HostId& id = member.id();
  encoded_.clear();
  if (is_full) {
    view_.AppendTold(member, true, &encoded_);
  } else {
    view_.AppendShort(id, &encoded_);
  }
  if (std::min(view_.table().level(), wire::LevelToRead(member.reason, member.attributes().notes)) >
      wire::Level::kFirst) {
    of_second_level_.insert(id);
  }
  const bool is_behind = rumours_.size() > static_cast<size_t>(turn_.options.queue_high);
  rumours_.Put(id, rumour_class, encoded_,
               is_behind ? turn_.options.copies_when_busy : turn_.options.copies, source);
  push_at_ = std::min(push_at_, std::max(turn_.now, last_push_ + turn_.options.push_gap_min));
  return !is_behind;
}

void Gossip::DropUnreadable(const HostId& reader) {
  if (of_second_level_.empty() || view_.LevelOf(reader) > wire::Level::kFirst) return;
  for (const HostId& id : of_second_level_) rumours_.Drop(id);  // table exchanges bring them
  of_second_level_.clear();
}

void Gossip::Fill(const HostId& to, size_t reserved) {
  DropUnreadable(to);
  if (const size_t room = turn_.out.Room(); room > 0) {
    rumours_.Fill(room, wire::limits::kUpdatesPerPacketMax - reserved, to, &turn_.out.pieces());
  }
}

bool Gossip::ReachesAll() const {
  return view_.others_up() <= static_cast<size_t>(turn_.options.copies);
}

void Gossip::Push() {
  if (!HasBug(SeededBug::kStuckDeadline) || !rumours_.empty()) push_at_ = TimePoint::Never();
  if (rumours_.empty()) return;
  last_push_ = turn_.now;
  // If there are enough copies for all members, tell all now: random draws could miss a member. The
  // source and the subject of a rumour do not get it, so two copies may go out with probes.
  const std::vector<const MemberView*> chosen = view_.Draw(
      ReachesAll() ? view_.others_up() : static_cast<size_t>(turn_.options.push_fanout), HostId());
  turn_.out.Draft(wire::PacketType::kGossip);
  std::string& pieces = turn_.out.pieces();
  const size_t room = turn_.out.Room();
  bool is_told = false;
  for (const MemberView* peer : chosen) {
    if (!bytes_.Take(turn_.now, static_cast<int64_t>(room))) {
      push_at_ = bytes_.AvailableAt(turn_.now, static_cast<int64_t>(room));
      return;
    }
    pieces.clear();
    DropUnreadable(peer->id());
    view_.AppendAccusation(peer->id(), &pieces);
    is_told |= rumours_.Fill(room - pieces.size(), wire::limits::kUpdatesPerPacketMax - 1,
                             peer->id(), &pieces) > 0;
    // Give back the bytes that were not used.
    bytes_.Force(turn_.now, static_cast<int64_t>(pieces.size()) - static_cast<int64_t>(room));
    if (!pieces.empty()) turn_.out.Send(peer->attributes().address);
  }
  // Some rumours are left that these peers must not get, because they are the source or the
  // subject. Such a rumour waits for the next arrival.
  const bool has_nobody_to_tell = !is_told && chosen.size() == view_.others_up();
  if (!rumours_.empty() && !has_nobody_to_tell) {
    push_at_ = std::min(push_at_, turn_.now + turn_.options.push_interval);
  }
}

// ---- Records in and out ----

void Gossip::WantRecord(const HostId& id, const Source& holder) {
  // A table exchange asks for records by itself.
  if (!holder.known || holder.on_stream || view_.Find(holder.sender) == nullptr) return;
  std::erase_if(pulls_, [this](const Pull& pull) {
    return pull.sequence != 0 && turn_.now - pull.at > kPullAgain;
  });
  if (FindBy(pulls_, &Pull::id, id) != nullptr || pulls_.size() >= kPullsMax) return;
  pulls_.push_back({id, holder.sender, holder.from, turn_.now});
}

void Gossip::WantMore(const HostId& id) {
  const MemberView* member = view_.Find(id);
  if (member == nullptr || !member->is_up() || !wire::LacksMore(member->attributes())) return;
  WantRecord(id, {.sender = id, .from = member->attributes().address, .known = true});
}

void Gossip::Flush() {
  for (size_t i = 0; i < pulls_.size(); ++i) {
    if (pulls_[i].sequence != 0) continue;
    const HostId from = pulls_[i].from;
    const auto is_in = [&from](const Pull& pull) {
      return pull.sequence == 0 && pull.from == from;
    };
    wire::Packet& packet = turn_.out.Draft(wire::PacketType::kPull);
    size_t end = i;
    for (; end < pulls_.size() && packet.wanted.size() < wire::limits::kPullIdsMax; ++end) {
      if (is_in(pulls_[end])) packet.wanted.push_back(pulls_[end].id);
    }
    const uint32_t sequence = turn_.out.Send(pulls_[i].address);
    for (size_t j = i; j < end; ++j) {
      if (is_in(pulls_[j])) pulls_[j].sequence = sequence;
    }
  }
}

bool Gossip::IsAnswer(const Source& source, const wire::Packet& packet) const {
  if (packet.type != wire::PacketType::kGossip || packet.answers == 0 || !source.known)
    return false;
  return std::any_of(pulls_.begin(), pulls_.end(), [&](const Pull& pull) {
    return pull.sequence == packet.answers && pull.from == source.sender;
  });
}

void Gossip::OnPull(const Source& source, const wire::Packet& pull) {
  if (!source.known || view_.Find(source.sender) == nullptr) {
    return turn_.Reject(wire::Reject::kUnsolicited);
  }
  turn_.out.Draft(wire::PacketType::kGossip).answers = pull.sequence;
  std::string& pieces = turn_.out.pieces();
  const size_t room = turn_.out.Room();
  const auto send = [&] {
    if (!turn_.bulk.Take(turn_.now, static_cast<int64_t>(pieces.size()))) return false;
    turn_.out.Send(source.from);
    return true;
  };
  for (const HostId& id : pull.wanted) {
    const MemberView* member = view_.Find(id);
    if (member == nullptr || member->attributes().name.empty()) continue;
    encoded_.clear();
    view_.AppendFor(view_.LevelOf(source.sender), *member, true, &encoded_);
    if (encoded_.size() > room) continue;  // a table exchange brings it
    if (pieces.size() + encoded_.size() > room) {
      if (!send()) return;
      pieces.clear();
    }
    pieces += encoded_;
  }
  if (!pieces.empty()) send();
}

// ---- Corrections ----

void Gossip::Correct(const Source& source, uint64_t its_epoch, size_t request_bytes) {
  if (turn_.is_leaving()) return;
  const MemberView* member = view_.Find(source.sender);
  if (member == nullptr) return;
  const bool is_wrong_about_us = source.is_misled && source.known;
  // A barred member cannot refute. It learns of the bar from acks to its own pings. Otherwise two
  // barred members would answer each other for ever.
  const bool is_held_down = member->is_tombstone() && its_epoch <= member->incarnation.epoch() &&
                            (member->has_left() || !member->incarnation.is_barred());
  if (!is_wrong_about_us && !is_held_down) return;
  turn_.out.Draft(wire::PacketType::kGossip);
  std::string& pieces = turn_.out.pieces();
  if (is_held_down) view_.AppendShort(source.sender, &pieces);
  if (is_wrong_about_us) view_.AppendShort(turn_.identity.id, &pieces);
  const size_t answer_bytes = turn_.out.DraftBytes();
  if (!source.known && answer_bytes > request_bytes) return;
  // These bytes are not from the gossip budget: otherwise anybody's packets could use it up.
  if (!turn_.bulk.Take(turn_.now, static_cast<int64_t>(answer_bytes))) return;
  turn_.out.Send(source.from);
}

void Gossip::Check() const {
  MUSTER_CHECK(pulls_.size() <= kPullsMax);
  for (const HostId& id : of_second_level_) MUSTER_CHECK(view_.Has(id));
  // Each rumour is about another member of the table.
  const auto has_rumour = [this](const MemberView& member) {
    return rumours_.contains(member.id());
  };
  MUSTER_CHECK(
      std::cmp_equal(std::ranges::count_if(view_.table().all(), has_rumour), rumours_.size()));
}

}  // namespace muster::core
