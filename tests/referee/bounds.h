#pragma once

// What the referee forgives, in seconds. The profile is `lan`, so T is 4 s. These never grow.

namespace muster::referee {

inline constexpr double kTick = 0.5;     // between two looks at the lists
inline constexpr double kInFlight = 10;  // 2 T + 2 s: a verdict that was true may be on its way
inline constexpr double kWrongFor = 20;  // 5 T: how long a list may be wrong
inline constexpr double kUnaware = 15;   // how much longer the agent may say that all is well
inline constexpr int kProbation = 30;    // twice that after a relapse; a run allows no more
inline constexpr double kRelapse = 150;  // troubles of a host that are further apart do not add up
inline constexpr int kCalm = 100;        // after the last trouble; then events are compared

}  // namespace muster::referee
