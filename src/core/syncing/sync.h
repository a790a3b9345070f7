#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/core/common/lists.h"
#include "src/core/common/ports.h"
#include "src/core/members/member_table.h"
#include "src/wire/limits.h"
#include "src/wire/message.h"

// How two tables find their differences. The cost follows the difference, not the size of the
// tables (README.md, "An exchange"). Each member falls into one of 2^bits ranges of hash space, and
// into one of the range's leaves. Each leaf and range has a sum: 32-bit hashes of its members'
// states, added up. Where sums differ, prints are compared: half an id, half a state hash, and the
// incarnation. The incarnation tells which side is ahead, so only that side sends the record. No
// sums are stored; each takes a walk over the table.
//
// The initiator draws a random salt for each exchange, so nobody can choose ids that fall into one
// leaf. Sums can collide (2^-32), and so can prints of two members in a leaf (2^-16). The next
// exchange has another salt and finds what a collision hid.

namespace muster::core {

// How live members or tombstones are spread over ranges.
struct Ranges {
  uint64_t salt = 0;
  uint8_t bits = 0;         // at most wire::limits::kRangeBitsMax
  bool tombstones = false;  // compare tombstones, not live members
  Duration max_age;         // older tombstones are not compared

  // Enough ranges for about five members per leaf.
  static uint8_t BitsFor(size_t members);

  size_t leaves() const { return wire::limits::kLeavesPerRange << bits; }
  uint32_t LeafOf(const HostId& id) const;
  uint32_t SumOf(const MemberView& member) const;
  // 16 bits of the id, which tell members of one leaf apart, and 16 bits of the state hash.
  uint32_t PrintOf(const MemberView& member) const;
  bool Covers(TimePoint now, const MemberView& member) const;
};

// A member as an entry of its leaf.
struct LeafPrint {
  uint32_t leaf = 0;
  uint32_t print = 0;
  Incarnation incarnation;
  friend auto operator<=>(const LeafPrint&, const LeafPrint&) = default;
};

std::vector<uint32_t> LeafSums(const Ranges& ranges, TimePoint now, const MemberTable& table);
// Adds up the sums of leaves to sums of ranges.
std::vector<uint32_t> RangeSums(const std::vector<uint32_t>& leaf_sums);
// Prints of the members in the leaves that `wanted` marks, ascending.
std::vector<LeafPrint> PrintsIn(const Ranges& ranges, TimePoint now, const MemberTable& table,
                                const std::vector<bool>& wanted);

struct Difference {
  std::vector<RecordToSend> owed;  // records that the other side lacks, in the table's order
  std::vector<uint32_t> wanted;    // prints of the records that this side lacks, ascending
};

// Finds where `table` and the other side differ, in the leaves that `named` marks. `theirs` has the
// other side's prints; it is sorted on return. A record is owed where the table is ahead, wanted
// where it is behind, and both if the incarnations are equal. If a member is live there but a
// tombstone here, at the same incarnation, only the short verdict is owed.
Difference Compare(const Ranges& ranges, TimePoint now, const MemberTable& table,
                   const std::vector<bool>& named, std::vector<LeafPrint>* theirs);

// One exchange of two tables over a stream (README.md, "An exchange"). Small tables are sent whole.
// So is the table of an initiator that knows very little:
//   initiator -> a summary of its table (short updates)
//   responder -> records where it is ahead, and the ids whose records it wants
//   initiator -> those records, and records where it is ahead
// Other tables are compared first (Ranges):
//   initiator -> cells: the sums of all ranges
//   responder -> split: the sums of the leaves in ranges that differ
//   initiator -> prints of its members in the leaves that differ
//   responder -> records where it is ahead, and the prints whose records it wants
//   initiator -> those records, and records where it is ahead
//   responder -> records where it is still ahead
// Each side merges what it reads. A side that has nothing to send closes the stream.
struct SyncSession {
  // The last message of either side.
  enum class Step : uint8_t {
    kNone,
    kSummary,
    kCells,
    kSplit,
    kPrints,
    kRecords,  // the responder's records
    kAnswer,   // the initiator's records
  };

  // Whether records may arrive now.
  bool ExpectsRecords() const;
  // Initiator: notes what `records` asks for. `table_size` limits the amount.
  void NoteWanted(const wire::StreamMessage& records, size_t table_size);

  StreamId stream = 0;
  HostId peer;
  bool initiator = false;
  bool by_ranges = false;     // the initiator decides
  bool reads_common = false;  // the other side can read common attributes
  Step step = Step::kNone;
  uint64_t version_before = 0;     // of our table; if unchanged at the end, the exchange was futile
  LookupSet<HostId> seen;          // ids that the other side has sent
  std::vector<HostId> wanted;      // records that we want
  std::vector<RecordToSend> owed;  // records to send
  size_t sent = 0;                 // of `owed`; not 0: the rest waits for the stream to drain
  size_t given = 0;                // number of records sent
  std::vector<RecordToSend> learnt;  // records learnt from the other side and not gossiped yet

  // `ranges.tombstones` is also used without ranges.
  Ranges ranges;
  std::vector<uint32_t> leaf_sums;      // initiator: the leaf sums when it sent the cells
  uint32_t next_range = 0;              // the lowest range that the next frame may have
  std::vector<bool> leaves;             // leaves that differ
  std::vector<LeafPrint> prints;        // responder: the initiator's prints in those leaves
  std::vector<uint32_t> wanted_prints;  // prints whose records this side, or the other, wants
};

// The exchanges under way: at most one that we began, and up to kMax that others began.
class Syncs {
 public:
  static constexpr size_t kMax = 64;
  // Up to this many members, the whole summary is no larger than a comparison of ranges. A
  // comparison takes about 600 bytes if one member differs.
  static constexpr size_t kWholeUpTo = 32;
  // If the initiator has less than 1/8 of the other's members, it lacks nearly everything. Then it
  // gets the whole table.
  static constexpr size_t kWholeBelowShare = 8;

  SyncSession* Begin(StreamId stream, const HostId& peer, bool tombstones, uint64_t version);
  // The session on this stream. A responder's session is created by its first message. Null at the
  // limit.
  SyncSession* FindOrAccept(StreamId stream, const HostId& peer, uint64_t version);
  SyncSession* Find(StreamId stream) { return FindBy(sessions_, &SyncSession::stream, stream); }
  void End(StreamId stream);
  bool has_own() const { return FindBy(sessions_, &SyncSession::initiator, true) != nullptr; }
  size_t size() const { return sessions_.size(); }
  const std::vector<SyncSession>& all() const { return sessions_; }
  bool is_full() const { return sessions_.size() >= kMax; }

  // Whether to compare ranges first, for tables with these numbers of members.
  static bool ByRanges(size_t ours, size_t theirs);
  // Responder, after the summary: adds the members that the initiator did not mention to `owed`.
  static void AddUnmentioned(const MemberTable& table, TimePoint now, SyncSession* session);
  // Initiator: adds the members whose prints the other side wants to `owed`.
  static void AddWanted(const MemberTable& table, TimePoint now, SyncSession* session);

 private:
  SyncSession* Add(StreamId stream, const HostId& peer, uint64_t version);

  std::vector<SyncSession> sessions_;
};

}  // namespace muster::core
