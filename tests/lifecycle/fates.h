#pragma once

#include <cstdint>
#include <string>

namespace muster::lifecycle {

struct Outcome {
  bool has_failed = false;
  std::string story;  // one line for each action, and then what was wrong
};

// Gives a few applications random fates, and compares all agents with the truth after each step.
Outcome Play(uint64_t seed);

}  // namespace muster::lifecycle
