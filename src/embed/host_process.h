#pragma once

#include "absl/status/status.h"

namespace muster::embed {

// An error if a member would crash the program that has loaded this library: in libuv, which aborts
// on a closed descriptor 0, 1 or 2, or without a pipe; or in a protobuf that is not the one for
// which the library was built.
absl::Status CheckHostProcess();

}  // namespace muster::embed
