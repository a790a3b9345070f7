#pragma once

#include <cstdint>

#include "src/core/common/ports.h"
#include "src/core/common/token_bucket.h"
#include "src/core/common/turn.h"
#include "src/core/events/history.h"
#include "src/core/events/mailer.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/messages.h"
#include "src/core/events/outgoing.h"
#include "src/core/events/retained.h"
#include "src/core/events/spreader.h"

namespace muster::core::events {

// Gives other members what they ask for with a Pull: a run of small events at once, or a large one
// by a flight of its own.
class Supplier {
 public:
  static constexpr size_t kRunMax = 32;  // events in one answer
  static constexpr int64_t kBytesPerSecond = 10'000'000;
  static constexpr int64_t kBurstBytes = 1'000'000;

  struct Stores {
    const History& history;
    const Retained& retained;
    const Outgoing& outgoing;
    const MarkTable& marks;
  };
  Supplier(Turn* turn, Mailer* mailer, Spreader* spreader, const Stores& stores);

  void OnPull(const Source& source, const Pull& pull);

 private:
  // The next event that the asker wants. If there is none, `*none` says why.
  UserEventRef FindNext(const Pull& pull, None* none) const;
  // We lack the next event. If we have gone on without it, the asker must be able to do so, too.
  void ShowWayOn(const Source& source, const Pull& pull, None* none);
  void SendRun(const Source& source, const Pull& pull, UserEventRef event);

  Turn& turn_;
  Mailer& mailer_;
  Spreader& spreader_;
  Stores stores_;
  TokenBucket budget_;
};

}  // namespace muster::core::events
