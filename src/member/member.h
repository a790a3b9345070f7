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
#include "src/member/address/address_keeper.h"
#include "src/member/address/member_file.h"
#include "src/member/common/folder_writer.h"
#include "src/member/early_values.h"
#include "src/member/graceful_leave.h"
#include "src/member/keys/key_service.h"
#include "src/member/keys/own_keys.h"
#include "src/member/model/cluster_keys.h"
#include "src/member/model/inquiries.h"
#include "src/member/model/queries.h"
#include "src/member/own_identity.h"
#include "src/member/queries/data_origin.h"
#include "src/member/queries/inquiries.h"
#include "src/member/queries/query_hub.h"
#include "src/member/queries/questions.h"
#include "src/member/services/service_keeper.h"
#include "src/member/settings.h"
#include "src/member/standing/facts.h"
#include "src/member/standing/refusals.h"
#include "src/member/standing/standing.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/timer.h"
#include "src/wire/message.h"

namespace muster::member {

// One member of a cluster, with all that other members expect of it: it has an identity and keys,
// follows its host's address, answers their questions, and keeps the services. Its owner decides
// what happens with events, and when the member ends.
//
// Use it only on the thread of its loop. Call Open(), Bind() and Start() in this order, before the
// loop runs. At the end, also after an error, call Close(), and let the loop run out. Only then may
// the member be destroyed.
class Member {
 public:
  // What the previous program of this process has left open, after a restart in place.
  struct Inherited {
    int lock = -1;  // of the data folder; -1: it is no such restart
    runtime::Driver::Sockets sockets = {};
  };

  // What the member needs of its owner. Here and below, no function may be empty.
  struct Hooks {
    // User events: those of the last run, and what the node reports. It must not call the member.
    core::events::Start user_events;
    std::function<void(const std::vector<core::EventReport>&)> on_event_reports;
    // As in ServiceKeeper::Options.
    std::function<void(const model::ServiceChange&)> on_service_change;
    std::function<void()> on_services_moved;
    // The answer to `muster status --all`.
    std::function<model::MemberSummary()> summarize;
    // Adds what only the owner knows.
    std::function<void(standing::Facts*)> add_facts;
    std::function<standing::ClusterChange()> cluster_change = [] {
      return standing::ClusterChange();
    };
  };

  // `loop` and `settings` must outlive the member.
  Member(uv_loop_t* loop, const Settings* settings, StartKeys keys, const Inherited& inherited);

  // ---- The start ----
  // Locks the data folder, and counts this start in the identity. Waits for the disk.
  absl::Status Open();
  // Chooses the address, and catches up with a replacement of keys. Then calls `make_hooks`, and
  // binds the sockets. If that works, all parts below exist.
  absl::Status Bind(const std::function<Hooks()>& make_hooks);
  // From now on, each event of the node goes to `before`, then to the parts, then to `after`.
  // Queries wait until the owner has opened queries().
  void Start(std::function<void(TimePoint now, const core::Event&)> before,
             std::function<void(const core::Event&)> after);

  // ---- Parts ----
  // Members, and the commands join, away and ping.
  runtime::Driver& driver() const { return *driver_; }
  EarlyValues& user_events() const { return *user_events_; }
  ServiceKeeper& services() const { return *services_; }
  QueryHub& queries() const { return *queries_; }
  model::Inquiries& inquiries() const { return *inquiries_; }
  DataOrigin& data_origin() const { return *data_origin_; }
  model::ClusterKeys& cluster_keys() const { return *cluster_keys_; }
  OwnKeys& own_keys() { return keys_; }
  // The owner writes its own files there, too.
  FolderWriter& folder() { return folder_; }
  OwnIdentity& identity() { return *identity_; }
  // The advertised address that Bind() has chosen. The member can move on from it.
  const Address& first_address() const { return first_address_; }

  // ---- How it stands (standing/README.md) ----
  standing::Facts facts() const;
  standing::Standing Judge() const;
  // Whether the `join` setting names another host than this one.
  bool has_seeds() const { return !settings_.seeds.empty() && !driver_->joins_only_itself(); }

  // ---- Commands that change the identity: as in IdentityKeeper ----
  absl::Status ConfigureTags(const wire::Tags& tags) { return keeper_->ConfigureTags(tags); }
  absl::Status ChangeTags(const wire::Tags& set, const std::vector<std::string>& remove) {
    return keeper_->ChangeTags(set, remove, settings_.tags);
  }
  // Writes the members and the identity now, so that the next run finds the cluster.
  void Save(FolderWriter::Done done);

  // ---- The end ----
  GracefulLeave& leave() const { return *leave_; }
  // It has left or was evicted, and is not merely away: the others do not expect it back.
  bool has_said_goodbye() const { return has_said_goodbye_; }
  // Ends the checks of services. Close() does it, too.
  void CloseServices();
  // Closes the sockets, calls `before_flush`, and writes what waits for the data folder. Without a
  // leave before it, the others see a crash. clean == false: the disk hangs, so the loop will not
  // end.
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
  std::unique_ptr<AddressKeeper> address_;
  std::unique_ptr<Questions> questions_;
  std::unique_ptr<Inquiries> inquiries_;
  std::unique_ptr<DataOrigin> data_origin_;
  std::unique_ptr<KeyService> cluster_keys_;
  std::unique_ptr<QueryHub> queries_;
  std::unique_ptr<ServiceKeeper> services_;
  std::unique_ptr<runtime::Driver> driver_;
  std::unique_ptr<EarlyValues> user_events_;
  std::unique_ptr<GracefulLeave> leave_;
  standing::Refusals refusals_;
  // facts() advances them, so that readiness that a caller has seen is never withdrawn by a sync.
  mutable standing::Milestones milestones_;
  runtime::Timer milestone_timer_;
  std::function<void(standing::Facts*)> add_facts_;
  std::function<standing::ClusterChange()> cluster_change_;
  bool has_said_goodbye_ = false;
};

// Why this event ends the member, as an error of three lines (common/start_failure.h).
absl::Status StopReason(const core::Event& event);

}  // namespace muster::member
