#pragma once

#include "src/base/error.h"
#include "src/core/common/effects.h"
#include "src/core/common/options.h"
#include "src/wire/message.h"

// These functions build the errors for a failed join. If the peer rejected the join, the error
// names the peer's version and ours.

namespace muster::core {

Error RefusalError(const wire::StreamMessage& answer, const Identity& self);
Error OtherClusterError(const wire::StreamMessage& answer, const Identity& self);
// Describes a connection that ended early. Unless `why` is ok(), it replaces the default error.
Error StreamEndError(StreamEnd end, const Error& why, const Identity& self);
// Describes a peer that admitted us at `dialled`, but does not respond at its advertised address.
Error UnreachableDoorError(const wire::Attributes& door, const Address& dialled);

}  // namespace muster::core
