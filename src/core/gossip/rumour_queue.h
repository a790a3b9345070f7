#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_set.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/core/common/member_record.h"

namespace muster::core {

// What a rumour is about, most urgent first. If not all rumours fit a packet, the classes share its
// bytes in these proportions, so that none starves: start-time fair queueing (Goyal, Vin, Cheng
// 1996).
enum class RumourClass : uint8_t {
  kRefutation = 0,  // alive again after a suspicion or verdict: 30 %
  kVerdict = 1,     // failed, leaving, left: 30 %
  kSuspicion = 2,   // 20 %
  kJoin = 3,        // new members and attributes: 20 %
};
inline constexpr int kRumourClasses = 4;

// Rumours that wait to be told: at most one about each member, the newest. A rumour is encoded once
// and copied into packets until its copies are used up. Within a class, those told least go first,
// then the newest. A rumour takes about 30 bytes beside its encoded piece; nodes of one pool share
// the pieces. Not thread-safe.
class RumourQueue {
 public:
  static constexpr int kCopiesMax = 1000;

  // `pool` must outlive the queue.
  explicit RumourQueue(PiecePool* pool) : pool_(pool) {}
  RumourQueue(const RumourQueue&) = delete;
  RumourQueue& operator=(const RumourQueue&) = delete;

  // Queues `encoded` (one wire::EncodeUpdate piece) to be told `copies` times. It replaces any
  // older rumour about `subject`. `source` told us, and does not get the rumour; zero: nobody.
  // `copies` is at most kCopiesMax; 0 only drops the old rumour.
  void Put(const HostId& subject, RumourClass rumour_class, std::string_view encoded, int copies,
           const HostId& source);
  void Drop(const HostId& subject);
  // Drops the joins and refutations that have been told at least once. Equal view cells prove that
  // others know them.
  void DropTold();

  // Appends rumours for the peer `to`: at most `budget` bytes and `max_pieces`, and none that came
  // from `to` or is about it. Each uses up one copy. Returns the bytes appended.
  size_t Fill(size_t budget, size_t max_pieces, const HostId& to, std::string* out);

  size_t size() const { return by_subject_.size(); }
  bool contains(const HostId& subject) const { return by_subject_.Find(subject) != nullptr; }
  bool empty() const { return by_subject_.empty(); }

 private:
  // Small, because 10,000 members that start together have 10,000 rumours each.
  struct Entry {
    Piece encoded;        // null: the rumour is gone, and its slot is a hole
    uint32_t source = 0;  // ShortId
    uint16_t told = 0;
    uint16_t copies_left : 10 = 0;
    uint16_t rumour_class : 2 = 0;
    uint16_t is_taken : 1 = 0;  // during a Fill: already in the packet
  };
  static_assert(sizeof(Entry) <= 16 && kCopiesMax < 1 << 10 && kRumourClasses <= 1 << 2);
  struct SubjectAt {
    const std::deque<Entry>* entries;
    const HostId& operator()(uint32_t slot) const { return (*entries)[slot].encoded->subject(); }
  };
  // The order within a class: told least first, then the newest. The high bits are `told`, the low
  // ones the slot, inverted.
  using Turn = uint32_t;
  using Turns = absl::btree_set<Turn>;
  static constexpr int kSlotBits = 22;  // more than the highest Options::subjects_max()
  static constexpr uint32_t kSlotMax = (uint32_t{1} << kSlotBits) - 1;
  // The packet that is being filled.
  struct Packet {
    size_t budget;
    size_t room;
    size_t pieces;
    const HostId& to;
    std::vector<uint32_t> slots;
  };

  static Turn TurnOf(const Entry& entry, uint32_t slot) {
    return uint32_t{entry.told} << kSlotBits | (kSlotMax - slot);
  }
  static uint32_t SlotOf(Turn turn) { return ~turn & kSlotMax; }
  // Adds the entry in this slot to the index and to the turns of its class.
  void Enlist(uint32_t slot);
  // Moves the entries together. Their order stays.
  void CloseHoles();
  void Remove(uint32_t slot);
  void SpendCopy(uint32_t slot);
  bool MayTake(const Entry& entry, const Packet& packet) const;
  void Take(uint32_t slot, Packet* packet, std::string* out);
  // Fills by the classes' clocks. If the next piece of a class does not fit, the class waits, and
  // the next packet begins with that piece.
  void TakeByShares(Packet* packet, std::string* out);
  // Fills the rest with smaller pieces, most urgent first.
  void TakeSmaller(Packet* packet, std::string* out);

  PiecePool* pool_;
  std::deque<Entry> entries_;  // by slot, oldest first
  PositionIndex<HostId, SubjectAt> by_subject_{SubjectAt{&entries_}};
  Turns turns_[kRumourClasses];
  uint64_t clocks_[kRumourClasses] = {};  // bytes told by each class, times its cost
  uint64_t clock_ = 0;                    // clock of the class that told last, before it told
};

}  // namespace muster::core
