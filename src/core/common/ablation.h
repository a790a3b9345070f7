#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string_view>

namespace muster::core {

// Mechanisms of failure detection that the gauntlet and the referee turn off, to measure what
// each is worth. This needs a build with --define muster_ablation=on. In all other builds Without
// is false at compile time and costs nothing. kMechanismNames has the names for the command line,
// in this order.
enum class Mechanism : uint8_t {
  kVotes,         // a quorum of observers; without: the accuser decides alone
  kEvidenceGate,  // the accuser's own round trips before a verdict; without: none needed
  kVoidProbes,    // probes that prove nothing; without: every unanswered probe counts
  kLastLook,      // one more probe on all paths before a verdict; without: none
  kPacedRings,    // fixed observers, paced by the target; without: random targets
  kRttTimeouts,   // ack timeouts from round-trip times; without: always the largest
  kLossy,         // barring members that lose many packets
  kDamping,       // barring members that flap
  kBatching,      // showing users many changes as one
  kRepeats,       // repeated pings within a probe; without: each path is tried once
  kWitnesses,     // voters that act soon after the accuser; without: all wait for 2 T
  kLastRelay,     // asking the relay that reached the target last; without: random relays
  kGoodPeer,      // asking the member with a good link as a relay; without: random relays
  kReplacements,  // voters in place of silent observers; without: none
  kSearch,        // probing members whose observers may all be suspects; without: none
};
inline constexpr std::string_view kMechanismNames[] = {
    "votes",        "evidence-gate", "void-probes", "last-look",    "paced-rings",
    "rtt-timeouts", "lossy",         "damping",     "batching",     "repeats",
    "witnesses",    "last-relay",    "good-peer",   "replacements", "search"};
inline constexpr int kMechanisms = static_cast<int>(std::size(kMechanismNames));
static_assert(kMechanisms == static_cast<int>(Mechanism::kSearch) + 1);

// 0: no mechanism has this name.
constexpr uint32_t MechanismBit(std::string_view name) {
  const auto* found = std::ranges::find(kMechanismNames, name);
  return found == std::end(kMechanismNames) ? 0 : uint32_t{1} << (found - kMechanismNames);
}

// Ablate() turns these mechanisms off, before the first node is made. False: this build cannot.
#ifdef MUSTER_ABLATION
inline constexpr bool kCanAblate = true;
inline uint32_t ablated_mechanisms = 0;
inline bool Ablate(uint32_t bits) {
  ablated_mechanisms = bits;
  return true;
}
inline bool Without(Mechanism mechanism) {
  return (ablated_mechanisms >> static_cast<int>(mechanism) & 1) != 0;
}
#else
inline constexpr bool kCanAblate = false;
constexpr bool Ablate(uint32_t bits) { return bits == 0; }
constexpr bool Without(Mechanism) { return false; }
#endif

}  // namespace muster::core
