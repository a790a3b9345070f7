#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/member_record.h"
#include "src/core/members/member_index.h"
#include "src/core/members/member_order.h"
#include "src/wire/message.h"

namespace muster::core {

// A claim about one member, or what the table has of it.
struct Claim {
  Incarnation incarnation;
  wire::State state = wire::State::kAlive;
};

// The order of claims about one member (README.md, "Claims"): incarnations first, then states.
// Negative, 0 or positive. Merging is a join of a semilattice: the order and the repetition of
// claims do not change the result.
int CompareClaims(const Claim& a, const Claim& b);

// Compares two sets of attributes claimed at the same incarnation; the greater one wins. Negative,
// 0 or positive. Fields are compared in their order in wire::Attributes: texts as unsigned bytes,
// the address as its 16 bytes and the port, tags pair by pair.
int CompareAttributes(const wire::Attributes& a, const wire::Attributes& b);

// One member as this node sees it. 32 bytes; with its part of the index at most 48.
struct MemberView {
  RecordHandle record;  // never null in the table: the id is always known
  Incarnation incarnation;
  int64_t since_us = 0;     // TimePoint of the last state change
  uint16_t srtt_us8 = 0;    // smoothed round trip, units of 8 us; 0: never measured
  uint16_t rttvar_us8 = 0;  // mean deviation of the round trip, same units
  wire::State state : 3 = wire::State::kAlive;
  uint8_t health : 4 = 0;  // the member's local health, as last heard
  // The attributes are from a lower incarnation. The current ones are not known yet.
  uint8_t outdated : 1 = 0;
  wire::Reason reason : 4 = wire::Reason::kNone;  // as stated in the claim
  uint8_t has_foreign_listener : 1 = 0;           // wire::kForeignListener
  // Users have not seen it arrive, and no list says so. Only ShownView reads and writes this.
  mutable uint8_t is_unlisted_arrival : 1 = 0;
  // The epoch is this far above the last one that is proven (View::Admit).
  uint16_t hearsay_epochs = 0;

  const HostId& id() const { return record->id; }
  const wire::Attributes& attributes() const { return record->attributes; }
  // Hash of the attributes at this incarnation; 0 if they are not known.
  uint32_t attributes_hash() const { return outdated ? 0 : record->hash; }
  wire::Level level() const { return record->level; }
  // A tombstone whose record has not arrived.
  bool is_nameless() const { return record->hash == 0; }
  // The record is from a list on disk: nobody has heard the member since a restart.
  bool is_recalled() const { return !is_nameless() && attributes().boot == 0; }
  // Such a failure has the epoch before that of the run which it means (../joining/FORMER.md).
  bool is_stated_from_memory() const {
    return is_recalled() && outdated == 0 && state == wire::State::kFailed;
  }
  bool has_left() const { return state >= wire::State::kLeft; }
  TimePoint since() const { return TimePoint::FromMicros(since_us); }
  // Users and load balancers see it as up.
  bool is_up() const { return wire::IsUp(state); }
  bool is_tombstone() const { return IsTombstone(state); }
  static bool IsTombstone(wire::State state) {
    return state == wire::State::kFailed || state >= wire::State::kLeft;
  }
  // What the table knows of the member, as an update. `full`: with the attributes, if they are
  // known. age_s, elapsed_ms and away_ms are left out, because they depend on the time of sending.
  wire::Update ToUpdate(bool full) const;
};
static_assert(sizeof(MemberView) <= 32);

// A live member's part of the view cell: (id, incarnation, attributes hash). The state is left out,
// because a suspicion does not count as a difference between tables.
uint64_t LiveHash(const MemberView& member);
// A member's part of its cell. For a tombstone the state counts too, because verdicts must agree.
uint64_t CellHash(const MemberView& member);

// What one Apply changed. Other parts react to it (rings, rumours, events).
struct Change {
  enum class Kind : uint8_t {
    kNone,               // nothing new: the table already had this claim or a higher one
    kStale,              // nothing new: the table had a strictly higher claim
    kRaised,             // only the incarnation rose; users see no change
    kState,              // the state changed (`from` -> `to`)
    kAttributes,         // the state stayed, the attributes changed
    kAdded,              // a new member
    kUnknownAttributes,  // a live member that cannot be added before its full record is known
    kFull,               // a new member, but the table is full
    kHalfTaken,          // a new member whose id begins like another member's id
  };
  Kind kind = Kind::kNone;
  uint32_t index = 0;  // position in the table; meaningless for the last three
  wire::State from = wire::State::kAlive;
  wire::State to = wire::State::kAlive;
  MemberView before;  // the entry before a change of state; otherwise without a record
  bool attributes_changed = false;
  bool is_new_run = false;        // the attributes are those of another run of the agent
  bool wants_attributes = false;  // our attributes are not the claim's: pull the record
  RecordHandle evicted;           // the oldest tombstone, if it had to make room; otherwise null
  bool is_news() const { return kind >= Kind::kRaised && kind <= Kind::kAdded; }
};

// All members that this node knows, with itself at index 0, and tombstones too. They are in a dense
// vector in order of arrival; a removal moves the last one into the gap. So the order is
// deterministic. Not thread-safe.
class MemberTable {
 public:
  // A member can be away for so long. One that is away for longer should leave.
  static constexpr Duration kAwayMax = Duration::Seconds(24 * 3600);

  // `up_max` and `tombstones_max` are Options::members_max and Options::tombstones_max. No new
  // member is added beyond `up_max` live ones. If there are too many tombstones, the oldest is
  // removed, which may move other members.
  MemberTable(RecordPool* pool, size_t up_max, size_t tombstones_max);

  size_t size() const { return members_.size(); }
  const MemberView& operator[](size_t index) const { return members_[index]; }
  const std::vector<MemberView>& all() const { return members_; }
  const MemberView& self() const { return members_[0]; }
  // Finds an id, or the first half of one. Null if unknown. Valid until the next Apply or Remove.
  const MemberView* Find(const HostId& id) const;
  int64_t IndexOf(const HostId& id) const;  // -1 if unknown
  // Live members with this name or address. A node that asks often gets an index (MemberOrder).
  std::vector<uint32_t> FindByName(std::string_view name) const;
  std::vector<uint32_t> FindByAddress(const Address& address) const;
  // The same with tombstones.
  std::vector<uint32_t> AllNamed(std::string_view name) const {
    return by_name_.Find(name, members_);
  }
  std::vector<uint32_t> AllAt(const Address& address) const {
    return by_address_.Find(address, members_);
  }
  // The name that users see. If a live member with a lower id has the same name, it is "name~1a2b".
  // A tombstone with unknown name is "~1a2b".
  std::string DisplayName(size_t index) const;
  // Members of `among` whose name another live member has, in the same order. Walks the table at
  // most once.
  std::vector<uint32_t> WithNamesakes(const std::vector<uint32_t>& among) const;
  // The work of searches by name and address so far, and of their indexes.
  uint64_t keys_read() const { return by_name_.keys_read() + by_address_.keys_read(); }

  // When an absent member should be back. Never: it is not away.
  TimePoint BackAt(const HostId& id) const;

  size_t count(wire::State state) const { return counts_[static_cast<size_t>(state)]; }
  size_t nameless(wire::State state) const { return nameless_[static_cast<size_t>(state)]; }
  size_t up_count() const { return count(wire::State::kAlive) + count(wire::State::kSuspect); }
  size_t tombstone_count() const { return tombstone_cell_.count; }
  // The lowest level of all members that have not left. A failed one can return at any moment.
  wire::Level level() const {
    size_t lowest = 1;
    while (lowest < kOwnLevel && of_level_[lowest] == 0) ++lowest;
    return static_cast<wire::Level>(lowest);
  }
  // The index of a member that keeps level() below `wanted`, for DisplayName; -1: there is none.
  // Walks the table if there is one.
  int64_t IndexBelow(wire::Level wanted) const;
  // Rises with every change that users can see: states, attributes, members that come and go. Not
  // with a new incarnation alone.
  uint64_t version() const { return version_; }
  // Rises with every change of a state, a record or a position, so also of an index.
  uint64_t revision() const { return revision_; }
  // Cell of the live members (alive, suspect, away, leaving). It does not depend on their order.
  wire::ViewCell view_cell() const { return view_cell_; }
  // Cell of the tombstones (failed, left, pruned).
  wire::ViewCell tombstone_cell() const { return tombstone_cell_; }

  // Merges a claim in the order of CompareClaims. Attributes are merged apart from the state:
  //   higher incarnation   the new attributes replace the old ones; if the claim has only another
  //                        hash, the old ones stay and are marked as outdated
  //   same incarnation     the greater set wins; any set wins over outdated ones
  //   lower incarnation    the new ones are taken only if none were known
  // An unknown member that is failed or left is added as a tombstone, even without attributes. An
  // unknown live member is added only with its attributes. since() becomes `now`; for a tombstone,
  // `now` minus the age in the claim. If the same claim comes again, a tombstone can get older, but
  // never younger.
  Change Apply(TimePoint now, const wire::Update& update);
  // Copies another table of the same pool. All its members must be alive, and this table's only
  // member must be in it, unchanged. The first member and our own entry change places.
  void CopyFrom(const MemberTable& other);
  // Makes room for this many entries.
  void Reserve(size_t capacity);
  // Removes a tombstone. The index must not be 0.
  void Remove(uint32_t index);

  // Fields that claims do not change.
  void SetHealth(uint32_t index, uint8_t health) { members_[index].health = health & 15; }
  void SetHearsay(uint32_t index, uint16_t epochs) { members_[index].hearsay_epochs = epochs; }
  void AddRttSample(uint32_t index, Duration rtt);  // rtt.h

  // Memory of this table without the records, in bytes.
  size_t BytesUsed() const;

 private:
  // What a claim changes about the attributes.
  struct Lesson {
    bool replaces = false;  // take the attributes of the claim
    bool outdated = false;  // the new value of MemberView::outdated
    bool wanted = false;
  };
  static Lesson Learn(const MemberView& held, const wire::Update& update);

  void Count(const MemberView& member, int sign);
  Change Add(TimePoint now, const wire::Update& update);
  void Raise(TimePoint now, const wire::Update& update, MemberView* member);
  void NoteAbsence(TimePoint now, const wire::Update& update);
  void Append(MemberView member);
  // Removes the oldest tombstone if there are too many, but not the one at `*index`. Updates
  // `*index` if that member moves.
  RecordHandle EvictBeyondLimit(uint32_t* index);
  // Leaves out index 0 and `spared`. -1: there is no other.
  int64_t OldestTombstone(size_t spared) const;
  std::vector<uint32_t> OnlyLive(std::vector<uint32_t> indices) const;
  void Changed(bool visible);

  // Adds a member to the indexes of names and addresses, or takes it out.
  void List(size_t index);
  void Unlist(size_t index);

  RecordPool* pool_;
  size_t up_max_;
  size_t tombstones_max_;
  std::vector<MemberView> members_;
  MemberIndex index_;
  mutable size_t last_found_ = 0;  // what IndexOf found last; it may have moved or gone since
  LookupMap<HostId, TimePoint> back_at_;                  // members that are away
  absl::btree_set<std::pair<int64_t, uint64_t>> by_age_;  // tombstones: since_us and half the id
  size_t counts_[wire::kStateCount] = {};
  size_t nameless_[wire::kStateCount] = {};
  static constexpr auto kOwnLevel = static_cast<size_t>(wire::kOwnLevel);
  std::array<size_t, kOwnLevel + 1> of_level_ = {};  // members that have not left
  uint64_t version_ = 0;
  uint64_t revision_ = 1;
  wire::ViewCell view_cell_;
  wire::ViewCell tombstone_cell_;
  mutable MemberOrder<std::string_view> by_name_;
  mutable MemberOrder<Address> by_address_;
};

}  // namespace muster::core
