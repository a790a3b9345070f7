#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/api/offer/parts.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/standing/lists.h"
#include "src/member/standing/standing.h"
#include "src/runtime/driver.h"
#include "src/wire/message.h"

namespace muster::api {

// Facts about the agent that its node does not know. They never change during a run.
struct AgentInfo {
  std::string version;  // of the software
  std::string profile;  // "local", "lan", "wan"
  TimePoint started;
  // Random, below 2^31. It is added to versions and query ids, so that those of another run do not
  // match, even if that run had the same epoch in another data folder.
  uint64_t run_offset = 0;
  uint64_t first_version = 0;  // is added to the versions of the node, which begin at 0
};

// The agent's state at one moment, for GET /v1/status, the metrics and `doctor`.
struct StatusView {
  Address address;
  Duration tolerance;
  std::array<size_t, wire::kStateCount> counts{};
  size_t held = 0;      // changes that wait for their batch
  uint64_t digest = 0;  // hash of the view cell
  size_t tombstones = 0, tombstones_max = 0, members_max = 0;
  core::Agreement agreement;
  core::OwnState own;
  int health = 0;
  bool away = false;   // a planned absence has begun
  uint32_t notes = 0;  // bits of wire::Note, of this agent
  core::JoinState join = core::JoinState::kAlone;
  Error last_join_error;
  bool was_member = false;  // in its last run
  std::array<uint64_t, wire::kRejectCount> rejected{};
  runtime::LoopLag loop_lag;
  runtime::Traffic traffic;

  size_t count(wire::State state) const { return counts[static_cast<size_t>(state)]; }
  size_t up() const { return count(wire::State::kAlive) + count(wire::State::kSuspect); }
  // All peers but those that have differed for 15 s.
  int64_t agreeing() const {
    return static_cast<int64_t>(agreement.peers) -
           std::ranges::count_if(agreement.differing, &core::Differing::is_lasting);
  }
};

// What the agent offers: views, commands and clocks. Tests replace it with a fake. Use it only on
// the loop's thread.
class Backend {
 public:
  Backend(Parts parts, AgentInfo info) : parts_(std::move(parts)), info_(std::move(info)) {}
  virtual ~Backend() = default;

  // ---- Views ----
  const AgentInfo& info() const { return info_; }
  virtual TimePoint now() const = 0;  // monotonic
  // By the present wall clock, so that ages stay right after somebody sets the clock.
  virtual int64_t ToUnixMicros(TimePoint t) const = 0;
  std::string TimeText(TimePoint t) const;  // empty for TimePoint(), which means never
  int64_t now_us() const { return ToUnixMicros(now()); }
  virtual const std::string& cluster() const = 0;
  virtual HostId self() const = 0;
  virtual uint64_t epoch() const = 0;    // of this run
  virtual uint64_t version() const = 0;  // rises with every change that users see
  virtual size_t size() const = 0;       // members in the table, including pruned ones
  // A member as users see it, without changes that are held back (src/core/shown/README.md,
  // "Batches"). A member that users do not see has the state kPruned. The copy is small and stays
  // valid, so a list can show one version of the table.
  virtual core::MemberView view(size_t index) const = 0;
  std::optional<core::MemberView> Find(const HostId& id) const;
  virtual std::string_view name(size_t index) const = 0;  // as configured
  virtual int64_t IndexOf(const HostId& id) const = 0;    // -1 if unknown
  // The name that users see. If a live member with a lower id has the same name, it is "name~1a2b".
  virtual std::string DisplayName(size_t index) const = 0;
  std::string NameOf(const HostId& id, std::string if_unknown = "") const;
  // When an absent member should be back. Never: it is not away.
  virtual TimePoint back_at(const HostId& id) const = 0;
  virtual StatusView status() const = 0;
  virtual standing::Facts facts() const = 0;
  virtual standing::Standing Judge() const = 0;
  // Why any answer may be wrong, or one with this list. Empty if nothing speaks against it.
  std::string warning(std::optional<standing::List> list = std::nullopt) const;
  bool is_address_gone() const { return !facts().address_fault.finding.empty(); }
  virtual core::Awaited awaited() const = 0;

  // ---- Parts ----
  const Parts& parts() const { return parts_; }
  UserEvents* user_events() const { return parts_.user_events; }
  History* history() const { return parts_.history; }
  ServiceDirectory* services() const { return parts_.services; }
  ClusterKeys* cluster_keys() const { return parts_.cluster_keys; }
  Inquiries* inquiries() const { return parts_.inquiries; }
  Encryption* encryption() const { return parts_.encryption; }  // null: this agent has no keys
  Presence* presence() const { return parts_.presence; }        // null: this agent has no datastore
  Dns* dns() const { return parts_.dns; }                       // null: off
  EncryptionState encryption_state() const;
  DataFolderState folder() const { return parts_.folder ? *parts_.folder : DataFolderState(); }
  HandlerStats handlers() const { return parts_.handlers ? *parts_.handlers : HandlerStats(); }
  void set_presence(Presence* presence) { parts_.presence = presence; }
  void set_dns(Dns* dns) { parts_.dns = dns; }

  // ---- Commands: as in runtime::Driver ----
  // Gets the target as given, its address (unset if the name did not resolve), and the error ("" if
  // none).
  using JoinResult = std::function<void(const std::string&, const Address&, const Error&)>;
  virtual void Join(const std::vector<std::string>& targets, JoinResult on_result,
                    std::function<void()> on_done) = 0;
  virtual absl::Status Leave() = 0;  // ends with a kLeaveDone event, and any absence
  // After that event, this says whether events were left undelivered. Otherwise it is empty.
  std::string leave_warning() const { return parts().leave_warning ? parts().leave_warning() : ""; }
  virtual absl::Status ForceLeave(const HostId& id, bool prune, bool evict) = 0;
  // Sets tags of this member, and removes those that no flag or file sets. They stay across
  // restarts, and override those from flags and config file. kNotFound: a tag in `remove` was not
  // set so.
  virtual absl::Status ChangeTags(const wire::Tags& set,
                                  const std::vector<std::string>& remove) = 0;
  virtual absl::Status SetAway(Duration length) = 0;
  using PingResult =
      std::function<void(bool answered, Duration rtt, const std::vector<std::string>& tried)>;
  virtual absl::Status Ping(const HostId& id, PingResult on_result) = 0;

 private:
  Parts parts_;
  AgentInfo info_;
};

// The version of the program that now replaces the agent's, or why the agent's runs on.
using ProgramTried =
    std::function<void(const absl::StatusOr<std::string>& version, bool changes_cluster)>;

// What becomes of the stored events and values if a restart changes the cluster's name.
enum class ClusterData : uint8_t { kInfer, kKeep, kArchive };

struct RestartOrder {
  std::string restore;  // the cluster whose journal the new program takes from the shelf, if any
  ClusterData cluster_data = ClusterData::kInfer;
};

// Tries the installed program. `tried` runs once, on the loop. After a version, the agent stops to
// accept clients before the loop goes on.
using RestartProgram = std::function<void(const RestartOrder& order, ProgramTried tried)>;

struct ReloadResult {
  std::vector<std::string> needs_restart;  // settings that have changed, but are not in use yet
  std::vector<std::string> warnings;
  std::vector<std::string> notes;
};

// Reads the agent's files again, as after SIGHUP. `done` gets the result, or the first error.
using Reloaded = std::function<void(const absl::StatusOr<ReloadResult>& result)>;
using ReloadFiles = std::function<void(Reloaded done)>;

// Where clients reach the agent.
struct Addresses {
  std::vector<std::string> urls;
  std::string read_socket = {};  // the path of the socket that only reads
};

}  // namespace muster::api
