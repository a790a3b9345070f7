#include "src/core/common/event.h"

#include "src/base/error.h"

namespace muster::core {

void Event::SetError(const Error& cause) {
  error = std::make_shared<const Error>(cause);
  detail = cause.Line();
}

void Event::AddTo(Digest* digest) const {
  digest->Add(static_cast<uint64_t>(type));
  digest->Add(member.Hash());
  digest->Add(record ? record->hash : 0);
  digest->Add(static_cast<uint64_t>(from));
  digest->Add(static_cast<uint64_t>(to));
  digest->Add(incarnation.raw());
  digest->Add(by);
  digest->Add(static_cast<uint64_t>(reason));
  if (has_foreign_listener) digest->Add(uint64_t{1});
  digest->Add(version);
  digest->Add(batch);
  digest->Add(value);
  digest->Add(asked);
  digest->Add(request);
  digest->Add(address);
  digest->Add(static_cast<uint64_t>(elapsed.micros()));
  digest->Add(detail);
}

const char* EventTypeName(EventType type) {
  switch (type) {
    case EventType::kMemberJoined:
      return "member.joined";
    case EventType::kMemberSuspected:
      return "member.suspected";
    case EventType::kMemberRefuted:
      return "member.refuted";
    case EventType::kMemberFailed:
      return "member.failed";
    case EventType::kMemberLeaving:
      return "member.leaving";
    case EventType::kMemberLeft:
      return "member.left";
    case EventType::kMemberReturned:
      return "member.returned";
    case EventType::kMemberUpdated:
      return "member.updated";
    case EventType::kMemberRestarted:
      return "member.restarted";
    case EventType::kMemberReaped:
      return "member.reaped";
    case EventType::kConflict:
      return "conflict";
    case EventType::kSelfHealth:
      return "self.health";
    case EventType::kSelfIsolated:
      return "self.isolated";
    case EventType::kSelfProbation:
      return "self.probation";
    case EventType::kAgreement:
      return "agreement";
    case EventType::kRefutedSelf:
      return "internal.refuted_self";
    case EventType::kEpochRaised:
      return "internal.epoch_raised";
    case EventType::kJoinTried:
      return "internal.join_tried";
    case EventType::kSeedsWanted:
      return "internal.seeds_wanted";
    case EventType::kLeaveDone:
      return "internal.leave_done";
    case EventType::kPingDone:
      return "internal.ping_done";
    case EventType::kStopConflict:
      return "internal.stop_conflict";
    case EventType::kStopRefused:
      return "internal.stop_refused";
    case EventType::kStopEvicted:
      return "internal.stop_evicted";
    case EventType::kVerdictHeld:
      return "internal.verdict_held";
    case EventType::kMemberAway:
      return "member.away";
    case EventType::kIsolationLasts:
      return "internal.isolation_lasts";
    case EventType::kClusterMerged:
      return "cluster.merged";
  }
  return "internal.unknown";
}

}  // namespace muster::core
