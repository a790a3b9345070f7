#pragma once

#include <cstddef>
#include <cstdint>

#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/core/common/options.h"
#include "src/core/common/outbox.h"
#include "src/core/common/stats.h"
#include "src/core/common/token_bucket.h"
#include "src/wire/message.h"

namespace muster::core {

// What every part may use during a call into the node: time, settings, random numbers, the outbox.
// It holds no protocol state of a part.
struct Turn {
  // How this member takes part in the cluster.
  enum class Mode : uint8_t {
    kMember,
    kOnProbation,  // barred as lossy or flapping; waits to come back
    kAway,         // has announced a planned absence, but still runs
    kLeaving,      // for good, or to begin the absence
  };

  Turn(const Options& settings, Identity who, uint64_t seed, TimePoint start);
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  bool is_leaving() const { return mode == Mode::kLeaving; }
  // Whether we may accuse a silent member. Not while we leave, are away or on probation, nor just
  // after our host stood still.
  bool MayAccuse() const { return mode == Mode::kMember && now >= no_accusing_until; }
  // Names us as the author of a claim.
  uint32_t self_tag() const { return static_cast<uint32_t>(identity.id.hi >> 32); }
  // Counts bytes from the network that were dropped.
  void Reject(wire::Reject reason) { ++stats.rejected[static_cast<size_t>(reason)]; }

  const Options options;
  const TimePoint started;
  Identity identity;  // changed by Self alone
  Stats stats;
  Proofs proofs;  // changed by Comparer alone
  // When Node::AdoptTable() placed this node into a simulated cluster that is already established.
  TimePoint adopted_at = TimePoint::Never();
  Rng rng;
  Outbox out;
  TokenBucket bulk;  // bytes for joins, pulls and whole tables

  TimePoint now;
  bool is_drained = true;       // no input waits to be read
  Mode mode = Mode::kMember;    // changed by Self alone
  TimePoint no_accusing_until;  // changed by the node alone
  uint64_t next_request = 1;    // the id of the next user command
};

// The base of the parts. They hold references to each other, so none is ever copied.
class Part {
 public:
  Part(const Part&) = delete;
  Part& operator=(const Part&) = delete;

 protected:
  explicit Part(Turn* turn) : turn_(*turn) {}

  Turn& turn_;
};

}  // namespace muster::core
