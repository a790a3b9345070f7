#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/wire/message.h"

namespace muster::core {

// Counters that only rise. Bytes are payload, without IP and UDP headers.
struct Stats {
  uint64_t packets_in = 0;
  uint64_t packets_out = 0;
  uint64_t bytes_in = 0;
  uint64_t bytes_out = 0;
  std::array<uint64_t, wire::kPacketTypes> packets_out_by_type{};  // by wire::PacketType
  uint64_t frames_in = 0;
  uint64_t frames_out = 0;
  uint64_t frame_bytes_in = 0;
  uint64_t frame_bytes_out = 0;
  std::array<uint64_t, wire::kRejectCount> rejected{};  // by wire::Reject

  uint64_t probes = 0;            // probes sent
  uint64_t probes_answered = 0;   // answers to the first ping, in time or late
  uint64_t probes_relayed = 0;    // answers only by a relay, a stream or a repeated ping
  uint64_t probes_failed = 0;     // no answer on any path
  uint64_t probes_void = 0;       // proved nothing (evidence gate)
  uint64_t suspicions = 0;        // opened by this member
  uint64_t verdicts = 0;          // `failed` decided by this member
  uint64_t bars = 0;              // lossy or flapping members barred by this member
  uint64_t verdicts_delayed = 0;  // due, but evidence or votes were missing
  uint64_t refutations = 0;       // refuted claims about this member
  uint64_t syncs = 0;             // exchanges of tables begun
  uint64_t syncs_by_ranges = 0;   // exchanges by comparing ranges (sync.h)
  uint64_t syncs_refused = 0;     // range comparisons that a peer closed without an answer
  uint64_t syncs_changed = 0;     // exchanges that changed our table, also those begun by others
  uint64_t stalls = 0;            // times the host was late by more than a period
  uint64_t streams_refused = 0;   // refused or closed early because of streams_max
};

// A peer heard from lately whose table differs from ours.
struct Differing {
  HostId id;
  TimePoint since;
  bool is_lasting = false;  // more than news on its way (PeerCells::kLastingAfter)
};

// Whether the peers heard from within the last 10 periods have the same table as we do.
struct Agreement {
  size_t peers = 0;
  size_t agreeing = 0;
  std::vector<Differing> differing;
  bool hears_nobody = false;  // although members are missed; then no peer counts
};

// Why the list that users see may be wrong. Both texts are empty if nothing speaks against it.
struct Doubt {
  std::string finding;
  std::string remedy;
  TimePoint since;  // when the silence began, if this member is cut off

  std::string ToText() const { return remedy.empty() ? finding : finding + "; " + remedy; }
};

// The latest evidence that this member has all that a peer has, of one kind of data.
struct Proof {
  TimePoint at;           // zero: there was none; progress in a repair counts, too
  bool is_whole = false;  // it has had all that a peer had, since the last meeting
  // A peer listed a retained value during the initial synchronization, and it has not arrived.
  bool lacks_values = false;
};

// What this member has seen of its own place in the cluster.
struct Proofs {
  TimePoint started;  // this run
  // The last *meeting*: the first company of this run, or a join to members that it did not have.
  TimePoint met_at = TimePoint::Never();
  HostId welcomed_by;  // at that meeting; zero: the other member came to this one
  // Since when evidence can be expected: this member is up, and another one is alive.
  TimePoint due_since = TimePoint::Never();
  TimePoint probed_at;    // by another member
  TimePoint counts_from;  // after a stall of the host; earlier evidence may be as old as the stall
  Proof list;
};

enum class JoinState : uint8_t {
  kAlone,    // no seed to wait for
  kJoining,  // has seeds or hints, but none has answered yet
  kJoined,
};

}  // namespace muster::core
