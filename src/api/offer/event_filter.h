#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/api/offer/pattern.h"
#include "src/base/ids.h"
#include "src/base/user_event.h"

namespace muster::api {

// One event, as streams and handlers get it.
struct StreamEvent {
  Sequence place;         // its id
  std::string type;       // such as "member.failed" or "user"
  std::string data;       // JSON
  std::string name = {};  // of the user event, or of the member that it is about
  std::string key = {};   // not empty: a later event with the same name and key replaces this one
  std::string service = {};  // the service that it is about
  HostId member = {};        // the member that it is about, or the sender
  uint64_t missed = 0;       // of `gap`: how many events are lost
  int64_t time_us = 0;       // wall clock
};

// Selects events by type and name.
class EventFilter {
 public:
  // Selects all events.
  EventFilter() = default;
  // `types`: none means all. `name` is a glob for the name of the user event, the service or the
  // member; empty means all events. kInvalidArgument names the wrong value.
  static absl::StatusOr<EventFilter> Create(std::vector<std::string> types, std::string_view name);
  // Events of these types about one member, whatever its name was.
  static EventFilter About(const HostId& member, std::vector<std::string> types);

  // A `gap` has no name: the lost events could have had any.
  bool Matches(const StreamEvent& event) const;
  // Whether it selects events that are on disk: `user` and `gap`.
  bool wants_user_events() const;
  // Whether it selects events of the history: all others.
  bool wants_history() const;
  // Empty: all.
  const std::vector<std::string>& types() const { return types_; }
  // All names that it selects begin with this text.
  const std::string& name_prefix() const { return name_prefix_; }

 private:
  bool MatchesName(std::string_view name) const;

  std::vector<std::string> types_;
  std::optional<Pattern> name_;  // unset: all
  std::string name_prefix_;
  std::string name_rest_;  // of the glob
  std::optional<HostId> member_;
};

// The id with which the JSON of an event begins. Much faster than to read the whole event.
std::optional<Sequence> ReadPlace(std::string_view text);

// Reads the JSON of an event of this agent. Nothing: the text is damaged.
std::optional<StreamEvent> ReadStreamEvent(std::string_view text);

// Adds the phase to a service.down event that an agent before 1.1.0 has stored.
void AddMissingPhase(StreamEvent* event);

}  // namespace muster::api
