#pragma once

#include "src/base/error.h"
#include "src/core/common/effects.h"
#include "src/core/common/options.h"
#include "src/wire/message.h"

// Why a join has failed. If a peer has answered, the fact ends with the versions of both agents.

namespace muster::core {

Error RefusalError(const wire::StreamMessage& answer, const Identity& self);
Error OtherClusterError(const wire::StreamMessage& answer, const Identity& self);
// `why` replaces the usual error for this end.
Error StreamEndError(StreamEnd end, const Error& why, const Identity& self);
// The peer has admitted us at `dialled`, but does not answer at the address that it advertises.
Error UnreachableDoorError(const wire::Attributes& door, const Address& dialled);

}  // namespace muster::core
