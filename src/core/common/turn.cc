#include "src/core/common/turn.h"

#include <algorithm>
#include <utility>

namespace muster::core {
namespace {

Identity WithTolerance(Identity identity, const Options& options) {
  identity.attributes.tolerance_ms = static_cast<uint32_t>(options.tolerance.millis());
  if (options.restart_grace < options.tolerance) {
    identity.attributes.restart_grace_ms =
        static_cast<uint32_t>(std::max<int64_t>(options.restart_grace.millis(), 1));
  }
  return identity;
}

}  // namespace

Turn::Turn(const Options& settings, Identity who, uint64_t seed, TimePoint start)
    : options(settings),
      started(start),
      identity(WithTolerance(std::move(who), settings)),
      rng(seed),
      out(identity.id, identity.attributes.boot, identity.cluster, &stats),
      bulk(settings.bulk_bytes_per_second, settings.bulk_burst_bytes, start),
      now(start),
      no_accusing_until(start) {
  out.set_epoch(identity.epoch);
  out.set_reserved(static_cast<size_t>(options.reserved_bytes));
  out.StartSequenceAt(Rng(~seed).Next());
}

}  // namespace muster::core
