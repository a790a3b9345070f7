#include "src/core/events/patches.h"

#include <utility>

#include "src/base/hash.h"
#include "src/base/time.h"
#include "src/core/guests/fields.h"

namespace muster::core::events {
namespace {

uint64_t PayloadHash(std::string_view payload) {
  Digest digest;
  digest.Add(payload);
  return digest.value();
}

}  // namespace

std::shared_ptr<UserEvent> MakePatch(ApplyChange apply, const UserEvent& old,
                                     const UserEvent& value, std::string_view change) {
  auto event = std::make_shared<UserEvent>();
  event->name = value.name;
  event->key = value.key;
  Encode(TimePoint(), Patch{value.version, PayloadHash(value.payload), std::string(change)},
         &event->payload);
  const bool is_good =
      event->payload.size() < value.payload.size() && apply(old.payload, change) == value.payload;
  return is_good ? event : nullptr;
}

UserEventRef ApplyPatch(ApplyChange apply, const UserEvent& old, const UserEvent& event) {
  Patch patch;
  if (event.is_retained() || event.name != old.name || event.key != old.key ||
      !event.sequence.Next().is_set() || !Decode(TimePoint(), event.payload, &patch) ||
      patch.version != old.version + 1) {
    return nullptr;
  }
  // After a restart, a sender can reuse a version for a different value. The hash detects that.
  std::string payload = apply(old.payload, patch.change);
  if (payload.empty() || payload.size() > UserEvent::kPayloadBytesMax ||
      PayloadHash(payload) != patch.hash) {
    return nullptr;
  }
  auto value = std::make_shared<UserEvent>();
  value->sender = event.sender;
  value->sequence = event.sequence.Next();
  value->previous = event.sequence;
  value->sent_at = event.sent_at;
  value->version = patch.version;
  value->name = event.name;
  value->key = event.key;
  value->payload = std::move(payload);
  return value;
}

}  // namespace muster::core::events
