#pragma once

#include "absl/status/status.h"

namespace muster::agent {

// Prints FormatFailure() and ErrorLinkLine() on standard error.
void PrintFailure(const absl::Status& status, bool with_link = true);

}  // namespace muster::agent
