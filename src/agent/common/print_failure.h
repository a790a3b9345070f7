#pragma once

#include "absl/status/status.h"

namespace muster::agent {

// Prints FormatFailure() on standard error.
void PrintFailure(const absl::Status& status);

}  // namespace muster::agent
