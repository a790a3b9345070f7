#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/wire/message.h"

// Hosts get the types of the core from this header, and include none of a part.
// IWYU pragma: begin_exports
#include "src/base/error.h"
#include "src/core/common/effects.h"
#include "src/core/common/event.h"
#include "src/core/common/event_report.h"
#include "src/core/common/evidence.h"
#include "src/core/common/member_record.h"
#include "src/core/common/options.h"
#include "src/core/common/query_report.h"
#include "src/core/common/stats.h"
#include "src/core/guests/guest_maker.h"
#include "src/core/members/member_table.h"
#include "src/core/members/rtt.h"
// IWYU pragma: end_exports

namespace muster::core {

// Whether input still waited when the host called HandleDeadline.
enum class Backlog : uint8_t {
  kDrained,  // all input that had arrived was handed in
  kMore,     // some input may still wait, so the node gives no verdict now
};

// How the answer to a user's ping may come.
enum class PingPath : uint8_t {
  kAny,       // also by way of other members
  kDatagram,  // only directly over UDP
  kStream,    // only over TCP
};

// The members of the last run that this run has not heard of yet.
struct Awaited {
  std::vector<const wire::Update*> members;
  size_t not_back = 0;  // those of them that had not failed before
};

// How far the view that users see has come.
struct Showing {
  uint64_t version = 0;  // rises with every change that users see
  size_t held_changes = 0;
  bool is_arriving = false;  // the node has joined, but users do not see the members it found yet
};

struct OwnState {
  bool is_isolated = false;
  bool is_leaving = false;
  // Barred by the others as lossy or flapping. The node returns by itself when it is well.
  bool is_on_probation = false;
  bool awaits_former = false;  // a member of the last run has neither been heard of nor refused
  bool has_no_sign = false;  // members are missed, and no host has answered or refused in this run
  Proofs proofs = {};
  // No probe arrives, and a member has tested our address in vain. It saw us at this address.
  Address refused_as = {};
  // Since when a peer has deferred our join, because an unresponsive member still has our name.
  TimePoint deferred_at = TimePoint::Never();
};

// What a node gets at its start beside its identity. A guest that needs something of the last run
// gets it from its maker.
struct NodeStart {
  std::vector<GuestMaker> guests;         // in the order of their numbers
  std::vector<wire::Update> former = {};  // the members of the last run, each with its attributes
};

// The whole protocol of one member: a pure state machine without input or output of its own.
// README.md has the host contract. In short: use one thread; `now` never goes back; after every
// call, carry out the Effects and read NextDeadline() again; never call the node from inside a
// call.
class Node {
 public:
  // `pool` must outlive the node. `options` must be valid. `seed` decides all random choices.
  Node(const Options& options, Identity identity, uint64_t seed, TimePoint now, RecordPool* pool,
       const NodeStart& start = {});
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // For simulators that start with thousands of members and cannot run thousands of joins. Takes
  // over `table`, without events. All its members must be alive, and this member must be in it,
  // unchanged. Call it at most once, before all other inputs. `table` must use the same pool.
  void AdoptTable(TimePoint now, const MemberTable& table, Effects& effects);

  // ---- Inputs ----
  // One datagram. Invalid input is counted and has no other effect.
  void HandlePacket(TimePoint now, const Address& from, std::string_view bytes, Effects& effects);
  // The host accepted `stream` (even id) from `peer`, or connected a stream that the node opened.
  // For an accepted stream, this call can wait until the first message. `proven`: the peer has
  // proved to be this host, and may speak for no other one. Zero: the host asks for no proof.
  void HandleStreamOpened(TimePoint now, StreamId stream, const Address& peer, Effects& effects,
                          const HostId& proven = HostId());
  // One whole frame body, as wire::FrameReader cuts it.
  void HandleStreamMessage(TimePoint now, StreamId stream, std::string_view body, Effects& effects);
  // See Effects::drains().
  void HandleStreamDrained(TimePoint now, StreamId stream, Effects& effects);
  // `why`: the cause, for a user who wants to join. None: `end` says enough.
  void HandleStreamClosed(TimePoint now, StreamId stream, StreamEnd end, Effects& effects,
                          const Error& why = {});
  // The ping with this probe sequence left late, at `sent_at`.
  void HandleLateSend(TimePoint sent_at, uint32_t probe_sequence);
  // The host dropped input before it reached the node. Counts it with the rest.
  void NoteRejected(wire::Reject reason);
  // Runs everything that is due. Hand in all waiting input first. A late call is safe: pass the
  // true time, because lateness counts for local health. An early call does nothing.
  void HandleDeadline(TimePoint now, Backlog backlog, Effects& effects);

  // ---- Commands: a failed status means a bad argument and no effect ----
  // Sets the peers to join through: those that the user configured, and addresses from the
  // last run that NodeStart::former lacks. The node tries all with back-off until one answers.
  // Later it tries those that no member has, so that separated parts of a cluster find each other.
  // Replaces the old seeds; new ones are tried at once. The node's own address is ignored.
  void SetSeeds(TimePoint now, std::vector<Address> configured, std::vector<Address> remembered,
                Effects& effects);
  // Sets addresses from a datastore, most promising first. The node dials them in parallel until
  // one answers. Later it tries those that no member has. Replaces the old hints. At most 4,096 are
  // kept.
  void SetHints(TimePoint now, std::vector<Address> addresses, Effects& effects);
  // Tries each address once, now. Each attempt ends with a kJoinTried event with the returned
  // request id.
  absl::StatusOr<uint64_t> Join(TimePoint now, absl::Span<const Address> addresses,
                                Effects& effects);
  // Announces `leaving`, tells `left` to some peers and counts their receipts. Ends with
  // kLeaveDone. A second call returns kFailedPrecondition. A member that is away stays away: it
  // tells its peers that.
  absl::Status Leave(TimePoint now, Effects& effects);
  // kNotFound: unknown member. kFailedPrecondition: it is up and `evict` is false, or it is this
  // member.
  absl::Status ForceLeave(TimePoint now, const HostId& id, bool prune, bool evict,
                          Effects& effects);
  // Replaces our tags. kInvalidArgument names the limit that is broken.
  absl::Status SetTags(TimePoint now, wire::Tags tags, Effects& effects);
  // Tells the members that this host has another address now.
  absl::Status SetAddress(TimePoint now, const Address& address, Effects& effects);
  // Begins a planned absence: nobody reports this member as failed before its end. Zero ends it.
  // kInvalidArgument: longer than 24 h. kFailedPrecondition: we are leaving or on probation.
  absl::Status SetAway(TimePoint now, Duration length, Effects& effects);
  // Goes on in a new epoch. For a host that may have returned to a snapshot of its memory.
  void RenewEpoch(TimePoint now, Effects& effects);
  // Probes a member. A kPingDone event has the returned request id. kNotFound: unknown
  // member.
  absl::StatusOr<uint64_t> Ping(TimePoint now, const HostId& id, Effects& effects,
                                PingPath path = PingPath::kAny);
  // Runs `command`, in which the host may call its guests. Outside of it, it may only read them.
  void Command(TimePoint now, const std::function<void()>& command, Effects& effects);

  // ---- Output: when to call HandleDeadline ----
  TimePoint NextDeadline() const;

  // ---- Views: valid until the next call that is not const ----
  // members() is what the protocol knows. shown() and its like are what users see. They differ only
  // in changes that are held back (shown/README.md, "Batches").
  const MemberTable& members() const;
  const MemberView* member(const HostId& id) const;
  // The member at this index of members(), as users see it. Null: they do not see it.
  const MemberView* shown(size_t index) const;
  size_t shown_count(wire::State state) const;
  Showing showing() const;
  const Stats& stats() const;
  // Why this member thought that others are silent: the last 64 silences, the oldest first.
  const std::vector<Evidence>& evidence() const;
  const Options& options() const;
  const Identity& identity() const;
  const HostId& id() const;
  OwnState own_state() const;
  // It is isolated, or more than half of the members failed at once.
  Doubt doubt() const;
  Awaited awaited() const;
  bool Knows(const HostId& id) const;  // as a member of this run or of the last one
  // For NodeStart::former of the next run: the members to remember, and their records.
  std::vector<HostId> MemoryIds() const;
  std::vector<wire::Update> MemoryOf(absl::Span<const HostId> ids) const;
  std::vector<wire::Update> MemoryOfFirst(size_t max) const;
  // The members that probe this one, or would if it were up. Walks the table.
  std::vector<HostId> ObserversOf(const HostId& id) const;
  JoinState join_state() const;
  const Error& last_join_error() const;  // none once joined
  Agreement agreement(TimePoint now) const;
  // Rumours that wait to be told; at most one per member.
  size_t queue_depth() const;
  // Rolling digest of all inputs and outputs. Equal runs have equal digests.
  uint64_t digest() const;
  // For tests: aborts if the state of the parts is inconsistent. Walks whole tables.
  void Check() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

// The numbers of the guests: their places in NodeStart::guests, from 1. They stand in messages, so
// they never change.
inline constexpr uint8_t kUserEventsPart = 1;
inline constexpr uint8_t kServicesPart = 2;
inline constexpr uint8_t kAskingPart = 3;

}  // namespace muster::core
