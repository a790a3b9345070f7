#pragma once

#include <utility>

#include "absl/status/status.h"

// Returns a failed status to the caller.
#define MUSTER_RETURN_IF_ERROR(expression)                                  \
  do {                                                                      \
    if (absl::Status status_ = (expression); !status_.ok()) return status_; \
  } while (false)

// Gives `target` the value of a StatusOr, or returns its failed status to the caller. `target` can
// be a declaration.
#define MUSTER_ASSIGN_OR_RETURN(target, expression) \
  MUSTER_ASSIGN_OR_RETURN_AS(MUSTER_NAME_OF_LINE(__LINE__), target, expression)
#define MUSTER_ASSIGN_OR_RETURN_AS(result, target, expression) \
  auto result = (expression);                                  \
  if (!result.ok()) return result.status();                    \
  target = *std::move(result)
#define MUSTER_NAME_OF_LINE(line) MUSTER_NAME_WITH(line)
#define MUSTER_NAME_WITH(number) status_or_##number
