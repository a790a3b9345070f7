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

// Maintains the fallback list: service instances that stay available to load balancers although
// their members are unreachable. A fault may block only Muster's own traffic, so this class probes
// the instances directly, and keeps listing those that accept a connection (see DOUBT.md). Use it
// only on the event loop's thread, and call Close() before destroying it.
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
    // Whether the instance's real status is still unknown: its member has failed, has not
    // reconnected since this agent started, or has just returned and not yet sent its services.
    std::function<bool(const model::ServiceInstance&)> is_missing;
    // How many instances of this service are up.
    std::function<size_t(const std::string& name)> up;
    // Whether the given unreachable instance has a replacement: an instance that is up and has the
    // same service name, tags and zone, as after a failover.
    std::function<bool(const model::KeptServer&)> has_substitute;
    // Whether the agent has fetched the services of its peers since it started.
    std::function<bool()> is_synced;
    // Whether a batch of membership changes is still being applied, so that more calls of Lose()
    // may follow immediately.
    std::function<bool()> is_changing;
    // Called after a pass over the tracked instances has changed the fallback list, kept().
    std::function<void()> changed;
    // Called immediately for each instance that enters or leaves the fallback list, kept().
    std::function<void(const model::KeptServer&, bool is_listed)> listed;
  };
  KeptServers(uv_loop_t* loop, Hooks hooks);

  // Starts tracking an instance as a possible fallback, because it was up until its member failed.
  // `is_former` means that the instance was instead restored from disk at startup; see SavedOf().
  void Lose(const model::KeptServer& server, bool is_former);
  // Stops tracking an instance, because its member reports its status again.
  void Forget(const model::ServiceInstance& server);
  // Schedules a check of which instances of `member` to keep as fallbacks. Call it when that
  // member's state may have changed.
  void Look(const HostId& member);
  // Schedules a check of which instances to keep as fallbacks, if the result may have changed. Call
  // it when an instance of the service `name` has changed.
  void LookAtService(const std::string& name);

  std::vector<model::KeptServer> kept() const;
  // Returns the instances of `member` to save for a restart: the current fallbacks, and those that
  // another instance has replaced, which are marked with the status kDown.
  std::vector<model::KeptServer> SavedOf(const HostId& member) const;
  uint64_t version() const { return version_; }

  // Stops all probes. This object must live until the next iteration of the event loop.
  void Close();

 private:
  using Key = std::pair<HostId, model::ServiceKey>;
  // A tracked service instance whose member is unreachable.
  struct Lost {
    model::KeptServer server;
    // When the instance was last in the fallback list, or was last left out because another
    // instance had replaced it. An unlisted instance is forgotten ServiceTable::kDownFor after this
    // time.
    TimePoint listed_at;
    TimePoint ask_at;
    bool is_former = false;
    bool is_listed = true;
    bool is_superseded = false;
    TimePoint sync_deadline = {};
  };
  static Key KeyOf(const model::ServiceInstance& server) { return {server.member, server.key()}; }

  // Adds the instance to the fallback list or removes it, and returns whether it was listed before.
  bool SetListed(Lost* lost, bool is_listed);
  void ReviewIn(Duration delay);
  // Decides which tracked instances belong in the fallback list, and starts the probes that are
  // due. A long pass is spread over several loop iterations.
  void Review();
  // Whether the service has at least as many instances on unreachable members as instances that are
  // up. So large a loss may be a fault of Muster's own traffic, so the instances are probed.
  bool IsDoubtful(const std::string& name) const;
  // Whether `lost` is the only unreachable instance of its service, and another instance has
  // replaced it. That indicates a failover, so `lost` must not be used as a fallback.
  bool IsSuperseded(TimePoint now, const Lost& lost);
  void BeginReview(TimePoint now);
  void Judge(TimePoint now, const Key& key);
  // Moves an instance from `resting_` back to `lost_`, so that Review() considers it again.
  void Wake(const Key& key);
  // Stops tracking the instance, and returns whether it was in the fallback list.
  bool Erase(const Key& key);
  void AskNext(runtime::PortProbe* probe);
  void TakeAnswers();

  uv_loop_t* const loop_;
  Hooks hooks_;
  runtime::Timer timer_;
  runtime::PostQueue posts_;
  std::map<Key, Lost> lost_;
  // Instances of failed members that are not needed as fallbacks, because most instances of their
  // service are still up. Review() skips them.
  std::map<Key, Lost> resting_;
  std::deque<std::pair<TimePoint, Key>> rest_ends_;
  struct Count {
    size_t all = 0, resting = 0;
  };
  std::map<std::string, Count> counts_;  // the number of tracked instances, by service name
  // The key in `lost_` at which an unfinished Review() resumes in a later loop iteration.
  std::optional<Key> reviewed_until_;
  TimePoint next_review_;
  // The TCP probes that are testing instances of unreachable members. Their results are applied
  // together when all have finished, so that clients see a single change of the fallback list.
  std::vector<std::unique_ptr<runtime::PortProbe>> probes_;
  size_t asking_ = 0;
  std::map<Key, Address> unasked_;
  std::map<Key, bool> answers_;
  uint64_t version_ = 0;
};

}  // namespace muster::member
