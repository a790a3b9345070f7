#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/events/congestion_window.h"
#include "src/core/events/messages.h"
#include "src/core/events/send_rate.h"

namespace muster::core::events {

// The transmission of one event or bundle to one member of a range, until that member has it.
struct Flight {
  static constexpr uint8_t kTriesMax = 8;
  static constexpr uint8_t kFirstBurst = CongestionWindow::kFirstBurst;

  // Fragments that wait for the SendRate of their link.
  struct Deferred {
    Address to;
    Window fragments;
  };

  UserEventRef event = nullptr;
  Range range = Range();
  bool is_known = false;
  uint64_t request = 0;
  size_t load = 1;  // in the sender's window
  HostId to = HostId();
  HostId first_to = HostId();           // whose limit a *bulk* flight counts against
  bool is_paced = false;                // by the CongestionWindow of `first_to`
  bool has_spoken = false;              // `to` has answered that it lacks something
  bool is_sender_busy = false;          // the event's sender has reported IsCrossingZones()
  uint64_t next_missing = 0;            // as it said last
  uint64_t received = 0;                // the fragments that it has reported
  uint64_t received_end = 0;            // the index after the last fragment that it has reported
  uint8_t burst = kFirstBurst;          // fragments at a time
  uint32_t earlier_tries = 0;           // messages before the last progress
  uint8_t tries = 0;                    // messages without progress
  TimePoint began = TimePoint();        // the first of these messages
  TimePoint sent = TimePoint();         // the last one
  Duration quickest = Duration::Max();  // round trip
  CongestionWindow::Reservation reservation = {};
  uint32_t data_try = 0;      // the last message with fragments, counted with `earlier_tries`
  SendRate::Burst data = {};  // of that message, if the flight is paced
  std::optional<Deferred> deferred = std::nullopt;

  // The fragments to start with on a link that has room for them.
  uint8_t usual_burst() const {
    return event->bytes() <= kBundleBytesMax ? kBundleFragments : kFirstBurst;
  }
  uint8_t half_burst() const { return std::max<uint8_t>(burst / 2, 1); }
  bool is_direct() const { return range.is_direct(); }
  bool is_bulk() const { return !first_to.is_zero(); }
  bool is_distant() const { return load == 0; }  // see BURSTS.md
  bool has_just_sent_data() const { return data_try == earlier_tries + tries; }

  // The flight's number as it travels: it also says which try is answered.
  uint32_t Stamp(uint32_t number) const {
    return number * kTriesMax + (earlier_tries + tries - 1u) % kTriesMax;
  }
  static uint32_t NumberOf(uint32_t stamp) { return stamp / kTriesMax; }
  // The try that a response is for. Above `tries`, it is from before the last progress.
  uint32_t TryOf(const Answer& answer) const {
    return (answer.flight - earlier_tries) % kTriesMax + 1;
  }
  // Whether this try was a Have that followed fragments without a response.
  bool HasMissedResponse(uint32_t answered) const {
    return data_try > 0 && earlier_tries + answered > data_try;
  }
  // Of a response to this try. It is too long for one between the first try and the last.
  Duration RoundTripOf(uint32_t answered, TimePoint now) const {
    return now - (answered == tries ? sent : began);
  }
  void ResetTries(TimePoint now) {
    began = now;
    earlier_tries += std::exchange(tries, 0);
  }
};

}  // namespace muster::core::events
