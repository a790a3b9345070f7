#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/member_table.h"
#include "src/wire/message.h"

namespace muster::core {

// What this node knows of the members: their table, the author of each verdict, and when old
// entries end.
class View : public Part {
 public:
  View(Turn* turn, RecordPool* pool, Claims* claims);

  const MemberTable& table() const { return table_; }
  // Finds an id, or the first half of one. Null if unknown. Valid until the next Merge.
  const MemberView* Find(const HostId& id) const { return table_.Find(id); }
  // The same, but null for this member.
  const MemberView* FindOther(const HostId& id) const;
  bool Has(const HostId& id) const { return Find(id) != nullptr; }
  // For invariants: whether all keys of a map, or all these fields of a list, are in the table.
  template <typename Map>
  bool HasAll(const Map& map) const {
    return map.All([this](const HostId& id, const auto&) { return Has(id); });
  }
  template <typename Item>
  bool HasAll(const std::vector<Item>& list, HostId Item::*id) const {
    return std::ranges::all_of(list, [&](const Item& item) { return Has(item.*id); });
  }
  size_t others_up() const { return table_.up_count() - (table_.self().is_up() ? 1 : 0); }
  // Whether the member is known and has that address.
  bool IsAt(const HostId& id, const Address& address) const;
  // The lowest level, if the member is unknown.
  wire::Level LevelOf(const HostId& id) const;
  // Where a stream message came from. `peer` has the member's IP, but not its port.
  Source OnStream(const HostId& sender, const Address& peer, bool is_answer) const;
  // A random member that is up; not this one, not `avoid`. Null if there is none.
  const MemberView* DrawOne(const HostId& avoid) const;
  // Up to `count` different random members, as above.
  std::vector<const MemberView*> Draw(size_t count, const HostId& avoid) const;

  // Of the members with this name that have left, the one that started last. Null: there is none.
  const MemberView* LastToLeave(const std::string& name) const;

  // ---- Claims in ----
  enum class Admission : uint8_t {
    kMerge,
    kIgnore,
    kTableFull,
    kEpochMax,    // the member could not refute it: no epoch is higher
    kEpochFar,    // the epoch is too high to believe anybody but the member: ask it
    kChallenge,   // `failed` about a member that is alive here: ask that member first
    kWantRecord,  // a live member, or an address, that we do not know: request the record
  };
  // Decides what to do with another member's claim. Changes nothing.
  Admission Admit(const wire::Update& claim, const Source& source) const;
  // Merges a claim. The caller tells the other parts what changed.
  Change Merge(const wire::Update& claim, const Source& source);
  // The member itself has answered in this epoch.
  void ProveEpoch(const HostId& id, uint64_t epoch);

  // ---- Claims out ----
  // A claim about this member, with that incarnation and state.
  wire::Update Own(Incarnation incarnation, wire::State state) const;
  // Our claim that a member is in this state, at the incarnation that we know. `left` ends that
  // epoch, so no failure of the same run outranks it.
  wire::Update ClaimOn(const MemberView& member, wire::State state, wire::Reason reason) const;
  // An entry for a member that the table does not have (yet). The claim must have attributes.
  MemberView Entry(const wire::Update& claim) const;
  // What we know of a member, as we send it: with its accuser, its age, and how long it was silent.
  wire::Update Told(const MemberView& member, bool is_full) const;
  // Appends it, so that all members can read it.
  void AppendTold(const MemberView& member, bool is_full, std::string* pieces) const {
    AppendFor(table_.level(), member, is_full, pieces);
  }
  // The same for one reader.
  void AppendFor(wire::Level reader, const MemberView& member, bool is_full, std::string* pieces,
                 const wire::CommonAttributes* common = nullptr) const;
  // Our present record, for a join, in which the other side tests our address.
  void AppendOwn(wire::Level reader, std::string* pieces) const;
  // While it is on, Told() keeps to our present entry, unless we leave or go away.
  void Withhold(bool is_on) { withheld_at_ = is_on ? std::optional(table_.self()) : std::nullopt; }
  // That entry. Null: it is off.
  const MemberView* withheld_at() const { return withheld_at_ ? &*withheld_at_ : nullptr; }
  // The short form, for packets only. Appends nothing if the member is unknown.
  void AppendShort(const HostId& id, std::string* pieces) const;
  // Appends what we know of a member that is not alive. Everything that we send to the member has
  // it, so that it can refute.
  void AppendAccusation(const HostId& id, std::string* pieces, bool on_stream = false) const;

  // ---- Facts beside claims ----
  // When a member's silence began. We tell it to others together with a suspicion.
  void NoteSilence(const HostId& id, TimePoint began) { silent_since_[id] = began; }
  void EndSilence(const HostId& id) { silent_since_.Erase(id); }
  // Null if it is not silent.
  const TimePoint* SilentSince(const HostId& id) const { return silent_since_.Find(id); }
  void NoteHealth(const HostId& id, uint8_t health);
  void NoteRoundTrip(const HostId& id, Duration rtt);  // it answered over UDP
  // Puts our health into packets, the table and an event, if it has changed.
  void SetOwnHealth(int score);

  // Copies a whole table (Node::AdoptTable).
  void Adopt(const MemberTable& table) { table_.CopyFrom(table); }

  TimePoint next() const { return std::min(ending_.next(), tombstones_.next()); }
  // Turns `leaving` into `left`, and `away` into `failed`. Removes expired tombstones.
  void Run();
  void Check() const;

 private:
  struct Verdict {
    uint32_t by = 0;
    wire::Reason reason = wire::Reason::kNone;
    uint16_t detail = 0;
  };
  bool IsUnwarned(const MemberView& member, const Source& source) const;
  bool AreTombstonesFull() const;
  void Forget(const HostId& id);
  // How far the epoch would be above the last one that is proven.
  uint64_t HearsayOf(const wire::Update& claim, const Source& source) const;
  void NoteChange(const Change& change, const wire::Update& claim);
  void ReapFormerSelves(const MemberView& changed);
  void EndLater(const Change& change);

  Claims& claims_;
  RecordPool* pool_;
  MemberTable table_;
  std::optional<MemberView> withheld_at_;
  LookupMap<HostId, Verdict> verdicts_;
  LookupMap<HostId, TimePoint> silent_since_;
  DeadlineHeap<HostId> ending_;  // others that are leaving or away
  DeadlineHeap<HostId> tombstones_;
  TimePoint next_eviction_;
};

}  // namespace muster::core
