#pragma once

#include <vector>

#include "tests/referee/history.h"

namespace muster::referee {

// The history of a seed. Troubles are drawn by their shape: who, how long, how often. They follow
// no known fault. If `only` has kinds, the history has no others.
History Generate(int seed, const std::vector<Kind>& only = {});

// Other histories. They also have tags and services, new addresses, absences, each profile, and two
// zones with a slow link.
History GenerateWide(int seed, const std::vector<Kind>& only = {});
// That of Generate(), with NATs and firewalls besides.
History GenerateNat(int seed, const std::vector<Kind>& only = {});

}  // namespace muster::referee
