#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/member/address/address_tracker.h"
#include "src/member/address/member_file.h"
#include "src/member/common/folder_writer.h"
#include "src/member/graceful_leave.h"
#include "src/member/keys/key_service.h"
#include "src/member/keys/own_keys.h"
#include "src/member/model/cluster_keys.h"
#include "src/member/model/inquiries.h"
#include "src/member/model/queries.h"
#include "src/member/own_identity.h"
#include "src/member/pre_sync_values.h"
#include "src/member/queries/data_origin.h"
#include "src/member/queries/inquiries.h"
#include "src/member/queries/query_hub.h"
#include "src/member/queries/questions.h"
#include "src/member/services/service_keeper.h"
#include "src/member/settings.h"
#include "src/member/standing/facts.h"
#include "src/member/standing/join_failures.h"
#include "src/member/standing/standing.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/timer.h"
#include "src/wire/message.h"

namespace muster::member {

// One member of a cluster: the part that the agent and the library have in common. It manages the
// identity, the encryption keys, the advertised address and the services, and responds to other
// members. Its owner decides how events are handled and when the member stops.
//
// Use it only on the thread of its event loop. Call Open(), Bind() and Start() in this order,
// before the loop runs. At the end, even after an error, call Close(), and run the loop until it
// exits. Only then may the member be destroyed.
class Member {
 public:
  // The descriptors that this process kept open across the exec() of an in-place restart.
  struct Inherited {
    int lock = -1;  // the lock on the data directory; -1 after a normal start
    runtime::Driver::Sockets sockets = {};
  };

  // The owner's callbacks. Neither these nor any other callback passed to Member may be empty.
  struct Hooks {
    // `user_events` is the initial state of the user event protocol, such as events restored from
    // disk. `on_event_reports` receives new events, and must not call back into the Member.
    core::events::Start user_events;
    std::function<void(const std::vector<core::EventReport>&)> on_event_reports;
    // `on_service_change` receives each service event, such as "service.up". `on_services_moved` is
    // called when the service list changes without an event: an address has changed, or the set of
    // instances that stay listed although their member is unreachable (see KeptServers).
    std::function<void(const model::ServiceChange&)> on_service_change;
    std::function<void()> on_services_moved;
    // Returns this member's response to `muster status --all`.
    std::function<model::MemberSummary()> summarize;
    // Adds the readiness inputs that only the owner has, such as the state of the datastore.
    std::function<void(standing::Facts*)> add_facts;
    std::function<standing::ClusterChange()> cluster_change = [] {
      return standing::ClusterChange();
    };
  };

  // `loop` and `settings` must outlive the member.
  Member(uv_loop_t* loop, const Settings* settings, StartKeys keys, const Inherited& inherited);

  // ---- Startup ----
  // Locks the data directory, and advances the epoch (the restart counter) in the identity file. It
  // blocks on disk I/O.
  absl::Status Open();
  // Chooses the advertised address, catches up with any missed replacement of the encryption key,
  // calls `make_hooks` and binds the sockets. On success, driver(), services() and the other
  // component accessors may be used.
  absl::Status Bind(const std::function<Hooks()>& make_hooks);
  // Subscribes to the membership events of the protocol node. Each event goes to `before`, then to
  // this member's components, and then to `after`. Incoming queries wait until the owner calls
  // queries().Open().
  void Start(std::function<void(TimePoint now, const core::Event&)> before,
             std::function<void(const core::Event&)> after);

  // ---- Components ----
  // Returns the driver that runs the membership protocol on the sockets. Use it to read the member
  // list, join peers, announce downtime or ping a member.
  runtime::Driver& driver() const { return *driver_; }
  PreSyncValues& user_events() const { return *user_events_; }
  ServiceKeeper& services() const { return *services_; }
  QueryHub& queries() const { return *queries_; }
  model::Inquiries& inquiries() const { return *inquiries_; }
  DataOrigin& data_origin() const { return *data_origin_; }
  model::ClusterKeys& cluster_keys() const { return *cluster_keys_; }
  OwnKeys& own_keys() { return keys_; }
  // Returns the writer of the data directory, which the agent also uses for its own files there.
  FolderWriter& folder() { return folder_; }
  OwnIdentity& identity() { return *identity_; }
  // Returns the address that Bind() chose. The advertised address can change later.
  const Address& first_address() const { return first_address_; }

  // ---- Readiness and self-checks (standing/README.md) ----
  standing::Facts facts() const;
  standing::Standing Judge() const;
  // Whether the `join` setting names another host than this one.
  bool has_seeds() const { return !settings_.seeds.empty() && !driver_->joins_only_itself(); }

  // ---- Commands that change the identity file; see IdentityKeeper ----
  absl::Status ConfigureTags(const wire::Tags& tags) { return keeper_->ConfigureTags(tags); }
  absl::Status ChangeTags(const wire::Tags& set, const std::vector<std::string>& remove) {
    return keeper_->ChangeTags(set, remove, settings_.tags);
  }
  // Saves the member list and the identity now, so that the member can rejoin after a restart.
  void Save(FolderWriter::Done done);

  // ---- Shutdown ----
  GracefulLeave& leave() const { return *leave_; }
  // Whether the member has left the cluster or was evicted. It stays false if the member shuts down
  // during announced downtime (status "away"), because it is expected to return.
  bool has_said_goodbye() const { return has_said_goodbye_; }
  // Stops the health checks of services. Close() also does this.
  void CloseServices();
  // Closes the sockets, calls `before_flush`, flushes pending writes, and then calls `closed`.
  // Unless the member has left first, its peers see a crash. `clean` is false if a write is stuck
  // on a hung disk, in which case the caller must not wait for the event loop to exit.
  void Close(std::function<void()> before_flush, std::function<void(bool clean)> closed);

 private:
  bool is_restart() const { return inherited_.lock >= 0; }
  absl::StatusOr<runtime::Driver::Config> ConfigureDriver();
  void StartUserEvents(core::events::Port* port, bool is_confined);
  void OnAskReport(const core::AskReport& report);
  void OnEvent(const core::Event& event);
  void WatchMilestones();

  uv_loop_t* const loop_;
  const Settings& settings_;
  const Inherited inherited_;
  Address first_address_;
  std::optional<OwnIdentity> identity_;
  OwnKeys keys_;
  FolderWriter folder_;
  std::unique_ptr<IdentityKeeper> keeper_;
  std::unique_ptr<MemberFile> members_;
  std::unique_ptr<AddressTracker> address_;
  std::unique_ptr<Questions> questions_;
  std::unique_ptr<Inquiries> inquiries_;
  std::unique_ptr<DataOrigin> data_origin_;
  std::unique_ptr<KeyService> cluster_keys_;
  std::unique_ptr<QueryHub> queries_;
  std::unique_ptr<ServiceKeeper> services_;
  std::unique_ptr<runtime::Driver> driver_;
  std::unique_ptr<PreSyncValues> user_events_;
  std::unique_ptr<GracefulLeave> leave_;
  standing::JoinFailures refusals_;
  // The startup stages reached so far. facts() records them, so that a member that has reported
  // itself ready does not become unready during a later synchronization.
  mutable standing::Milestones milestones_;
  runtime::Timer milestone_timer_;
  std::function<void(standing::Facts*)> add_facts_;
  std::function<standing::ClusterChange()> cluster_change_;
  bool has_said_goodbye_ = false;
};

// Converts an event that stops the member into an error for the user (see common/start_failure.h).
absl::Status StopReason(const core::Event& event);

}  // namespace muster::member
