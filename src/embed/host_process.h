#pragma once

#include "absl/status/status.h"

namespace muster::embed {

// Returns an error if starting a member would crash the application that loaded this library. libuv
// aborts if descriptor 0, 1 or 2 is closed, or if it cannot create a pipe. The application may also
// export a different protobuf from the one that the library was built with.
absl::Status CheckHostProcess();

}  // namespace muster::embed
