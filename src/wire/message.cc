#include <iterator>

#include "src/wire/codec.h"

namespace muster::wire {
namespace {

// `names` are in the order of the values.
template <size_t kCount, typename Enum>
const char* NameIn(const char* const (&names)[kCount], Enum value) {
  return static_cast<size_t>(value) < kCount ? names[static_cast<size_t>(value)] : "unknown";
}

}  // namespace

const char* RejectName(Reject reject) {
  static constexpr const char* kNames[] = {
      "none",        "too_short",  "too_long",  "version",         "flags",
      "cluster",     "checksum",   "malformed", "limit",           "name",
      "not_for_us",  "epoch_jump", "state",     "stream_protocol", "table_full",
      "unsolicited", "silent",     "impostor",  "wrong_key",       "replayed",
  };
  static_assert(std::size(kNames) == kRejectCount);
  return NameIn(kNames, reject);
}

const char* StateName(State state) {
  static constexpr const char* kNames[] = {"alive",   "away", "suspect", "failed",
                                           "leaving", "left", "left"};
  static_assert(std::size(kNames) == kStateCount);
  return NameIn(kNames, state);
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
