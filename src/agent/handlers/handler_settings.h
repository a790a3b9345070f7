#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/config.h"
#include "src/api/offer/event_filter.h"
#include "src/api/offer/pattern.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/wire/message.h"

namespace muster::agent {

// The tags of a member. Null: it is unknown.
using TagsOf = std::function<const wire::Tags*(const HostId& member)>;

// A checked [[handler]] of the config file.
struct HandlerSettings {
  HandlerConfig config;                    // as written
  std::optional<api::EventFilter> events;  // unset: it gets none
  std::optional<api::Pattern> queries;     // their names; unset: it gets none
  api::TagFilter tags;
  Duration timeout;
  std::string shown_path = {};  // of its program, for the log; Handlers sets it

  // `of_member`: the tags of the asking member; null: it is unknown.
  bool WantsQuery(std::string_view name, const wire::Tags* of_member) const;
  bool has_cursor() const { return events && events->wants_user_events(); }
  // Under this name, the agent remembers what the handler has done. It changes with the handler.
  std::string CursorName() const;
  // Its `match` as a text that is equal for equal matches, and that HandlerOfMatch() can read.
  std::string MatchText() const;
};

// Whether this can be a result of HandlerSettings::CursorName().
bool IsHandlerCursor(std::string_view name);
// The events of a handler that no longer exists. If `match` is unreadable, all user events.
HandlerSettings HandlerOfMatch(const std::string& match);

// The handlers that are right. Each mistake adds to `problems` a kInvalidArgument with three lines,
// see src/member/common/start_failure.h.
std::vector<HandlerSettings> ResolveHandlers(const std::vector<HandlerConfig>& configs,
                                             std::vector<absl::Status>* problems);

}  // namespace muster::agent
