#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/member/common/folder_writer.h"
#include "src/member/common/host_lines.h"
#include "src/member/model/findings.h"
#include "src/member/model/service_directory.h"
#include "src/member/services/kept_servers.h"
#include "src/member/services/own_services.h"
#include "src/member/services/service_set.h"
#include "src/member/services/service_settings.h"
#include "src/member/services/service_table.h"
#include "src/member/services/set_publisher.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"
#include "src/wire/level.h"

namespace muster::member {

// The services of the cluster, for the API: tells other members those of this host, and collects
// theirs. Use it on the loop's thread.
class ServiceKeeper : public model::ServiceDirectory {
 public:
  struct Options {
    FolderWriter* folder = nullptr;
    HostId self;
    Address address;  // where other members reach this host
    // A change of a service. Never runs within a call of the keeper or of the driver.
    std::function<void(const model::ServiceChange& change)> announce;
    // The same for a change that is no event: of kept servers, or of an address.
    std::function<void()> wake_readers = [] {};
    // False: the member is inside the only program that it serves. Its services end with it, and no
    // balancer reads it. So it uses no files, and keeps no servers of missing members.
    bool serves_host = true;
    Duration forget_after = core::Options().tombstone_for;  // as in OwnServices::Options
    model::CheckOutput check_output = model::CheckOutput::kLog;
  };
  explicit ServiceKeeper(Options options);

  // For the node.
  core::GuestMaker MakeGuest(const core::Options& options = {});
  // Reads the services of the last run, and waits for the disk. So call it before the loop runs.
  // `is_restart`: the agent has replaced its own program. `driver` must live until the loop has
  // ended.
  void Start(runtime::Driver* driver, const std::vector<ServiceSettings>& configured,
             bool is_restart);
  // For a reload; as in OwnServices.
  absl::Status CanConfigure(const std::vector<ServiceSettings>& configured) const {
    return own_.CanConfigure(configured);
  }
  void Configure(const std::vector<ServiceSettings>& configured) { own_.Configure(configured); }

  // For the driver. They do not call it.
  void OnReports(const std::vector<core::EventReport>& reports);
  void OnEvent(const core::Event& event);

  // Hears of each change of all() and kept() at once, also within a call of the driver.
  struct Watcher {
    std::function<void(const ServiceSet& before, const ServiceSet& after)> shown;  // of one member
    std::function<void(const model::KeptServer& server, bool is_listed)> kept;
  };
  // Replaces the watcher, and tells it what there is now. An empty one ends the calls.
  void Watch(Watcher watcher);

  // For `muster doctor`. Empty if this host has no services.
  std::vector<model::Finding> Examine();

  std::vector<model::CheckReport> ReportChecksTo(model::CheckReader reader,
                                                 const model::CheckQuery& query) const;

  // All connections of the API have ended, but not their programs.
  void AwaitHolders() { own_.AwaitHolders(); }
  // Ends all checks. The next Flush() of the folder writes the last state. `is_goodbye`: all
  // members know that this one has left. The keeper must live until the loop has ended.
  void Close(bool is_goodbye);

  // ---- model::ServiceDirectory ----
  std::vector<model::SharedServices> all() const override { return table_.all(); }
  model::SharedServices of(const HostId& member) const override { return table_.of(member); }
  const model::ServiceCounts& counts() const override { return table_.counts(); }
  std::vector<model::SharedServices> all_with_lost() const override {
    return table_.all_with_lost();
  }
  model::ServiceCounts problems() const override { return table_.problems(); }
  std::vector<std::string> retired() const override;
  absl::Status Retire(const std::string& name) override;
  std::vector<model::KeptServer> kept() const override { return kept_.kept(); }
  uint64_t version() const override { return table_.version() + kept_.version() + moves_; }
  std::optional<Order> FindOrder(const model::ServiceKey& key) const override {
    return own_.FindOrder(key);
  }
  std::vector<model::ServiceKey> FindKeys(const std::string& name, uint16_t port) const override {
    return own_.FindKeys(name, port);
  }
  std::vector<model::CheckReport> ReportChecks(const model::CheckQuery& query) const override {
    return ReportChecksTo(model::CheckReader::kThisHost, query);
  }
  absl::Status NoteCheck(const model::ServiceKey& key, const std::string& check,
                         const model::CheckFailure& failure) override {
    return own_.NoteCheck(key, check, failure);
  }
  size_t CountOwn() const override { return own_.CountOwn(); }
  absl::Status Put(const Order& order, Holder holder) override;
  void Release(const model::ServiceKey& key, Holder holder) override { own_.Release(key, holder); }
  absl::Status Remove(const model::ServiceKey& key) override { return own_.Remove(key); }
  absl::Status SetMaintenance(const model::ServiceKey& key,
                              const std::optional<MaintenanceOrder>& order) override {
    return own_.SetMaintenance(key, order);
  }
  absl::Status SetMaintenanceOfAll(const std::optional<std::string>& reason) override {
    return own_.SetMaintenanceOfAll(reason);
  }
  std::vector<model::ServiceKey> KeysInMaintenance() const override {
    return own_.KeysInMaintenance();
  }

  core::Proof proof() const;

 private:
  static constexpr size_t kNewsAtOnce = 64;
  // With more news than this, a turn of the loop takes as many as fit the time.
  static constexpr size_t kManyNews = 512;
  static constexpr Duration kTimeForNews = Duration::Millis(15);

  void HandleChange(const model::ServiceChange& change);
  void Announce();
  bool IsMissing(const model::ServiceInstance& server) const;
  bool HasSubstitute(const model::KeptServer& server) const;
  void SaveServer(const model::ServiceInstance& server);
  // Those of another member that balancers use.
  std::vector<model::KeptServer> ServersOf(const HostId& id) const;
  ServiceTable::Standing StandingOf(const HostId& member) const;
  void HandleOwnChange(bool is_urgent);
  void TakeSet(const UserEvent& event);
  void RemoveDead(const HostId& member);
  void Plan();  // sets the timer

  Options options_;
  Watcher watcher_;
  runtime::Driver* driver_ = nullptr;
  core::events::Port* port_ = nullptr;
  runtime::PostQueue posts_;
  std::deque<model::ServiceChange> news_;  // not announced yet
  runtime::Timer timer_;                   // for the table; not active while there are no services
  ServiceTable table_;
  OwnServices own_;
  KeptFile file_;
  SetPublisher publisher_;
  KeptServers kept_;
  KeptLists server_file_;
  bool has_saved_servers_ = false;
  uint64_t moves_ = 0;  // changes of members with services, which may have a new address
  wire::Level level_ = wire::kOwnLevel;  // of the cluster, at the last event
  bool has_told_of_refusal_ = false;
  bool is_closing_ = false;
  bool is_goodbye_ = false;
};

}  // namespace muster::member
