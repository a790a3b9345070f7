#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/core/common/flight.h"
#include "src/core/common/lists.h"

namespace muster::core {

// The probes under way. Usually a few; there is a limit.
class Flights {
 public:
  static constexpr size_t kMax = 1024;

  // Adds a probe and returns it. The pointer is valid until the next Add or Sweep. Null at the
  // limit.
  Flight* Add(Flight flight);
  // Finds the probe with a ping or relayed ping of this sequence. `*relay` is the index of the
  // relay, or -1 for a ping of our own.
  Flight* FindBySequence(uint32_t sequence, int* relay);
  Flight* FindByStream(StreamId stream) { return FindBy(flights_, &Flight::stream, stream); }
  // Finds a probe of this kind to this target that has not ended.
  Flight* FindOpen(const HostId& target, ProbeKind kind);
  // The target sent something that is not an answer. So its silence began after the probe did.
  void HeardFrom(const HostId& target, TimePoint now);
  // The earliest probe whose deadline has come; null if there is none.
  Flight* Due(TimePoint now);
  TimePoint next() const;
  // Removes ended probes whose late answers no longer count.
  void Sweep(TimePoint now);
  // Ends all probes without a result, because after a stall of the host they prove nothing. Returns
  // the streams to close.
  std::vector<StreamId> VoidAll();
  // The same for the probes of a member that is forgotten.
  std::vector<StreamId> VoidOf(const HostId& target);
  const std::vector<Flight>& all() const { return flights_; }
  size_t size() const { return flights_.size(); }

 private:
  std::vector<StreamId> Void(const std::function<bool(const Flight&)>& is_void);

  std::vector<Flight> flights_;
};

}  // namespace muster::core
