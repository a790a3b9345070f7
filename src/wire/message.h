#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"

// Plain structs for all messages between agents. The core uses only these: no generated protobuf
// type leaves src/wire. codec.h turns them into bytes.

namespace muster::wire {

// The states of a member. Within one incarnation, the later state in this list wins. `kAway` is a
// planned absence, such as a reboot. `kPruned` is a `left` whose tombstone an operator hides
// (force-leave --prune); users see it as `left`. The values are sent to other agents: never
// renumber.
enum class State : uint8_t {
  kAlive = 0,
  kAway = 1,
  kSuspect = 2,
  kFailed = 3,
  kLeaving = 4,
  kLeft = 5,
  kPruned = 6,
};
inline constexpr int kStateCount = 7;
// Programs may use the member.
constexpr bool IsUp(State state) { return state == State::kAlive || state == State::kSuspect; }
// What a joiner can say of itself. Its absence may have been announced before it found a peer.
constexpr bool CanJoin(State state) { return state == State::kAlive || state == State::kAway; }

// Why a member is suspect, failed or left. The values are sent to other agents: never renumber.
enum class Reason : uint8_t {
  kNone = 0,
  kNoAnswer = 1,         // suspect: silent on all paths
  kProcessGone = 2,      // its host refuses connections
  kProcessFrozen = 3,    // its host accepts connections, and nobody answers
  kHostUnreachable = 4,  // its host does neither
  kLossy = 5,            // loses most packets (core/judging, "Sick members")
  kFlapping = 6,         // silent again shortly after it had returned (core/judging)
  kLeft = 7,             // left by itself
  kForced = 8,           // force-leave
  kEvicted = 9,          // force-leave --evict
  // 10 to 12 are 2 to 4, unconfirmed: the accuser heard no other member.
  kReplaced = 13,  // another host took over its name or address
  kNotBack = 14,   // its planned absence is over, and nobody has heard that it is back
  kOther = 15,     // of a later version; Update::detail says which
};
inline constexpr int kUnconfirmedShift = 8;
constexpr bool IsUnconfirmed(Reason reason) {
  return reason > Reason::kEvicted && reason < Reason::kReplaced;
}
// `cause`: kProcessGone, kProcessFrozen or kHostUnreachable.
constexpr Reason Unconfirmed(Reason cause) {
  return static_cast<Reason>(static_cast<int>(cause) + kUnconfirmedShift);
}
constexpr Reason CauseOf(Reason reason) {
  return IsUnconfirmed(reason) ? static_cast<Reason>(static_cast<int>(reason) - kUnconfirmedShift)
                               : reason;
}
// Update::detail beside kHostUnreachable: another program or member listens at the address.
inline constexpr uint16_t kForeignListener = 1;
// Of a failed member: the accuser may have been cut off itself.
constexpr bool MayStillRun(Reason reason) {
  return IsUnconfirmed(reason) && CauseOf(reason) != Reason::kProcessGone;
}
// A member that has left by itself may run again. One that was thrown out, replaced or hidden is
// not expected.
constexpr bool MayReturn(State state, Reason reason) {
  return state < State::kLeft || (state == State::kLeft && reason == Reason::kLeft);
}

// What a member says of its own network. The values travel: never renumber.
enum Note : uint32_t {
  kNoUdp = 1,            // datagrams to or from it are lost; it takes part over TCP alone
  kPartlyReachable = 2,  // some members reach it only through others, or not at all
};
inline constexpr uint32_t kAllNotes = kNoUdp | kPartlyReachable;

using Tags = std::vector<std::pair<std::string, std::string>>;  // sorted by key, keys unique

// What a member says about itself. A change needs a higher incarnation. Shared and immutable once
// decoded. The codec checks names and tags (attributes.h).
struct Attributes {
  std::string name;   // 1-128 of letters, digits, "-._"
  Address address;    // advertised; never taken from a packet's source
  Tags tags;          // at most 32, 512 bytes together
  uint64_t boot = 0;  // start of this run, microseconds since the Unix epoch; identifies the run
  uint32_t tolerance_ms = 0;
  std::string agent;   // version of the software, at most 32 bytes
  uint32_t notes = 0;  // bits of Note
  // The member is failed if its host refuses connections for this long. 0: as the tolerance.
  uint32_t restart_grace_ms = 0;
  std::string more;  // attributes of later versions, passed on unread; not in the hash

  friend bool operator==(const Attributes&, const Attributes&) = default;
};

// Attributes that most members of a cluster share. A frame states them once.
struct CommonAttributes {
  uint16_t port = 0;  // 0: there are no common attributes
  uint32_t tolerance_ms = 0;
  std::string agent;

  friend bool operator==(const CommonAttributes&, const CommonAttributes&) = default;
};

// One member's state at one incarnation. A short update has only the hash of the attributes; a full
// update has both.
struct Update {
  HostId id;  // only the first half in short updates of packets
  Incarnation incarnation;
  State state = State::kAlive;
  uint32_t attributes_hash = 0;  // AttributesHash(); 0 if the sender does not know it
  std::optional<Attributes> attributes;
  Reason reason = Reason::kNone;
  uint16_t detail = 0;      // more about the reason; unknown values are passed on
  uint32_t by = 0;          // first 32 bits of the accuser's host id; 0: nobody
  uint32_t elapsed_ms = 0;  // suspect: time since the silence began; 0: unknown
  uint32_t age_s = 0;       // failed, left: time since the verdict
  uint32_t away_ms = 0;     // away: time until the member should be back
};

// Order-free hash and count of a set of (host id, incarnation, attributes hash).
struct ViewCell {
  uint64_t hash = 0;
  uint32_t count = 0;
  friend bool operator==(const ViewCell&, const ViewCell&) = default;
};

// ---- Rejection ----

// Why input from the network was dropped. It is counted per reason in status; nothing else happens.
enum class Reject : uint8_t {
  kNone = 0,
  kTooShort,
  kTooLong,
  kVersion,  // not a version we speak
  kFlags,    // sealed, or an unknown flag
  kCluster,  // another cluster's tag
  kChecksum,
  kMalformed,       // not a message of the schema, or a required field is missing
  kLimit,           // a count or length above its limit
  kName,            // a name, tag or address that breaks the rules
  kNotForUs,        // a ping that names another host id
  kEpochJump,       // an incarnation too far ahead to be believed without asking the member
  kState,           // an impossible claim, such as our own id and boot with another epoch
  kStreamProtocol,  // a stream message that is not expected now
  kTableFull,       // an unknown member, but the table is full
  kUnsolicited,     // an ack to nothing that we asked
  kSilent,          // a connection without any message
  kImpostor,        // a stream message in the name of a host that did not open the stream
  kWrongKey,        // sealed with a key that this agent lacks, or plain though it must be sealed
  kReplayed,        // a sealed datagram that was opened before, or is for an earlier run
};
inline constexpr int kRejectCount = 20;

// ---- Datagrams ----

enum class PacketType : uint8_t {
  kPing = 1,
  kPingRequest = 2,
  kAck = 3,
  kNack = 4,
  kPull = 5,
  kGossip = 6,
  kVoteRequest = 7,
  kVote = 8,
  kPart = 9,  // for one guest (core/guests)
};
inline constexpr int kPacketTypes = 10;  // size of an array indexed by type; 0 is unused
// The packets that find out whether datagrams arrive.
constexpr bool IsProbe(PacketType type) {
  return type >= PacketType::kPing && type <= PacketType::kNack;
}

// An observer's vote on a subject (core/judging, "Votes"). The values are sent to other agents:
// never renumber.
enum class Vote : uint8_t {
  kNone = 0,     // no vote
  kFor = 1,      // the subject is silent on all paths and should be suspected
  kAgainst = 2,  // the subject has answered
  kVoid = 3,     // this observer could not tell
  kLossy = 4,    // sent unasked: most of this observer's direct probes of the subject are lost
};

// How many guests can tell peers what they hold: those with the numbers 1 to kDigests.
inline constexpr size_t kDigests = 2;

// One datagram. Only the fields of its type are meaningful. The codec rejects a packet that lacks
// one of them. Reused between packets: decoding clears it without freeing memory.
struct Packet {
  // Every packet.
  PacketType type = PacketType::kGossip;
  HostId sender;
  uint64_t epoch = 0;                  // the sender's start epoch
  uint32_t sequence = 0;               // counts the sender's packets; an ack repeats the ping's
  uint8_t health = 0;                  // local health of the sender, 0 (well) to 8
  std::optional<ViewCell> view;        // pings and acks: alive, suspect and leaving members
  std::optional<ViewCell> tombstones;  // one ping in 64: failed and left members
  // In a sealed cluster: the runs of receiver and sender (core/freshness). 0: not said.
  uint32_t for_run = 0;
  uint32_t from_run = 0;

  // kPing: `target_prefix` is the first half of the id that must answer. Zero: any agent at the
  // address answers. Ring 0 is a probe outside the rings; relayed pings have ring kRingRelay.
  // kPingRequest: `target` and its address. kAck and kNack through a relay, kVoteRequest, kVote:
  // `target` is the subject. Other types do not carry `target_prefix`; the host seals them for it.
  uint64_t target_prefix = 0;
  HostId target;
  Address target_address;
  uint8_t ring = 0;
  // kAck, kNack: the sequence of the ping or ping request that this answers. kVote: the sequence of
  // the vote request; 0 if there was none. kGossip: of the pull; 0 if nobody asked.
  uint32_t answers = 0;
  // kAck to a ring ping: time until this observer should probe again. 0: no wish.
  uint16_t pace_ms = 0;
  Vote vote = Vote::kNone;  // kVote
  // kVote: time since the subject last answered this voter, on any path. 0: unknown.
  uint32_t answered_ms = 0;
  // kPing, kAck: digests of what the sender's guests hold, in their order. 0: nothing.
  std::array<uint32_t, kDigests> digests = {};
  // kPart: the number of the guest, and its message.
  uint8_t part = 0;
  std::string body;
  // kPull: members whose full records are wanted, at most limits::kPullIdsMax.
  std::vector<HostId> wanted;

  // Piggybacked updates, at most limits::kUpdatesPerPacketMax.
  std::vector<Update> updates;
  Reject unread = Reject::kNone;  // why an update was left out
};
inline constexpr uint8_t kRingRelay = 255;

// ---- Streams ----

enum class StreamType : uint8_t {
  kUnknown = 0,  // of a later version
  kJoin = 1,     // first message of a joiner
  kJoinAnswer = 2,
  kWrongCluster = 3,  // the names of both clusters
  kPing = 4,
  kAck = 5,
  kSyncSummary = 6,  // short updates; the last frame is marked
  kSyncRecords = 7,  // full updates, and the ids wanted in return; the last frame is marked
  kLeave = 8,        // `left`, sent to a peer that must confirm it
  kReceipt = 9,
  // A comparison of ranges of hash space (src/core/syncing/sync.h).
  kSyncCells = 10,   // one hash per range
  kSyncSplit = 11,   // one hash per leaf of the ranges that differ
  kSyncPrints = 12,  // one hash per member of the leaves that differ
  kPart = 13,        // for one guest (core/guests)
  kPacket = 14,      // a datagram that takes a detour (core/detours)
};

enum class JoinVerdict : uint8_t {
  kAccepted = 1,
  kRetry = 2,         // undecided or busy: try again
  kNameTaken = 3,     // `other` holds the name and answers
  kAddressTaken = 4,  // `other` holds the address and answers
  kCloned = 5,        // the joiner's host id runs elsewhere and answers
  kFull = 6,          // the cluster has reached --max-members
  kUnreachable = 7,   // nothing answers at the address that the joiner advertises
  kOther = 255,       // of a later version; `text` explains it
};

// One message on a stream; only the fields of its type are meaningful.
struct StreamMessage {
  StreamType type = StreamType::kPing;
  HostId sender;
  uint64_t epoch = 0;
  uint64_t boot = 0;        // the sender's; reveals a clone at a known address
  uint64_t running_ms = 0;  // kAck: for how long the sender has run; 0: it does not say
  std::string cluster;      // kJoin: the joiner's cluster; kWrongCluster: the sender's
  // kJoin: updates[0] is the joiner's own full record.
  JoinVerdict verdict = JoinVerdict::kRetry;
  uint64_t epoch_known = 0;  // highest epoch that the sender knows of the joiner's id
  Address seen_as;           // the joiner's address as the sender sees it
  std::string other_name;    // the member that holds the name or address
  HostId other_id;
  Address other_address;
  // In refusals (kJoinAnswer, kWrongCluster). Both can be empty.
  std::string version;  // of the sender
  std::string text;     // for the joiner's user
  std::optional<ViewCell> view;
  // kPing: the member that must answer; zero: any. A kAck answers with sender, epoch and boot.
  // kJoin: the member that the joiner remembers at this address; zero: any host may admit it.
  HostId target;
  // All kSync types. `tombstones`: about tombstones, not live members. `last`: the last frame of
  // its type.
  // kJoinAnswer: `tombstones`: there are more than `updates` has.
  bool tombstones = false;
  bool last = false;
  std::vector<HostId> wanted;  // kSyncSummary, kSyncRecords
  // kSyncCells: members are spread over 2^range_bits ranges, at most 2^limits::kRangeBitsMax.
  uint64_t salt = 0;
  uint8_t range_bits = 0;
  // kSyncSplit: the ranges of `hashes`, ascending; limits::kLeavesPerRange hashes for each.
  // kSyncPrints: the leaves of `hashes`, ascending, and the number of hashes in each leaf.
  std::vector<uint32_t> ranges;
  std::vector<uint32_t> range_sizes;
  // kSyncCells: one per range. kSyncRecords: the prints whose records are wanted.
  std::vector<uint32_t> hashes;
  std::vector<Incarnation> incarnations;  // kSyncPrints: one per hash
  // kSyncSummary: the sender can read common attributes. kSyncRecords: the common attributes.
  bool reads_common = false;
  CommonAttributes common;
  // kPart: the number of the guest, and its message. kPacket: the datagram.
  uint8_t part = 0;
  std::string body;
  std::vector<Update> updates;
  Reject unread = Reject::kNone;  // why an update was left out
};

}  // namespace muster::wire
