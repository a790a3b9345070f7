#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/core/events/port.h"

// A patch is a delta that is sent instead of a new version of a retained value, to save bandwidth.
// Each receiver applies the delta to its copy of the previous version. A patch is sent as a
// non-retained event with the value's name and key. The resulting value gets the sequence number
// that follows the patch's own.

namespace muster::core::events {

// The payload of an event that carries a delta to a retained value.
struct Patch {
  static constexpr uint8_t kKind = 1;
  uint64_t version = 0;  // the version of the value after the delta is applied
  uint64_t hash = 0;     // the hash of the resulting payload, so that receivers can verify it
  std::string change;    // the delta, in the format that Start::apply_change reads

  template <typename Fields>
  void Visit(Fields& f) {
    f.Number(version);
    f.Fixed(hash);
    f.Text(change, UserEvent::kPayloadBytesMax);
    f.Check(version <= Incarnation::kEpochMax);
  }
};

// Returns an event that carries the delta `change`. Returns null if applying `change` to `old` does
// not produce `value`, or if the event would be no smaller than `value`. The caller must set the
// event's sender, sequence and send time.
std::shared_ptr<UserEvent> MakePatch(ApplyChange apply, const UserEvent& old,
                                     const UserEvent& value, std::string_view change);

// Applies the delta in `event` to the retained value `old`, and returns the new value. Returns null
// if `event` is not a delta for that version of the value, or if the result has the wrong hash.
UserEventRef ApplyPatch(ApplyChange apply, const UserEvent& old, const UserEvent& event);

}  // namespace muster::core::events
