#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/config.h"
#include "src/api/offer/event_filter.h"
#include "src/api/offer/pattern.h"
#include "src/base/time.h"
#include "src/wire/message.h"

namespace muster::agent {

// A checked [[handler]] of the config file.
struct HandlerSettings {
  HandlerConfig config;  // as written
  api::EventFilter filter;
  std::vector<std::pair<std::string, std::shared_ptr<const api::Pattern>>> tags;  // all must match
  Duration timeout;

  bool MatchesTags(const wire::Tags& of_member) const;
  // Under this name, the agent remembers what the handler has done. It changes with the handler.
  std::string CursorName() const;
};

// The handlers that are right. Each mistake adds to `problems` a kInvalidArgument with three lines,
// see ../common/start_failure.h.
std::vector<HandlerSettings> ResolveHandlers(const std::vector<HandlerConfig>& configs,
                                             std::vector<absl::Status>* problems);

}  // namespace muster::agent
