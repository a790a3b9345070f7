#include "src/wire/codec.h"

namespace muster::wire {

const char* RejectName(Reject reject) {
  switch (reject) {
    case Reject::kNone:
      return "none";
    case Reject::kTooShort:
      return "too_short";
    case Reject::kTooLong:
      return "too_long";
    case Reject::kVersion:
      return "version";
    case Reject::kFlags:
      return "flags";
    case Reject::kCluster:
      return "cluster";
    case Reject::kChecksum:
      return "checksum";
    case Reject::kMalformed:
      return "malformed";
    case Reject::kLimit:
      return "limit";
    case Reject::kName:
      return "name";
    case Reject::kNotForUs:
      return "not_for_us";
    case Reject::kEpochJump:
      return "epoch_jump";
    case Reject::kState:
      return "state";
    case Reject::kStreamProtocol:
      return "stream_protocol";
    case Reject::kTableFull:
      return "table_full";
    case Reject::kUnsolicited:
      return "unsolicited";
    case Reject::kSilent:
      return "silent";
    case Reject::kImpostor:
      return "impostor";
    case Reject::kWrongKey:
      return "wrong_key";
    case Reject::kReplayed:
      return "replayed";
  }
  return "unknown";
}

const char* StateName(State state) {
  switch (state) {
    case State::kAlive:
      return "alive";
    case State::kSuspect:
      return "suspect";
    case State::kAway:
      return "away";
    case State::kFailed:
      return "failed";
    case State::kLeaving:
      return "leaving";
    case State::kLeft:
    case State::kPruned:
      return "left";
  }
  return "unknown";
}

std::vector<std::string> NoteNames(uint32_t notes) {
  std::vector<std::string> names;
  if ((notes & kNoUdp) != 0) names.emplace_back("no udp");
  if ((notes & kPartlyReachable) != 0) names.emplace_back("partly reachable");
  return names;
}

const char* ReasonText(Reason reason) {
  switch (CauseOf(reason)) {
    case Reason::kNoAnswer:
      return "no answer";
    case Reason::kProcessGone:
      return "process gone";
    case Reason::kProcessFrozen:
      return "process frozen";
    case Reason::kHostUnreachable:
      return "host unreachable";
    case Reason::kLossy:
      return "lossy";
    case Reason::kFlapping:
      return "flapping";
    case Reason::kLeft:
      return "left by itself";
    case Reason::kForced:
      return "forced to leave";
    case Reason::kEvicted:
      return "evicted";
    case Reason::kReplaced:
      return "replaced";
    case Reason::kNotBack:
      return "not back in time";
    case Reason::kOther:
      return "other";
    default:
      return "";
  }
}

}  // namespace muster::wire
