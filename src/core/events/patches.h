#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/core/events/port.h"

// A patch is a delta that is sent instead of a retained value, to save bandwidth. Each receiver
// applies it to the previous value. It is a non-retained event with the value's name and key, and
// the resulting value gets the sender's next sequence number.

namespace muster::core::events {

// The payload of a patch.
struct Patch {
  static constexpr uint8_t kKind = 1;
  uint64_t version = 0;  // the version of the patched value
  uint64_t hash = 0;     // the hash of the patched value's payload
  std::string change;    // the delta, in the format that Start::apply_change reads

  template <typename Fields>
  void Visit(Fields& f) {
    f.Number(version);
    f.Fixed(hash);
    f.Text(change, UserEvent::kPayloadBytesMax);
    f.Check(version <= Incarnation::kEpochMax);
  }
};

// Returns the patch from `old` to `value`, or null if `change` does not produce `value` or saves no
// bytes. The caller must set the sender, sequence and time.
std::shared_ptr<UserEvent> MakePatch(ApplyChange apply, const UserEvent& old,
                                     const UserEvent& value, std::string_view change);

// Returns the new value exactly as its sender has it, or null if `event` is not a patch for `old`.
UserEventRef ApplyPatch(ApplyChange apply, const UserEvent& old, const UserEvent& event);

}  // namespace muster::core::events
