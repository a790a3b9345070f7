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
// Returns the error for a join whose connection ended before a response arrived. The error is based
// on `why` if that holds an error, and otherwise on a default text for `end`.
Error StreamEndError(StreamEnd end, const Error& why, const Identity& self);
// Returns the error for a peer that accepted our join at the address `dialled`, but does not
// respond at the address that it advertises. `door` holds that peer's attributes.
Error UnreachableDoorError(const wire::Attributes& door, const Address& dialled);

}  // namespace muster::core
