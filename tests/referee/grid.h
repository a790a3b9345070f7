#pragma once

#include <cstdint>
#include <optional>

#include "tests/referee/history.h"

// All small histories: 3 or 4 hosts, each shape of trouble, and each way to overlap. GRID.md
// describes them.

namespace muster::referee {

// How many places the grid of histories with so many troubles has. `troubles` is 1 to 3.
int64_t GridSize(int troubles);
// None if the history at this place is like that of another place.
std::optional<History> GridHistory(int troubles, int64_t place);

}  // namespace muster::referee
