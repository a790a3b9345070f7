#pragma once

// What the referee forgives, in seconds. These never grow.

namespace muster::referee {

inline constexpr double kTick = 0.5;    // between two looks at the lists
inline constexpr double kUnaware = 15;  // how much longer the agent may say that all is well
inline constexpr int kProbation = 30;   // each further one is twice as long
inline constexpr int kProbationMax = 600;
inline constexpr double kRelapse = 150;  // troubles of a host that are further apart do not add up
inline constexpr int kCalm = 100;        // after the last trouble; then events are compared

// Those that follow the tolerance T: 10 s and 20 s with the profile `lan`.
struct Bounds {
  explicit Bounds(double tolerance) : in_flight(2 * tolerance + 2), wrong_for(5 * tolerance) {}

  double in_flight;  // a verdict that was true may be on its way
  double wrong_for;  // how long a list may be wrong
};

}  // namespace muster::referee
