#include "src/core/events/forks.h"

#include "src/base/hash.h"

namespace muster::core::events {
namespace {

constexpr uint64_t kForkTag = uint64_t{0xf04c5d} << 40;

}  // namespace

HostId SubjectOf(const Fork& fork) {
  return {fork.sender_half ^ Mix64(fork.epoch), kForkTag | fork.epoch};
}

std::optional<Fork> ForkOf(const HostId& subject) {
  const uint64_t epoch = subject.lo ^ kForkTag;
  if (epoch > Incarnation::kEpochMax) return std::nullopt;
  return Fork{subject.hi ^ Mix64(epoch), epoch};
}

}  // namespace muster::core::events
