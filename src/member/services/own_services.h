#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/error.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/model/findings.h"
#include "src/member/model/service_directory.h"
#include "src/member/services/failure_notes.h"
#include "src/member/services/host_runtime.h"
#include "src/member/services/lifecycle.h"
#include "src/member/services/maintenance.h"
#include "src/member/services/service_file.h"
#include "src/member/services/service_set.h"
#include "src/member/services/service_settings.h"
#include "src/model/check_report.h"
#include "src/model/service_reasons.h"
#include "src/runtime/checks/check_result.h"
#include "src/runtime/checks/check_target.h"
#include "src/runtime/event_log.h"

namespace muster::member {

// The services of this host, and how they are. README.md has the rules.
class OwnServices {
 public:
  using Order = model::ServiceDirectory::Order;
  using Holder = model::ServiceDirectory::Holder;

  // After a restart of the agent, so long programs have to connect again.
  static constexpr uint64_t kComeBackMs = 10'000;
  // After this time, those whose port refuses connections are gone. Not before: a program that runs
  // can do so as well, for example because it uses UDP. But by then, it has connected again.
  static constexpr uint64_t kSeekAfterMs = 1000;

  struct Options {
    uv_loop_t* loop = nullptr;
    Address address;  // where other members reach this host; the port does not matter
    // Something is different. `is_urgent`: a crash must not lose it.
    std::function<void(bool is_urgent)> changed;
    // How long the instance of a failed application stays listed.
    Duration forget_after = core::Options().tombstone_for;
    // An operator has removed an instance of this service that was stopped or never up.
    std::function<void(const std::string& name)> removed_unused = [](const std::string&) {};
  };
  explicit OwnServices(const Options& options)
      : OwnServices(options, MakeHostRuntime(options.loop)) {}
  OwnServices(Options options, std::unique_ptr<HostRuntime> host)
      : options_(std::move(options)), host_(std::move(host)) {}

  // Takes over the services of the config file, and those of the last run. `is_same_run`: the
  // programs have run on, so each service is as it was. Otherwise checks have to find out.
  void Start(const std::vector<ServiceSettings>& configured, const SavedServices& saved,
             bool is_same_run);

  // As in model::ServiceDirectory.
  std::optional<Order> FindOrder(const model::ServiceKey& key) const;
  std::vector<model::ServiceKey> FindKeys(const std::string& name, uint16_t port) const;
  size_t CountOwn() const;
  absl::Status Put(const Order& order, Holder holder);
  void Release(const model::ServiceKey& key, Holder holder);
  absl::Status Remove(const model::ServiceKey& key);
  absl::Status SetMaintenance(const model::ServiceKey& key,
                              const std::optional<Maintenance::Request>& request);
  absl::Status SetMaintenanceOfAll(const std::optional<std::string>& reason);
  std::vector<model::ServiceKey> KeysInMaintenance() const;
  absl::Status NoteCheck(const model::ServiceKey& key, const std::string& check,
                         const model::CheckFailure& failure);

  // Whether these can take the place of the present [[service]] tables.
  absl::Status CanConfigure(const std::vector<ServiceSettings>& configured) const;
  // A service that stays keeps its status, and its check unless that has changed.
  void Configure(const std::vector<ServiceSettings>& configured);
  // The API has closed all connections. Their programs run on, and will connect again.
  void AwaitHolders();
  // This host has another address now.
  void MoveTo(const Address& address);
  // Whether this host is in planned downtime.
  void SetAway(bool is_away);

  ServiceSet set() const;
  SavedServices saved() const;
  // For `muster doctor`: looks for the causes again. Empty if this host has no services.
  std::vector<model::Finding> Examine() const;
  // For `muster why`, with all output. Instances that are down come first. Port 0 selects all.
  std::vector<model::CheckReport> ReportChecks(const std::string& name, uint16_t port) const;

  // Ends all checks. Call it before the destructor.
  void Close();

 private:
  using Key = model::ServiceKey;
  enum class Owner : uint8_t {
    kConfig,
    kApi,      // until Remove()
    kProgram,  // while it holds a connection
  };
  struct Own {
    Order order;  // with the present status
    Owner owner = Owner::kApi;
    Holder holder = 0;        // of kProgram; 0: it is gone, or awaited
    bool is_awaited = false;  // it has until the end of kComeBackMs
    TimePoint since;          // the last change of the status
    std::string json;         // SavedServices::Entry::json, until the next order
    // The one that the order wants, or that of SeekPrograms().
    std::unique_ptr<HostRuntime::Check> check;
    std::optional<runtime::CheckResult> result;  // the latest one of the order's check
    TimePoint checked_at;
    std::string holder_check;  // the check that its holder runs, if the holder has named it
    FailureNotes failures;
    bool is_logged_as_planned = false;  // no warning has reported that it is down
    bool logs_next_body = false;        // its status was logged before the HTTP body had arrived
    // Set from the end of its maintenance until the next result: the reason for which it drained.
    std::optional<std::string> drain_until_checked;
    Lifecycle life;
    bool has_drained = false;  // other members may last have seen it draining or stopped

    runtime::CheckSource source() const {
      return owner == Owner::kConfig ? runtime::CheckSource::kConfigFile
                                     : runtime::CheckSource::kApi;
    }
    bool is_gone() const { return owner == Owner::kProgram && holder == 0 && !is_awaited; }
    bool is_unchecked() const {
      return awaits_report() || (check != nullptr && !order.check.empty() && !result);
    }
    // Its status is unknown until its holder reconnects.
    bool awaits_report() const { return is_awaited && order.reason == model::kUnchecked; }
  };

  absl::Status CheckFromApi(const Order& order) const;
  // Where the checks of this service connect.
  Address Where(const Key& key) const;
  // Keeps the status. True: the check has changed.
  static bool TakeOrder(Own* own, const Order& order);
  absl::Status MakeRoom();
  std::string RemedyForLimit() const;
  // A caller with only the right `use` must not keep a [[service]] out.
  void EndMaintenanceOfUser(const Key& key);
  void TakeMaintenance(Maintenance changed);
  // Starts the check that the order wants, and ends the old one.
  void BeginCheck(const Key& key, Own* own);
  static void EndCheck(Own* own);
  void HandleResult(const Key& key, const runtime::CheckResult& result);
  // False: nothing has changed.
  bool SetStatus(Own* own, model::ServiceStatus status, std::string reason) const;
  // Checks whether awaited programs still listen.
  void SeekPrograms();
  void EndPatience();
  void EndProgram(Own* own);
  void Changed(bool is_urgent);

  // In own_lifecycle.cc:
  Lifecycle::Downtime DowntimeOf(const Key& key) const;
  void BeginLife(Own* own) const;
  // The lifecycle of an instance that is not listed yet. On a new port, it replaces the latest
  // crashed instance of its service.
  Lifecycle LifeOfNew(const Key& key);
  bool IsUnused(const Key& key, const Own& own) const;
  Service Publish(const Key& key, const Own& own) const;
  TimePoint ExpiryOf(const Own& own) const;
  void NotePhases();
  void ScheduleTimer();
  void HandleTimer();

  // In own_diagnosis.cc:
  // Makes a reason fit for other members and their terminals.
  static std::string Clean(std::string reason);
  void NoteResult(Own* own) const;
  void HandleBody(const Key& key, const std::string& body);
  void LogStatus(Own* own) const;
  void LogBroken(Own* own, std::string_view detail) const;
  runtime::LogLevel LevelOfFailure(const Own& own) const;
  void AddDiagnosis(const Own& own, runtime::LogLine* line) const;
  // Why a service is down, beyond its reason. No error: nothing more is known.
  Error FindCause(const Own& own) const;
  model::CheckReport ReportOf(const Key& key, const Own& own) const;

  // In own_storage.cc:
  void Restore(const SavedServices::Entry& entry, const SavedLifecycles& lifecycles,
               bool is_same_run);
  void RestoreLife(const SavedServices::Entry& entry, const SavedLifecycles& lifecycles,
                   Own* own) const;
  TimePoint FromSavedTime(int64_t unix_us) const;

  Options options_;
  std::unique_ptr<HostRuntime> host_;
  absl::btree_map<Key, Own> services_;
  std::vector<std::string> unread_;  // as in SavedServices
  Maintenance maintenance_;
  bool is_away_ = false;
  bool was_away_ = false;  // in the last run, until the awaited holders are back or given up
  // The holders of the last run that have to register again, and whether each has been up.
  absl::btree_map<Key, bool> former_holders_;
  TimePoint seek_at_ = TimePoint::Never();     // the time for SeekPrograms()
  TimePoint give_up_at_ = TimePoint::Never();  // the time for EndPatience()
};

}  // namespace muster::member
