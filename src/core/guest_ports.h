#pragma once

// Include this beside node.h to use the protocol extensions ("guests"). It provides the interface
// of each extension, and the field codec for messages that are sent through them
// (guests/README.md).

#include "src/core/asking/port.h"        // IWYU pragma: export
#include "src/core/asking/query_port.h"  // IWYU pragma: export
#include "src/core/events/port.h"        // IWYU pragma: export
#include "src/core/guests/fields.h"      // IWYU pragma: export
