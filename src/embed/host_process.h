#pragma once

#include "absl/status/status.h"

namespace muster::embed {

// Returns an error if starting a member would crash the application that loaded this library. That
// happens if descriptor 0, 1 or 2 is closed or too few descriptors are free, because libuv then
// aborts, or if the library's protobuf calls would resolve to another version in the application.
absl::Status CheckHostProcess();

}  // namespace muster::embed
