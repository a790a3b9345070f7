#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/wire/message.h"

namespace muster::core {

// The identity of this member, as its host knows it at start.
struct Identity {
  HostId id;           // from the data folder, or fresh random bits
  uint64_t epoch = 1;  // last stored epoch + 1
  std::string cluster = "default";
  wire::Attributes attributes;  // name, address, tags, boot, agent; the node fills in tolerance_ms
};

// Timing presets for one host or rack, for one site, and for several sites. Each sets the period
// and the tolerance (../README.md, "The promise").
enum class Profile : uint8_t { kLocal, kLan, kWan };

// What a node does against datagrams that were recorded (../freshness/README.md). It is of use only
// if the host seals them.
enum class Replays : uint8_t {
  kIgnore,
  kLabel,   // says which run each packet is for
  kRefuse,  // also believes only packets for its own run
};

// All settings of the protocol. `tolerance` and `period` come from the profile. Other times follow
// from them or from round-trip times. In comments, P is `period`, T is `tolerance`, and n is the
// number of members that are up, with this one.
struct Options {
  // The longest silence that is always forgiven; 250 ms to 10 min. A crash is known everywhere
  // within T + 2 s (lan). A higher value forgives more and detects later.
  Duration tolerance = Duration::Seconds(4);
  // A member is failed if its host refuses connections for this long, so its agent does not run. No
  // more than T counts.
  Duration restart_grace = Duration::Max();
  // Every member is probed once per P, whatever n; 50 ms to 1 min, at most T/2. A higher value
  // saves packets and detects later, by at most the same time.
  Duration period = Duration::Seconds(1);

  // Observers of a member, 1 to 16. If n is at most rings + 1, everyone observes everyone.
  int rings = 9;
  // A random member is probed every so many periods. With 12, an idle member sends 2.17 packets a
  // period; the limit is 2.2.
  int extra_probe_periods = 12;
  // Relays asked if a direct probe is not answered in time. 0 to 8; SWIM asks 3.
  int relays = 3;
  // Bounds of the ack timeout of a direct probe, srtt + 4 rttvar (RFC 6298).
  Duration ack_timeout_min = Duration::Millis(20);
  Duration ack_timeout_max = Duration::Millis(500);

  // A member that loses many packets, or fails again soon after it returned, is barred. It stays
  // failed until its own probes have been answered for this long. Each further time doubles it.
  Duration probation_min = Duration::Seconds(30);
  Duration probation_max = Duration::Seconds(600);

  // Gossip: peers per push (all peers if there are at most `copies`), copies of a rumour, and
  // copies while more than `queue_high` rumours wait. `copies` reach all others in a cluster of
  // ten; in a larger one, few members get none. Table exchanges bring what the copies miss.
  int push_fanout = 3;
  int copies = 9;
  int copies_when_busy = 3;
  int queue_high = 100;
  // Time between two pushes while rumours wait, and the shortest time before a new rumour is
  // pushed. That gap gathers the news that comes together.
  Duration push_interval = Duration::Millis(100);
  Duration push_gap_min = Duration::Millis(20);
  // Limits in bytes of payload: for gossip, and for joins, pulls and tables. A burst of changes
  // must not fill a link.
  int64_t gossip_bytes_per_second = 20'000;
  int64_t gossip_burst_bytes = 64'000;
  int64_t bulk_bytes_per_second = 1'000'000;
  int64_t bulk_burst_bytes = 1'000'000;

  // If no seed answers, the node tries again after 50 ms, then after twice as long, up to this. It
  // never gives up. Hosts often start together with their seed.
  Duration join_retry_max = Duration::Seconds(10);
  // The longest time for all receipts of a leave, and for one stream, whatever it carries.
  Duration leave_budget = Duration::Seconds(5);
  Duration stream_budget = Duration::Seconds(8);
  int streams_max = 128;  // that other members may hold open
  // A table leaves in slices of this size, and Effects::drains() waits between them. 0: the host
  // queues any amount.
  size_t stream_slice_bytes = 0;
  // Node::digest() covers the events, too. That takes long in a batch of thousands.
  bool digests_events = true;
  // `leaving` becomes `left` after this time, even without the member's own word.
  Duration leaving_for = Duration::Seconds(10);
  // Tombstones (failed, left) are kept this long after the verdict, so they outlive late rumours
  // and most partitions. In their last `tombstone_quiet` they are not sent. If there are more than
  // `tombstones_max`, the oldest go first.
  Duration tombstone_for = Duration::Seconds(24 * 3600);
  Duration tombstone_quiet = Duration::Seconds(3600);
  int tombstones_max = 10'000;
  // Users see changes that belong together as one (../shown/README.md, "Batches"). The protocol
  // itself never waits for that.
  bool batching = true;
  // The most members that may be up. Further joiners are refused.
  int members_max = 20'000;
  // The table has room for this many members from the start; it grows beyond them. For a simulator:
  // thousands of tables that grow side by side leave gaps in the heap.
  int members_expected = 0;
  // Bytes of each datagram that the host needs to seal it. 0 to 200.
  int reserved_bytes = 0;
  Replays replays = Replays::kIgnore;
  // If another member claims an epoch this far above the known one, it is not believed. No
  // member starts so often unseen.
  uint64_t epoch_jump_max = 1024;

  // How long a node waits for its relays.
  Duration relay_patience() const {
    return std::clamp(period / 2, Duration::Millis(200), Duration::Millis(500));
  }
  // How long a node waits after its start for the members of its last run.
  Duration recall_patience() const { return tolerance * 15; }
  // More members than this in one exchange of tables are an attack.
  size_t subjects_max() const { return 2 * static_cast<size_t>(members_max + tombstones_max); }

  // A limit that suits the default of `members_max`, for the present value. It never shrinks.
  int64_t Scaled(int64_t limit) const {
    return std::max(limit, limit * members_max / Options().members_max);
  }
  // Lets the limits grow that depend on `members_max`.
  void ScaleLimits();

  static Options For(Profile profile);
  // Returns kInvalidArgument with the option, its value and the allowed range. options.cc has all
  // ranges.
  absl::Status Validate() const;
};

// Reads "local", "lan" or "wan"; otherwise returns kInvalidArgument, which names the three.
absl::Status ParseProfile(std::string_view text, Profile* profile);
const char* ProfileName(Profile profile);

}  // namespace muster::core
