#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/datastore/outsiders.h"
#include "src/agent/datastore/presence_plan.h"
#include "src/api/offer/parts.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/timer.h"
#include "src/store/datastore/presence_store.h"

namespace muster::agent {

// Keeps this agent's record in the datastore, gives the driver the addresses of other hosts, and
// removes the records of hosts that left. The driver never waits for the store, and a store error
// never changes a member.
//
// Use it only on the loop's thread.
class PresenceKeeper : public api::Presence {
 public:
  struct Options {
    runtime::Driver* driver = nullptr;  // must outlive the keeper
    std::string kind;                   // for the status
    std::string url;                    // for the status, without secrets
    Duration ttl = Duration::Seconds(3600);
    uint64_t seed = 0;
    // Opens the store. Null: there is no datastore.
    std::function<std::unique_ptr<store::PresenceStore>(store::PresenceOptions)> open;
    std::function<void(api::StoreEvent event, const std::string& detail)> on_event;
  };
  // How long a stop waits for the store to remove the record, and again to close.
  static constexpr uint64_t kCloseMs = 1000;

  explicit PresenceKeeper(Options options);
  ~PresenceKeeper() override;

  // Must get every event of the driver.
  void OnEvent(const core::Event& event);
  // Writes the record again soon, with the current URL and encryption key.
  void RefreshSoon();
  // Removes the record if `goodbye`, then closes the store. `closed` runs later, on the loop, after
  // at most two times kCloseMs. clean == false means that a file operation still hangs: then
  // neither the keeper nor the loop can be destroyed.
  void Close(bool goodbye, std::function<void(bool clean)> closed);

  // ---- api::Presence, for the API ----
  const store::PresenceStatus& status() const override;
  void List(Listed listed) override;
  void Purge(const HostId& id, Incarnation upto, Purged purged) override;
  void Forget(const HostId& id) override;

  standing::Sightings sightings() const;

 private:
  void RunDue();
  void Arm();
  void Look();
  void Looked(absl::StatusOr<store::PresenceScan> scan);
  // Whether the row is of a host that this agent does not know as a member. Otherwise counts the
  // row in `matched_`.
  bool IsStranger(const store::PresenceRow& row);
  void Refresh();
  void Refreshed(const absl::StatusOr<size_t>& live);
  void Erase(const HostId& id, Incarnation upto);
  void Erased(const absl::StatusOr<bool>& removed);
  // Errors are kept for each kind of operation: a store that is full can still be read.
  enum Part : uint8_t { kRefresh, kLook, kErase, kParts };
  void NoteOutcome(Part part, const absl::Status& status);
  // An error for the API, with the URL in front.
  absl::Status Named(const absl::Status& error) const;
  void Announce(api::StoreEvent event, const std::string& detail);
  store::PresenceRecord OwnRecord();
  PresencePlan::Known Count() const;

  void CloseStore();

  Options options_;
  std::unique_ptr<store::PresenceStore> store_;  // null: none
  std::string last_url_;                         // of the last operation
  PresencePlan plan_;
  Outsiders outsiders_{&options_.driver->node()};
  runtime::Timer timer_;  // the next operation, or the time limit of a stop
  // Mutable because status() returns a reference and updates two fields first.
  mutable store::PresenceStatus status_;
  std::array<absl::Status, kParts> outcomes_;  // the last result of each kind of operation
  Incarnation written_;                        // in this agent's record, as last written
  int64_t created_us_ = 0;
  size_t matched_ = 0;   // rows in the last scan whose hosts are members here
  bool is_cut_ = false;  // the last scan did not return all rows
  bool has_hints_ = false;
  bool stopped_ = false;  // the agent was refused or evicted: no more reads or writes
  bool closing_ = false;
  bool is_store_closing_ = false;
  bool store_closed_ = false;
  std::function<void(bool clean)> closed_;
};

}  // namespace muster::agent
