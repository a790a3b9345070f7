#include "src/core/events/history.h"

#include <algorithm>
#include <utility>

#include "src/base/check.h"

namespace muster::core::events {

History::History(size_t events_max, size_t bytes_max)
    : events_max_(std::max<size_t>(events_max, 4)),
      bytes_max_(std::max(bytes_max, kContentBytesMax)),
      share_events_max_(events_max_ / 4),
      share_bytes_max_(std::max(bytes_max_ / 4, kContentBytesMax)) {}

void History::Add(const UserEventRef& event) {
  const HostId& sender = event->sender;
  const size_t bytes = event->BytesIn(bytes_max_);
  const auto [place, is_new] =
      events_.try_emplace(Key{sender, event->sequence}, Held{event, bytes});
  if (!is_new) return;
  bytes_ += bytes;
  Share& share = shares_[sender];
  ++share.events;
  share.bytes += bytes;
  newest_ = std::max(newest_, event->sent_at);
  if (IsLarge(share) && !std::exchange(share.is_large, true)) large_.push_back(sender);
  if (place == FirstOf(sender)) oldest_.Set(sender, event->sent_at);
  for (const Share* its = &share;
       its && (its->events > share_events_max_ || its->bytes > share_bytes_max_);
       its = shares_.Find(sender)) {
    DropOldestOf(sender);
  }
  while (events_.size() > events_max_ || bytes_ > bytes_max_) DropOldestOf(ChooseLoser());
}

HostId History::ChooseLoser() {
  const TimePoint oldest_at = oldest_.next();
  const bool is_young = oldest_at + kYoung > newest_;
  std::erase_if(large_, [this](const HostId& sender) {
    Share& share = shares_[sender];
    share.is_large = IsLarge(share);
    return !share.is_large;
  });
  HostId loser;
  size_t heaviest = 0;
  for (const HostId& sender : large_) {
    const size_t weight = WeightOf(shares_[sender]);
    if (!is_young || weight <= heaviest || IsUnconfirmed(sender)) continue;
    loser = sender;
    heaviest = weight;
  }
  if (heaviest > 0) return loser;
  oldest_.PopDue(TimePoint::Never(), &loser);
  if (is_young && IsUnconfirmed(loser) && oldest_.PopDue(TimePoint::Never(), &loser))
    oldest_.Set(self_, oldest_at);
  return loser;
}

void History::DropOldestOf(const HostId& sender) {
  auto first = events_.lower_bound({sender, Sequence()});
  const UserEvent& event = *first->second.event;
  Share& share = shares_[sender];
  --share.events;
  share.bytes -= first->second.bytes;
  share.dropped = std::max(share.dropped, event.sequence);
  bytes_ -= first->second.bytes;
  horizon_ = std::max(horizon_, event.sent_at);
  first = events_.erase(first);
  if (share.events == 0) {
    oldest_.Clear(sender);
    if (!notes_drops_) shares_.Erase(sender);
  } else {
    oldest_.Set(sender, first->second.event->sent_at);
  }
}

UserEventRef History::Find(const HostId& sender, const Sequence& sequence) const {
  const auto found = events_.find({sender, sequence});
  return found == events_.end() ? nullptr : found->second.event;
}

UserEventRef History::After(const HostId& sender, const Sequence& after) const {
  const auto next = events_.upper_bound({sender, after});
  return next == events_.end() || next->first.sender != sender ? nullptr : next->second.event;
}

Sequence History::DroppedOf(const HostId& sender) const {
  const Share* share = shares_.Find(sender);
  return share == nullptr ? Sequence() : share->dropped;
}

void History::NoteDroppedBefore(const HostId& sender, const Sequence& last, TimePoint now) {
  const UserEventRef first = After(sender, Sequence());
  shares_[sender].dropped = first == nullptr ? last : first->previous;
  horizon_ = now;
}

bool History::BeginRange(const HostId& sender, const Sequence& sequence, const Range& range) {
  const auto found = events_.find({sender, sequence});
  if (found == events_.end() || found->second.passed_on.Covers(range)) return false;
  found->second.passed_on = range;
  return true;
}

bool History::HasPassedOn(const HostId& sender, const Sequence& sequence,
                          const Range& range) const {
  const auto found = events_.find({sender, sequence});
  return found != events_.end() && found->second.passed_on.Covers(range);
}

TimePoint History::RoomAt(const HostId& sender, size_t bytes) const {
  const bool is_full = events_.size() >= events_max_ || bytes_ + bytes > bytes_max_;
  return std::max(is_full ? oldest_.next() + kYoung : TimePoint(),
                  RoomInShareAt(sender, bytes, Sequence()));
}

TimePoint History::RoomInShareAt(const HostId& sender, size_t bytes,
                                 const Sequence& confirmed) const {
  TimePoint at;
  const Share* share = shares_.Find(sender);
  if (share == nullptr) return at;
  Share left = *share;
  for (auto it = FirstOf(sender); left.events > 0 && (left.events >= share_events_max_ ||
                                                      left.bytes + bytes > share_bytes_max_);
       ++it) {
    --left.events;
    left.bytes -= it->second.bytes;
    if (it->first.sequence > confirmed) at = std::max(at, it->second.event->sent_at + kYoung);
  }
  return at;
}

void History::Forget(const HostId& sender) {
  for (auto it = events_.lower_bound({sender, Sequence()});
       it != events_.end() && it->first.sender == sender; it = events_.erase(it)) {
    bytes_ -= it->second.bytes;
  }
  shares_.Erase(sender);
  std::erase(large_, sender);
  oldest_.Clear(sender);
}

void History::Check() const {
  MUSTER_CHECK(events_.size() <= events_max_ && bytes_ <= bytes_max_);
  size_t bytes = 0;
  for (const auto& [key, held] : events_) bytes += held.bytes;
  MUSTER_CHECK(bytes == bytes_);
}

}  // namespace muster::core::events
