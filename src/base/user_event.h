#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "src/base/ids.h"
#include "src/base/time.h"

namespace muster {

// A start epoch and a count within it, in this order. It names an event among those of its sender,
// and a place in an agent's stream. As text: "3-118".
struct Sequence {
  uint64_t epoch = 0;
  uint64_t number = 0;  // from 1

  friend constexpr auto operator<=>(const Sequence&, const Sequence&) = default;
  constexpr bool is_set() const { return number != 0; }
  constexpr Sequence Next() const { return {epoch, number + 1}; }
  std::string ToString() const;
  // Exactly two decimal numbers and a dash; nothing else.
  static std::optional<Sequence> FromString(std::string_view text);
};

// An event that a user sends to all members. It never changes, so the core, the disk's thread and
// the readers share one copy.
struct UserEvent {
  static constexpr size_t kNameBytesMax = 64;
  static constexpr size_t kKeyBytesMax = 128;
  static constexpr size_t kPayloadBytesMax = 64 * 1024;
  static constexpr size_t kValueBytesMax = size_t{1024} * 1024;  // the payload, if it is retained
  // How long all members remember the removal of a retained value, at least.
  static constexpr Duration kRemovalKeptFor = Duration::Seconds(7 * 24 * 3600);
  // While all members have level 6, older removals are evicted only above this number.
  static constexpr size_t kRemovalsMax = 16'384;

  static constexpr size_t PayloadBytesMax(bool is_retained) {
    return is_retained ? kValueBytesMax : kPayloadBytesMax;
  }

  HostId sender;
  Sequence sequence;
  // The sender's event before this one. Unset: this is its first, or its first for a long time.
  Sequence previous;
  TimePoint sent_at;  // by the monotonic clock of this host
  // Not 0: the event is retained. Of two events with the same name and key, the one with the higher
  // rank() counts.
  uint64_t version = 0;
  std::string name;
  std::string key;      // can be empty, but not if the event is retained
  std::string payload;  // any bytes; empty and retained: removes the key
  // What a later version added, passed on as it came. Without a name, nothing of the event could be
  // read, and this is all of it.
  std::string unread;

  // Nothing of the sender is missing between the event `latest` and this one.
  bool Follows(const Sequence& latest) const { return previous <= latest && latest < sequence; }
  bool is_retained() const { return version != 0; }
  bool is_removal() const { return is_retained() && payload.empty(); }
  bool is_readable() const { return !name.empty(); }
  size_t bytes() const { return name.size() + key.size() + payload.size() + unread.size(); }
  // A *large value*. Members below level 3 cannot read it.
  bool is_large() const { return payload.size() > kPayloadBytesMax; }
  // What it counts in a history of so many bytes. A large value counts at most half the share of
  // its sender, so that it fits into the smallest history.
  size_t BytesIn(size_t history) const {
    return is_large() && bytes() > history / 8 ? history / 8 : bytes();
  }
  // Of a retained event: its version first. At the same version, the sender with the higher epoch
  // wins: a host that has forgotten its versions replaces what it sent in its last run. Then a hash
  // of the sender decides.
  Sequence rank() const;
};
using UserEventRef = std::shared_ptr<const UserEvent>;

// 1 to 64 ASCII letters, digits, and "-._:/".
bool IsEventName(std::string_view name);

}  // namespace muster
