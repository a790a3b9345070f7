#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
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

// `number` is its place in the config file, from 1. kInvalidArgument: a value is wrong. Errors have
// three lines, see ../common/start_failure.h.
absl::StatusOr<HandlerSettings> ResolveHandler(const HandlerConfig& config, size_t number);

}  // namespace muster::agent
