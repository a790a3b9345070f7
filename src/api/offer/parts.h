#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/api/offer/event_filter.h"
#include "src/api/offer/queries.h"
#include "src/api/offer/service_directory.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/member/model/cluster_keys.h"
#include "src/member/model/findings.h"
#include "src/member/model/inquiries.h"
#include "src/member/standing/standing.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/journal/journal_entry.h"
#include "src/wire/message.h"

// The parts of the agent that this folder asks. The agent implements them; tests use fakes. Use
// them only on the loop's thread. Each `done` runs once, on the loop, and never within the call.

namespace muster::api {

using model::ClusterKeys;
using model::DataFolderState;
using model::Encryption;
using model::EncryptionState;
using model::Inquiries;

// What the handlers of the config file have done in this run.
struct HandlerStats {
  uint64_t succeeded = 0;
  uint64_t failed = 0;  // also killed ones, and programs that did not start
  uint64_t lost = 0;    // events that came too fast
};

// How the files of the settings differ from what the agent uses.
struct ConfigState {
  bool has_reload_failed = false;
  bool has_restart_failed = false;
  size_t pending = 0;  // changed settings that wait for a restart
};

struct CursorState {
  std::string name;
  Sequence after;
  size_t readers = 0;  // streams and handlers that use it now
  TimePoint read_at;   // when it last had a reader
  TimePoint ends_at;   // if it has no reader from now on
  bool is_of_handler = false;
};

// User events, and the order of this agent's stream.
class UserEvents {
 public:
  virtual ~UserEvents() = default;

  // ---- The stream ----
  // The place of the newest event that readers have seen.
  virtual Sequence newest() const = 0;
  // False if the id is in the future, or comes from another agent or data folder.
  virtual bool IsOwnId(const Sequence& id) const { return id <= newest(); }
  // For an event that is not written, such as a member event: `publish` gets its place when all
  // earlier events have been published. It runs at once, within the call, unless some of them are
  // being written. The only callback that does so.
  virtual void Publish(std::function<void(const Sequence& place)> publish) = 0;
  // Called for each user event and gap, in the order of the stream, when it is on disk. Null: stop.
  virtual void Listen(std::function<void(const store::JournalEntry&)> listener) = 0;
  // As store::Journal::Read. Readers use it until they reach newest(), then they listen.
  using ReadDone = std::function<void(absl::StatusOr<std::vector<store::JournalEntry>>)>;
  virtual void Read(const Sequence& after, size_t max, ReadDone done) = 0;

  // ---- Cursors ----
  static constexpr size_t kCursorsMax = 1024;  // beside those of handlers
  // Whether a [[handler]] of the config file keeps its position there.
  virtual bool IsOfHandler(const std::string&) const { return false; }
  // Null: unknown or expired. Valid until the next change.
  virtual const store::JournalCursor* FindCursor(const std::string& name) const = 0;
  // Creates a cursor or moves it, never backwards. kInvalidArgument: the name is not valid, or
  // `after` is a place that does not exist. kFailedPrecondition: too many cursors.
  virtual absl::Status SetCursor(const std::string& name, const Sequence& after) = 0;
  // Sets store::JournalCursor::handler_match, if the cursor exists.
  virtual void SetHandlerMatch(const std::string& /*cursor*/, const std::string& /*match*/) {}
  // The cursor has a reader, and does not expire, as long as the result lives. Null: unknown.
  virtual std::shared_ptr<void> HoldCursor(const std::string& name) = 0;
  virtual std::vector<CursorState> cursors() const = 0;  // sorted by name
  virtual void RemoveCursor(const std::string& name) = 0;

  // ---- Sending ----
  struct Sent {
    core::events::SendResult result;  // with the error, if it was refused
    size_t expected = 0;              // members; 0: no receipts were wanted
    std::vector<HostId> missing;      // of these
    std::string unsaved = {};         // why the event is not on disk; empty: it is
  };
  // `done` runs when the event is on disk or has waited too long for it, and has its receipts.
  virtual void Send(core::events::Draft draft, std::function<void(const Sent&)> done) = 0;
  struct SentAll {
    std::vector<Sequence> taken;            // of the first drafts
    core::events::SendResult refusal = {};  // of the next one, if there is one
    std::string unsaved = {};               // as in Sent
  };
  // Takes the drafts in order, up to the first one that is refused. They want no receipts. `done`
  // runs when those that were taken are on disk.
  virtual void SendAll(std::span<const core::events::Draft> drafts,
                       std::function<void(const SentAll&)> done) = 0;

  virtual std::vector<UserEventRef> retained() const = 0;
  virtual core::events::Stats stats() const = 0;
};

// What happened to this agent itself.
struct SelfEvent {
  std::string type;         // such as "self.started"
  std::string reason;       // for users
  int64_t last_ran_us = 0;  // wall clock; 0: it ran all the time, or this is unknown
};

struct HistoryQuery {
  Sequence after = {};  // only events after this place
  int64_t since_us = 0;
  int64_t until_us = std::numeric_limits<int64_t>::max();
  EventFilter filter = {};
  // If there are more events: the first ones, or the last ones.
  size_t max = std::numeric_limits<size_t>::max();
  bool wants_last = false;
};

// All events but those of users, on disk.
class History {
 public:
  virtual ~History() = default;
  // An event that readers see now. Does not wait for the disk.
  virtual void Add(const StreamEvent& event) = 0;
  // `done` gets the events in order.
  using Done = std::function<void(absl::StatusOr<std::vector<StreamEvent>> events)>;
  virtual void Read(HistoryQuery query, Done done) = 0;
};

// The datastore. An answer can take as long as the store allows.
class Presence {
 public:
  virtual ~Presence() = default;

  virtual const store::PresenceStatus& status() const = 0;
  // The live rows of the cluster, freshest first.
  using Listed = std::function<void(absl::StatusOr<std::vector<store::PresenceRow>> rows)>;
  virtual void List(Listed listed) = 0;
  // Removes the row of a host, unless its incarnation is above `upto`. `removed` is false if there
  // was no row to remove.
  using Purged = std::function<void(const absl::StatusOr<bool>& removed)>;
  virtual void Purge(const HostId& id, Incarnation upto, Purged purged) = 0;
  // Removes the row of a host in the background, after a force-leave.
  virtual void Forget(const HostId& id) = 0;
};

// Events of the datastore: store.failed, store.recovered, store.replaced.
enum class StoreEvent : uint8_t {
  kFailed,     // the datastore started to fail
  kRecovered,  // the datastore works again
  kReplaced,   // damaged data was moved aside, and a new store was created
};

// The agent's DNS server.
class Dns {
 public:
  virtual ~Dns() = default;

  struct State {
    Address address;
    std::vector<std::string> domains;
    Duration ttl;
    std::vector<std::pair<std::string, uint64_t>> queries;  // by result
    uint64_t truncated = 0;
    size_t tcp_connections = 0;
  };
  virtual State state() const = 0;

  // For `muster doctor`. It takes seconds if the host's resolver does not answer.
  using Check = model::Finding;
  using Examined = std::function<void(const std::vector<Check>& checks)>;
  virtual void Examine(Examined done) = 0;
};

// What callers can change, and the agent keeps on disk.
enum class Stored : uint8_t { kTags, kServices, kCursors };

// All parts. They must outlive the backend.
struct Parts {
  UserEvents* user_events = nullptr;
  History* history = nullptr;
  ServiceDirectory* services = nullptr;
  ClusterKeys* cluster_keys = nullptr;
  Inquiries* inquiries = nullptr;
  Presence* presence = nullptr;             // null: no datastore
  Encryption* encryption = nullptr;         // null: no keys
  const DataFolderState* folder = nullptr;  // null: unknown
  const HandlerStats* handlers = nullptr;   // null: none
  // As Backend::ChangeTags.
  std::function<absl::Status(const wire::Tags& set, const std::vector<std::string>& remove)>
      change_tags = nullptr;
  Dns* dns = nullptr;  // null: off
  Queries* queries = nullptr;
  // `done` runs when all changes of this kind are on disk, or with the reason why they are not.
  std::function<void(Stored what, std::function<void(const absl::Status&)> done)> save = nullptr;
  // As in member::Member. Null: only what the node knows counts.
  std::function<standing::Facts()> facts = nullptr;
  std::function<standing::Standing()> judge = nullptr;
  // As in member::GracefulLeave. If they are null, the node leaves immediately.
  std::function<absl::Status()> leave = nullptr;
  std::function<std::string()> leave_warning = nullptr;
  // A member that has left, and that the list omits because a later one has its name. Can be null.
  std::function<std::optional<wire::Update>(const HostId& id)> find_superseded = nullptr;
  // The peers under the previous cluster name that have not joined under the new one.
  std::function<std::vector<wire::Update>()> former_peers = nullptr;
  // False: this is not one of `former_peers`.
  std::function<bool(const HostId& id)> forget_former_peer = nullptr;
  std::function<ConfigState()> config = nullptr;  // null: no differences
};

}  // namespace muster::api
