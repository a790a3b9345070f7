#pragma once

#include <cstddef>
#include <vector>

#include "src/api/context/call.h"
#include "src/api/offer/parts.h"

namespace muster::api {

// How much of a limit is taken. Each stands in the metrics, and `muster doctor` checks it.
struct LimitUse {
  const char* name;   // the label in the metrics
  const char* words;  // "1000 of 1024 WORDS"
  size_t used;
  size_t max;
  const char* remedy;  // empty: it does no harm to reach the limit
};

// The limits that fill up slowly, or by what other hosts do.
std::vector<LimitUse> LimitUses(const Context& context);

// Wrong if one is reached. Those that are near come as a note.
Dns::Check CheckLimitUses(const std::vector<LimitUse>& uses);

}  // namespace muster::api
