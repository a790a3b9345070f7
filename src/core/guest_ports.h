#pragma once

// What a host of guests needs beside node.h: the port of each guest, and the fields of which the
// host makes its own messages for them (guests/README.md).

#include "src/core/asking/port.h"        // IWYU pragma: export
#include "src/core/asking/query_port.h"  // IWYU pragma: export
#include "src/core/events/port.h"        // IWYU pragma: export
#include "src/core/guests/fields.h"      // IWYU pragma: export
