#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/member/model/service_directory.h"
#include "src/runtime/checks/port_probe.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"

namespace muster::member {

// Servers whose members are missing. If that may be a fault of Muster's own network, it asks the
// servers themselves, and keeps those that accept a connection (DOUBT.md).
class KeptServers {
 public:
  static constexpr size_t kAskedAtOnce = 64;
  static constexpr size_t kReviewedAtOnce = 2048;
  static constexpr Duration kReviewedFor = Duration::Millis(15);
  static constexpr Duration kAnswerWithin = Duration::Seconds(1);
  static constexpr Duration kAskEvery = Duration::Seconds(5);
  static constexpr Duration kSyncTimeout = Duration::Seconds(5);
  static constexpr Duration kSyncPoll = Duration::Millis(100);

  struct Hooks {
    // False if the lists of members and services tell what has become of the server.
    std::function<bool(const model::ServiceInstance&)> is_missing;
    // How many instances of this service are up.
    std::function<size_t(const std::string& name)> up;
    // Whether an instance of the same service, with the same tags and zone, has taken over.
    std::function<bool(const model::KeptServer&)> has_substitute;
    // The agent has fetched the services of its peers since its start.
    std::function<bool()> is_synced;
    // Further servers of the same change may be lost in the next turns of the loop.
    std::function<bool()> is_changing;
    // kept() has changed by itself.
    std::function<void()> changed;
    // Each change of kept(), at once.
    std::function<void(const model::KeptServer&, bool is_listed)> listed;
  };
  KeptServers(uv_loop_t* loop, Hooks hooks);

  // The server was up until its member failed. `is_former`: or until this agent stopped; then
  // it comes from SavedOf().
  void Lose(const model::KeptServer& server, bool is_former);
  // Its member speaks for it again.
  void Forget(const model::ServiceInstance& server);
  // The state of this member may be different.
  void Look(const HostId& member);
  // An instance of this service has changed.
  void LookAtService(const std::string& name);

  std::vector<model::KeptServer> kept() const;
  // For the next run: the listed servers, and those that have a substitute, with the status kDown.
  std::vector<model::KeptServer> SavedOf(const HostId& member) const;
  uint64_t version() const { return version_; }

  // This object must live until the next turn of the loop.
  void Close();

 private:
  using Key = std::pair<HostId, model::ServiceKey>;
  struct Lost {
    model::KeptServer server;
    TimePoint listed_at;  // last
    TimePoint ask_at;
    bool is_former = false;
    bool is_listed = true;
    bool is_superseded = false;
    TimePoint sync_deadline = {};
  };
  static Key KeyOf(const model::ServiceInstance& server) { return {server.member, server.key()}; }

  // Returns whether it was listed before.
  bool SetListed(Lost* lost, bool is_listed);
  void ReviewIn(Duration delay);
  void Review();
  // It has lost at least as many servers as are up.
  bool IsDoubtful(const std::string& name) const;
  // It is the only missing server of its service, and another instance has taken over.
  bool IsSuperseded(TimePoint now, const Lost& lost);
  void BeginReview(TimePoint now);
  void Judge(TimePoint now, const Key& key);
  void Wake(const Key& key);
  // Returns whether it was listed.
  bool Erase(const Key& key);
  void AskNext(runtime::PortProbe* probe);
  void TakeAnswers();

  uv_loop_t* const loop_;
  Hooks hooks_;
  runtime::Timer timer_;
  runtime::PostQueue posts_;
  std::map<Key, Lost> lost_;
  // Lost servers of services that are in no doubt. Reviews pass them over.
  std::map<Key, Lost> resting_;
  std::deque<std::pair<TimePoint, Key>> rest_ends_;
  struct Count {
    size_t all = 0, resting = 0;
  };
  std::map<std::string, Count> counts_;  // by service
  // A long review takes several turns of the loop.
  std::optional<Key> reviewed_until_;
  TimePoint next_review_;
  // One round of questions. Its answers count together, so that readers get one change.
  std::vector<std::unique_ptr<runtime::PortProbe>> probes_;
  size_t asking_ = 0;
  std::map<Key, Address> unasked_;
  std::map<Key, bool> answers_;
  uint64_t version_ = 0;
};

}  // namespace muster::member
