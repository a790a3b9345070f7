#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <vector>

#include "absl/container/btree_map.h"
#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/events/messages.h"

namespace muster::core::events {

// Recent events, for members that missed them. When it is full, the event that was sent first goes
// first, whenever it came here. So after a partition, recovered events do not push out newer ones.
// One sender may fill a quarter. If all events are young, the largest share shrinks instead.
class History {
 public:
  // No sender may push out an own event that is younger, unless it is confirmed: by then, every
  // member that is up has it.
  static constexpr Duration kYoung = Duration::Seconds(10);

  // Takes at least one event of each size, whatever the limits.
  History(size_t events_max, size_t bytes_max);

  // Drops others to make room, or this one if it is the oldest. Does nothing if it is there
  // already.
  void Add(const UserEventRef& event);
  // Null if it is not held.
  UserEventRef Find(const HostId& sender, const Sequence& sequence) const;
  // The sender's first event after this one that is held; null if there is none.
  UserEventRef After(const HostId& sender, const Sequence& after) const;
  // The newest event of the sender that was dropped; unset if none was.
  Sequence DroppedOf(const HostId& sender) const;
  // All events of the sender before the first one here were dropped in an earlier run. If none is
  // here, all up to `last` were.
  void NoteDroppedBefore(const HostId& sender, const Sequence& last, TimePoint now);
  // All dropped events were sent before.
  TimePoint horizon() const { return horizon_; }
  // This member begins to pass a held event on in `range`. False if it has done so already: then
  // the message was a repetition.
  bool BeginRange(const HostId& sender, const Sequence& sequence, const Range& range);
  bool HasPassedOn(const HostId& sender, const Sequence& sequence, const Range& range) const;
  // When another event of this size fits without pushing out a young one. Now or earlier: at once.
  TimePoint RoomAt(const HostId& sender, size_t bytes) const;
  // All members that are up have had the events of this member up to `last`. No other sender pushes
  // out the later ones while they are young.
  void Confirm(const HostId& self, const Sequence& last) {
    self_ = self;
    confirmed_ = std::max(confirmed_, last);
  }
  // As RoomAt, for this member, if all senders have their events confirmed.
  TimePoint OwnRoomAt(size_t bytes) const { return RoomInShareAt(self_, bytes, confirmed_); }
  bool FillsShare(size_t events, size_t bytes) const {
    return events >= share_events_max_ || bytes >= share_bytes_max_;
  }
  // Drops all events of a sender that is forgotten.
  void Forget(const HostId& sender);

  size_t size() const { return events_.size(); }
  size_t bytes() const { return bytes_; }
  size_t BytesOf(const UserEvent& event) const { return event.BytesIn(bytes_max_); }  // as counted
  // DroppedOf() is not needed, so a sender without events takes no memory.
  void IgnoreDrops() { notes_drops_ = false; }
  void Check() const;

 private:
  static constexpr size_t kLargeSharesMax = 64;

  struct Key {
    HostId sender;
    Sequence sequence;
    friend constexpr auto operator<=>(const Key&, const Key&) = default;
  };
  struct Held {
    UserEventRef event;
    size_t bytes = 0;          // what it counts here; a walk then need not read the events
    Range passed_on = {1, 0};  // empty
  };
  using Events = absl::btree_map<Key, Held>;
  // A sender's part of the history.
  struct Share {
    size_t events = 0;
    size_t bytes = 0;
    Sequence dropped;
    bool is_large = false;  // it is in large_
  };
  Events::const_iterator FirstOf(const HostId& sender) const {
    return events_.lower_bound({sender, Sequence()});
  }
  void DropOldestOf(const HostId& sender);
  // The sender whose oldest event must go, because the history is full.
  HostId ChooseLoser();
  bool IsUnconfirmed(const HostId& sender) const {
    return sender == self_ && FirstOf(sender)->first.sequence > confirmed_;
  }
  // In bytes; an event counts at least its part of bytes_max_.
  size_t WeightOf(const Share& share) const {
    return std::max(share.bytes, share.events * (bytes_max_ / events_max_));
  }
  bool IsLarge(const Share& share) const {
    return share.events > 1 && WeightOf(share) > bytes_max_ / kLargeSharesMax;
  }
  TimePoint RoomInShareAt(const HostId& sender, size_t bytes, const Sequence& confirmed) const;

  size_t events_max_;
  size_t bytes_max_;
  size_t share_events_max_;
  size_t share_bytes_max_;
  Events events_;
  bool notes_drops_ = true;
  size_t bytes_ = 0;
  LookupMap<HostId, Share> shares_;
  DeadlineHeap<HostId> oldest_;  // when the oldest held event of each sender was sent
  TimePoint horizon_ = TimePoint::FromMicros(std::numeric_limits<int64_t>::min());
  TimePoint newest_ = horizon_;  // when the newest event was sent
  std::vector<HostId> large_;    // all senders with a large share, and some that had one
  HostId self_;
  Sequence confirmed_;
};

}  // namespace muster::core::events
