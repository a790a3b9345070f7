#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/member/model/service_directory.h"
#include "src/member/services/service_set.h"
#include "src/wire/message.h"

namespace muster::member {

// All services of the cluster: what each member says of its own, and what is known of the member.
class ServiceTable {
 public:
  // How long a down instance with Listing::kExpires is listed, and a dead member's set is kept.
  static constexpr Duration kDownFor = Duration::Seconds(600);
  static constexpr size_t kDueAtOnce = 1024;
  // How long retired() has a name, which gives a monitoring system time to see it.
  static constexpr Duration kRetiredFor = Duration::Seconds(3600);
  static constexpr size_t kRetiredMax = 250;  // beyond this, the oldest name is dropped

  // A member, as users see it. Of an unknown member, `since` does not matter.
  struct Standing {
    bool is_known = false;
    wire::State state = wire::State::kAlive;
    TimePoint since;  // the last change of its state
    // Of its present run.
    uint64_t boot = 0;
    uint64_t epoch = 0;
  };
  struct Hooks {
    std::function<Standing(const HostId& member)> standing_of;
    // A service has a new status, reason or tags, or it is new or gone. For services that
    // were down all the time, only if they begin or cease to be broken, or have crashed again.
    std::function<void(const model::ServiceChange& change)> changed;
    // The member has been away for kDownFor. Comes again after the same time, until Forget().
    std::function<void(const HostId& member)> member_is_dead;
    // All changes of what users see of one member. It comes before `changed`, and can be null.
    std::function<void(const ServiceSet& before, const ServiceSet& after)> shown = nullptr;
  };
  explicit ServiceTable(Hooks hooks) : hooks_(std::move(hooks)) {}
  ServiceTable(const ServiceTable&) = delete;
  ServiceTable& operator=(const ServiceTable&) = delete;

  // `epoch`: of the event that has brought the set; 0: it is of the present run.
  void Set(TimePoint now, const HostId& member, ServiceSet services, uint64_t epoch = 0);
  // The member has a new set that cannot be read. So nothing is known of its old services.
  void SetUnknown(TimePoint now, const HostId& member);
  // Drops the set of a member.
  void Forget(const HostId& member);
  // The state of a member may be different.
  void Look(TimePoint now, const HostId& member);

  // As in model::ServiceDirectory.
  std::vector<model::SharedServices> all() const;
  std::vector<model::SharedServices> all_with_lost() const;
  const model::ServiceCounts& problems() const { return problems_; }
  std::vector<std::string> retired(TimePoint now) const;
  // Searches them without a copy. `test` also gets empty sets.
  bool AnyOf(const std::function<bool(const model::SharedServices&)>& test) const;
  model::SharedServices of(const HostId& member) const;
  const model::ServiceCounts& counts() const { return counts_; }
  uint64_t version() const { return version_; }

  size_t CountUp(const std::string& name) const;
  // Retires a service, until an instance of it is up. Returns false if one is up now.
  bool Retire(TimePoint now, const std::string& name);
  // Does the same, but only if all remaining instances of the service are stopped.
  void RetireIfStopped(TimePoint now, const std::string& name);

  // Never, if there are no services.
  TimePoint next() const { return deadlines_.next(); }
  // Takes at most kDueAtOnce members.
  void Run(TimePoint now);

 private:
  struct Host {
    model::SharedServices published;
    model::SharedServices shown;     // what users see of it; mostly the same object
    model::SharedServices delisted;  // the instances with Listing::kDelisted
    uint64_t epoch = 0;              // as in Set()
    uint64_t boot = 0;               // of the member, when this set was first seen with it
    const char* why_down = nullptr;  // all its services; null: they are as the member says
    TimePoint since;                 // when they went down or came back
    TimePoint dead_at = TimePoint::Never();
  };

  static bool IsOfEarlierRun(const Host& host, const Standing& standing);
  void Refresh(TimePoint now, const HostId& member, Host* host);
  // What users see of a known host. Adds the lost instances that it leaves out to `delisted`.
  static ServiceSet Judge(TimePoint now, const Host& host, const ServiceSet& published,
                          const ServiceSet& before, ServiceSet* delisted);
  void SetDelisted(const ServiceSet& delisted, Host* host);
  void CountProblems(const ServiceSet& before, const ServiceSet& after);
  // Packs a set of services, and gives sets with equal services the same shape.
  model::SharedServices Pack(const ServiceSet& services);
  Host& HostOf(const HostId& member);
  void Tell(const ServiceSet& before, const ServiceSet& after);
  void TellOfEnd(const Service& old);
  void TellOfChange(const Service* old, const Service& service);

  Hooks hooks_;
  LookupMap<std::string, std::weak_ptr<const ServiceSet>> shapes_;  // by their bytes
  size_t shapes_in_use_ = 0;                                        // after the last sweep
  const model::SharedServices none_ = Pack({});
  model::ServiceCounts counts_;
  model::ServiceCounts problems_;
  absl::btree_map<std::string, TimePoint> retired_;  // when each service was retired
  absl::btree_map<HostId, Host> hosts_;
  DeadlineHeap<HostId> deadlines_;
  uint64_t version_ = 1;
};

}  // namespace muster::member
