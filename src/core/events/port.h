#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/options.h"
#include "src/core/common/stats.h"
#include "src/core/guests/guest_maker.h"

// All that hosts see of an events guest, beside core::EventReport. README.md has their contract.

namespace muster::core::events {

// The newest event of a sender that a member has had.
struct SenderMark {
  HostId sender;
  Sequence last;
  TimePoint sent_at;
  bool has_gap = false;  // the stored history has dropped or missed some of its events
};

// What the retained set holds, in the words of its users: for the errors when it is full.
struct RetainedWords {
  const char* entries = "retained keys";  // "the cluster already has 1024 retained keys"
  const char* remedy = "remove one first with 'muster send NAME --key KEY --retain'";
};

// Makes a payload from the one before and a Draft::change. Empty: the change does not fit. It gets
// bytes from other members, and must give the same result on each of them.
using ApplyChange = std::string (*)(std::string_view old, std::string_view change);

// Keeps what a guest has from its last run among some members (CATCH_UP.md). Use it only within
// Node::Command.
class Confinement {
 public:
  virtual ~Confinement() = default;
  // From now on, no member gets the events until it is admitted.
  virtual void Confine() = 0;
  // This member may get the events.
  virtual void Admit(const HostId& member) = 0;
  // All members may get them.
  virtual void Lift() = 0;
  // The guest forgets all, and goes on as a new member, without a confinement.
  virtual void BeginAnew() = 0;
  // Whether a member that is not admitted has a retained value that this guest lacks. Unset: it has
  // not responded yet. Each such call sends a request, which all versions understand.
  virtual std::optional<bool> HasOtherValues(const HostId& member) = 0;
};

// What the guest needs at its start.
struct Start {
  // How much history is kept for members that were away. One sender may fill a quarter.
  size_t events_max = 32'768;
  size_t bytes_max = size_t{8} * 1024 * 1024;
  // How much the whole cluster may retain. No member sends more.
  size_t keys_max = 1'024;
  size_t retained_bytes_max = size_t{16} * 1024 * 1024;
  RetainedWords words;
  // Only the newest value of each key counts. Others' events then come as kValue, in no order, and
  // nobody makes up for older ones.
  bool only_values = false;
  // Only with `only_values`. The values of this name end with the member whose id is their key.
  std::string_view member_values;
  // Only with `only_values`. Null: values always travel whole.
  ApplyChange apply_change = nullptr;

  // The state that the reports of earlier runs add up to. Times are on the present monotonic clock:
  // the host computes them from ages by the wall clock. They may lie before zero.
  Duration away = Duration::Max();  // since the end of the last run; Max(): this member is new
  std::vector<SenderMark> senders;
  std::vector<UserEventRef> history;   // at most the limits above; in any order
  std::vector<UserEventRef> retained;  // the newest of each name and key, removals too
  // Not null: the guest can be confined. The pointer is set like that of its port.
  Confinement** confinement = nullptr;
  bool is_confined = false;  // from the start; it needs `confinement`
};

// An event that a user wants to send.
struct Draft {
  std::string name;
  std::string key;
  std::string payload;
  bool is_retained = false;
  // How many members must confirm that they have it, this one included. 0: nobody is asked. The
  // answer is a report of the kind kReceipts. It comes when enough have confirmed, or when
  // `patience` has passed.
  size_t receipts = 0;
  Duration patience = Duration::Seconds(5);
  // Optional: how a retained payload differs from our last one, for Start::apply_change. If all
  // members can use it, it travels in place of the payload. Reports always have the whole payload.
  std::string change = {};
  // Others may hold a value of this key that this member has not seen yet. This one is to replace
  // it.
  bool is_early = false;
  // The wall clock in microseconds, which orders concurrent writes of a key. 0 means the start time
  // plus the uptime.
  uint64_t time_us = 0;
};

struct SendResult {
  // kInvalidArgument: a limit is broken; the text names it. kFailedPrecondition: the retained set
  // is full, a member cannot read so large a value, or this member is leaving.
  // kResourceExhausted: try again after `retry_after`.
  absl::Status status;
  Duration retry_after;
  Sequence sequence;
  uint64_t request = 0;  // of the receipts; 0: none
};

// Counters only rise. From `waiting` on, they are present values.
struct Stats {
  uint64_t sent = 0;       // by this member
  uint64_t refused = 0;    // for lack of room
  uint64_t delivered = 0;  // all senders, this member included
  uint64_t recovered = 0;  // of these, asked for because they did not come by themselves
  uint64_t lost = 0;       // gaps reported
  size_t waiting = 0;      // own events that have not left yet
  size_t history_events = 0;
  size_t history_bytes = 0;
  size_t retained_keys = 0;
  size_t retained_bytes = 0;
  size_t removed_keys = 0;  // within the last week
  size_t keys_max = 0, retained_bytes_max = 0, removed_keys_max = 0;
  bool keeps_removals = false;   // beyond a week, because no member is known to be below level 6
  bool has_undelivered = false;  // no peer has confirmed all events that this run has accepted
};

class Port {
 public:
  virtual ~Port() = default;

  // ---- Commands, only within Node::Command ----
  // Accepts an event, and reports it (kEvent). It leaves for other members after Written().
  virtual SendResult Send(Draft draft) = 0;
  // Our own events up to `last` are on disk, so a crash cannot lose them any more. Also call it
  // when the disk fails or hangs: then events go on without this promise. A host that keeps nothing
  // of this guest on disk calls it right after Send, in the same command.
  virtual void Written(const Sequence& last) = 0;
  // Prepares a graceful leave: rejects further events, and asks peers to fetch and confirm the
  // accepted ones for as long as Stats::has_undelivered.
  virtual void Drain() = 0;

  // ---- At any time ----
  // Whether the host has more reports than it can write soon. Then this member confirms no events,
  // so that all senders wait for it, also this member itself.
  virtual void SetBehind(bool is_behind) = 0;

  // ---- Views, at any time ----
  virtual std::vector<UserEventRef> retained() const = 0;  // by name and key, without removals
  virtual Stats stats() const = 0;
  // That this member has had all that a peer has (CATCH_UP.md).
  virtual Proof proof() const = 0;
};

// Whether events of this epoch are from before the run with this Attributes::boot. Unset: the epoch
// is the sender's start count, as in a first run and in older versions, and has no time.
std::optional<bool> IsEpochBefore(uint64_t epoch, uint64_t boot);

// The start of the guest for services: one retained event a member, and nothing on disk.
Start StartForServices(const Options& options = {});

// The maker of the guest, for NodeStart. `*port` is set when the node is made, and is valid for as
// long as the node.
GuestMaker MakeGuest(Start start, Port** port);

}  // namespace muster::core::events
