#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>

#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/events/aggregation.h"
#include "src/core/events/messages.h"
#include "src/core/events/route_trial.h"
#include "src/core/events/send_rate.h"

namespace muster::core::events {

// Limits the long events, and their fragments, that are in transit to one member. The limit follows
// the time that responses spend in a queue, so that probes on the same link still arrive in time.
// BURSTS.md has the rules.
class CongestionWindow {
 public:
  // Agents up to 1.0.0 assemble only 32 events at a time.
  static constexpr size_t kEventsMax = 32;
  // All sizes count fragments.
  static constexpr size_t kFirstSize = kBundleFragments;
  static constexpr size_t kSizeMin = 2;
  static constexpr size_t kModestSize = Window::kSize;  // so much remains despite jitter
  static constexpr size_t kFirstBurst = 4;  // of an event that needs several round trips

  // The fragments that one event has in transit.
  struct Reservation {
    size_t fragments = 0;
    size_t in_transit = 0;       // of all events, when these fragments were sent
    uint64_t order = 0;          // among all reservations
    bool is_last = false;        // of their event, on a long route
    bool is_repeated = false;    // the last ones have been sent before
    Duration pace = Duration();  // per fragment, from the SendRate

    bool is_ending() const { return is_last && !is_repeated; }
  };

  // The average round trip of probes to the member, and their mean deviation. Zero: unknown.
  void SetProbedRoundTrip(Duration round_trip, Duration deviation = Duration());

  size_t events() const { return events_; }
  // Whether a further event must wait.
  bool is_full() const;
  void AddEvent() { ++events_; }
  void RemoveEvent(Reservation* reservation);
  // The fragments that may replace those of this reservation. It is at least 1, so an event that
  // has begun never has to wait.
  size_t RoomFor(const Reservation& reservation) const;
  // The most fragments that one event may send at once.
  size_t share() const;
  // `is_last`: the member lacks no other fragments of the event.
  void Reserve(size_t fragments, bool is_last, Reservation* reservation);
  // Its fragments have waited, so they are sent after those of all other reservations.
  void MoveToEnd(Reservation* reservation) { reservation->order = ++reservations_; }

  // Whether responses have shown that the link is not slow.
  bool is_fast() const { return size_ >= kModestSize; }
  // Whether a queue or loss has shown that the link has no room for this many fragments.
  bool HoldsLessThan(size_t fragments) const {
    return (IsStarting() ? size_max_ : size_) < fragments;
  }
  // The shortest round trip of any kind. Duration::Max(): there was none.
  Duration quickest() const { return is_route_proved_ ? quickest_ : std::min(probed_, quickest_); }
  // Whether the round trip is known, and so long that a window holds more than a queue may.
  bool is_long_route() const;
  // The round trip without a queue.
  Duration BaseRoundTrip() const;
  // The fragments that an event may start with, after its Have took this round trip. `has_begun`:
  // the member already has some of them.
  size_t BurstAfterHave(Duration round_trip, bool has_begun) const;
  // Whether a response with this round trip has met a long queue on a slow link.
  bool IsCongested(Duration round_trip) const;
  bool IsMuchFasterThan(const CongestionWindow& other) const;

  // `is_shared`: the windows of other members are filling the same link.
  void OnFragmentsAnswered(const Reservation& reservation, Duration round_trip, TimePoint now,
                           bool is_shared = false);
  // Those fragments got no response, and a later Have has shown how many of them arrived.
  void OnResponseMissed(const Reservation& reservation, size_t received);
  void OnHaveAnswered(Duration round_trip);
  // Whether later fragments have had their response, on a link that keeps the order.
  bool IsOvertaken(const Reservation& reservation) const;
  // How long a response may take with the current queue.
  Duration timeout() const;
  // The age at which these fragments are lost if they have been overtaken, and otherwise the age at
  // which to check that again. Duration::Max(): only timeout() applies.
  Duration EarlyTimeout(const Reservation& reservation, Duration age) const;

 private:
  // The outcome of about one window of fragments.
  struct Round {
    uint64_t after = 0;  // earlier reservations were made before the limit last fell
    size_t sent = 0;
    size_t lost = 0;
    size_t peak = 0;  // the most that were in transit
  };

  static constexpr size_t kNoLimit = std::numeric_limits<size_t>::max();

  size_t limit() const { return std::max(size_, std::min(trial_.size(), size_max_)); }
  size_t room() const { return limit() - std::min(limit(), in_transit_); }
  // How much the probes say that jitter can add to their average.
  Duration UsualJitter() const;
  // Whether no response has shown a queue beyond that jitter.
  bool IsStarting() const;
  // Whether this round trip repeats the shortest one, so that its delay is probably no queue.
  bool IsSteady(Duration round_trip) const;
  void CountLoss(const Reservation& reservation, size_t lost);
  void MeasureJitter(const Reservation& answered, Duration round_trip);
  void AdaptExtraEvents(const Reservation& answered);
  void FollowRoute(const Reservation& answered, Duration round_trip, bool is_delayed);

  size_t size_ = kFirstSize;
  size_t size_max_ = kNoLimit;  // a larger one has lost fragments
  Round round_;
  RouteTrial trial_;
  Aggregation aggregation_;
  size_t longest_burst_ = 0;  // whose end has arrived
  size_t in_transit_ = 0;
  size_t events_ = 0;
  size_t ending_events_ = 0;  // among them
  size_t extra_events_ = 0;   // so many of those may exceed kEventsMax
  uint64_t reservations_ = 0;
  uint64_t newest_answered_ = 0;  // the highest order with a response
  bool is_route_proved_ = false;  // by a trial, so the probes are out of date
  Duration jitter_;  // the most by which a response was slower than one that overtook it
  Duration longest_queue_;
  Duration probed_jitter_;                // by which a probe can exceed the average
  Duration best_pace_ = Duration::Max();  // the shortest round trip per fragment in transit
  // Round trips:
  Duration probed_ = Duration::Max();
  Duration quickest_ = Duration::Max();
  Duration latest_;
  Duration of_newest_answered_;
};

// The windows of the members that have recently been sent a long event, and the rates of their
// links.
class CongestionWindows {
 public:
  // A rate, or a window without events, is discarded if unused for once or twice this time.
  static constexpr Duration kKeptFor = Duration::Seconds(1);

  // The reference is valid until the next call.
  CongestionWindow& Use(const HostId& member, TimePoint now);
  const CongestionWindow* Find(const HostId& member) const;
  SendRate& UseRate(uint64_t link, TimePoint now);
  const SendRate* FindRate(uint64_t link) const;

 private:
  template <typename Value>
  struct Entry {
    Value value;
    TimePoint used;
  };
  LookupMap<HostId, Entry<CongestionWindow>> windows_;
  LookupMap<uint64_t, Entry<SendRate>> rates_;
  TimePoint swept_;
};

}  // namespace muster::core::events
