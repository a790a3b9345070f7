#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"

namespace muster::core {

// Why a probe was sent. Decides what its result means.
enum class ProbeKind : uint8_t {
  kRing,       // a scheduled probe of a member we observe
  kExtra,      // a probe of a random member
  kFocus,      // a member we observe has just lost packets
  kVote,       // another member accuses the target and asks for our vote
  kSuspicion,  // repeated while a suspicion is open; every fourth on all paths
  kLastLook,   // the last one before a verdict; on all paths at once
  kOwnPath,    // to a member that is not suspected: its answer proves that our own path works
  kLink,       // one of a row that tests whether this host has a good link
  kUser,       // for a user's command
  kDoor,       // to the member whose name or address a joiner claims; on all paths at once
  kJoiner,     // to the address that the other side of a join advertises
  kConfirm,    // others claim a far higher epoch for the target; only its own answer is believed
  kHeal,       // to a failed member's address; without relays
};

enum class ProbePaths : uint8_t {
  kDirect,       // the ping alone
  kDirectFirst,  // then relays and a stream, if the ping is not answered in time
  kAllAtOnce,
  kOwnAtOnce,  // the ping and a stream, but no relays
};

// Probes that measure how many packets their target loses.
constexpr bool IsSample(ProbeKind kind) {
  return kind == ProbeKind::kRing || kind == ProbeKind::kExtra || kind == ProbeKind::kFocus ||
         kind == ProbeKind::kVote;
}

// Probes for the door. Their targets need not be members.
constexpr bool IsForDoor(ProbeKind kind) {
  return kind == ProbeKind::kDoor || kind == ProbeKind::kJoiner;
}

// Probes whose target may be in no table: a joiner, a member of the last run, or one that is
// forgotten while a user waits for the result.
constexpr bool MayBeOfStranger(ProbeKind kind) {
  return IsForDoor(kind) || kind == ProbeKind::kOwnPath || kind == ProbeKind::kUser;
}

// The result of a probe.
struct ProbeAnswer {
  bool answered = false;
  HostId id = HostId();  // the agent that answered
  uint64_t boot = 0;     // 0 if the path does not tell it
  bool is_void = false;  // unanswered, but this proves nothing: the fault may be ours
};

// One probe under way. It starts with a ping. If no ack comes in time, it goes on with relays and a
// stream. Several probes run at once; none waits for another.
struct Flight {
  static constexpr int kRelaysMax = 8;
  static constexpr int kRepeats = 2;
  struct Relay {
    HostId id;
    uint32_t sequence = 0;
    bool nacked = false;
  };

  HostId target;
  Address address;
  Incarnation
      incarnation;  // the target's when the probe began; silence counts only against this one
  ProbeKind kind = ProbeKind::kRing;
  uint32_t sequence = 0;        // the direct ping's
  TimePoint due;                // when it should have left
  TimePoint sent;               // when it left
  TimePoint indirect_at;        // when all paths had been tried
  TimePoint heard_at;           // when the target last sent any packet
  TimePoint deadline;           // end of the current phase
  TimePoint ends_at;            // end of the last phase
  bool indirect = false;        // relays and a stream are being tried
  bool direct_only = false;     // only the ping, no other path
  bool needs_stream = false;    // only an answer over TCP counts
  bool noted_lost = false;      // counted as a lost packet of the target
  bool done = false;            // ended; kept a while for late answers
  uint64_t answers_before = 0;  // answers heard by the node when the ping left (evidence gate)
  std::array<Relay, kRelaysMax> relays{};
  uint8_t relay_count = 0;
  uint8_t first_relays = 0;  // relays asked first; only their nacks come before the probe ends
  std::array<uint32_t, kRepeats> repeats{};  // sequences of the repeated pings
  uint8_t repeat_count = 0;
  StreamId stream = 0;
  bool stream_refused = false;
  bool stream_accepted = false;
  bool stream_foreign = false;  // it was closed, or answered by another program or member
  uint64_t request = 0;         // kUser: the command's id; kDoor, kJoiner: the joiner's stream

  // Ends the probe now, without further questions.
  void Hasten(TimePoint now) {
    deadline = now;
    repeat_count = kRepeats;
  }
  // Nacks of the first relays.
  int nacks() const {
    return static_cast<int>(std::count_if(relays.begin(), relays.begin() + first_relays,
                                          [](const Relay& relay) { return relay.nacked; }));
  }
  bool IsRepeat(uint32_t of) const {
    return std::count(repeats.begin(), repeats.begin() + repeat_count, of) > 0;
  }
  int missing_nacks() const { return first_relays - nacks(); }
  // Whether the ping left so late that a failure proves nothing (../network/README.md, "Evidence
  // gate").
  bool IsLate() const { return sent - due > Duration::Millis(250); }
};

}  // namespace muster::core
