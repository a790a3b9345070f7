#pragma once

#include "src/api/schema/near_choice.h"  // IWYU pragma: export
#include "src/wire/zone.h"

namespace muster::api {

using wire::kZoneTag;
using wire::ZoneOf;

}  // namespace muster::api
