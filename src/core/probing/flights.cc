#include "src/core/probing/flights.h"

#include <algorithm>
#include <utility>

namespace muster::core {
namespace {

// A late answer is still recognised this long after the ping.
constexpr Duration kLateAnswers = Duration::Seconds(2);

}  // namespace

Flight* Flights::Add(Flight flight) {
  if (flights_.size() >= kMax) {
    // New probes matter more than late answers.
    std::erase_if(flights_, [](const Flight& f) { return f.done; });
  }
  if (flights_.size() >= kMax) return nullptr;
  return &flights_.emplace_back(std::move(flight));
}

Flight* Flights::FindBySequence(uint32_t sequence, int* relay) {
  for (Flight& flight : flights_) {
    *relay = -1;
    if (flight.sequence == sequence || flight.IsRepeat(sequence)) return &flight;
    for (int i = 0; i < flight.relay_count; ++i) {
      if (flight.relays[static_cast<size_t>(i)].sequence != sequence) continue;
      *relay = i;
      return &flight;
    }
  }
  return nullptr;
}

Flight* Flights::FindOpen(const HostId& target, ProbeKind kind) {
  for (Flight& flight : flights_) {
    if (!flight.done && flight.kind == kind && flight.target == target) return &flight;
  }
  return nullptr;
}

void Flights::HeardFrom(const HostId& target, TimePoint now) {
  for (Flight& flight : flights_) {
    if (flight.target == target) flight.heard_at = now;
  }
}

Flight* Flights::Due(TimePoint now) {
  Flight* due = nullptr;
  for (Flight& flight : flights_) {
    if (flight.done || flight.deadline > now) continue;
    if (due == nullptr || flight.deadline < due->deadline) due = &flight;
  }
  return due;
}

TimePoint Flights::next() const {
  TimePoint next = TimePoint::Never();
  for (const Flight& flight : flights_) {
    if (!flight.done) next = std::min(next, flight.deadline);
  }
  return next;
}

void Flights::Sweep(TimePoint now) {
  std::erase_if(flights_, [now](const Flight& flight) {
    return flight.done && now - flight.sent > kLateAnswers;
  });
}

std::vector<StreamId> Flights::VoidAll() {
  // Users and joiners wait for these results, so these probes go on.
  return Void([](const Flight& flight) {
    return flight.kind != ProbeKind::kUser && !IsForDoor(flight.kind);
  });
}

std::vector<StreamId> Flights::VoidOf(const HostId& target) {
  return Void([&target](const Flight& flight) {
    return flight.target == target && !MayBeOfStranger(flight.kind);
  });
}

std::vector<StreamId> Flights::Void(const std::function<bool(const Flight&)>& is_void) {
  std::vector<StreamId> streams;
  std::erase_if(flights_, [&](const Flight& flight) {
    if (!is_void(flight)) return false;
    if (!flight.done && flight.stream != 0) streams.push_back(flight.stream);
    return true;
  });
  return streams;
}

}  // namespace muster::core
