#pragma once

// Include this header in addition to node.h to use the protocol extensions ("guests"), such as user
// events and queries. It provides the interface of each extension, and the codec for the fields of
// extension messages (guests/README.md).

#include "src/core/asking/port.h"        // IWYU pragma: export
#include "src/core/asking/query_port.h"  // IWYU pragma: export
#include "src/core/events/port.h"        // IWYU pragma: export
#include "src/core/guests/fields.h"      // IWYU pragma: export
