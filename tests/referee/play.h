#pragma once

#include <ostream>

#include "tests/referee/findings.h"
#include "tests/referee/history.h"

namespace muster::referee {

struct PlayOptions {
  std::ostream* log = nullptr;  // gets the events of the members
  // Each core checks its invariants after each input, and aborts if one is broken. This is slower.
  bool checks_cores = false;
};

// Runs a history in the simulator, and judges it. Equal histories have equal findings.
Findings Play(const History& history, const PlayOptions& options = {});

}  // namespace muster::referee
