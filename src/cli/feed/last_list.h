#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "src/api/schema/services.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/cli/feed/formats.h"
#include "src/model/phase.h"

namespace muster::cli {

// An instance of any service and with any status, as the agent lists it.
struct ListedInstance {
  Instance instance;
  model::Phase phase = model::Phase::kHealthy;
  TimePoint since = {};  // when its status last changed
  // It is still registered, and fails its health check. This excludes a crash.
  bool fails_check = false;
};

// `unix_us` is the wall-clock time at `now`.
std::vector<ListedInstance> ReadListedInstances(const api::ServicesAnswer& answer, TimePoint now,
                                                int64_t unix_us);

// An instance that a feed lists if no instance of its service is up.
struct KeptInstance {
  Instance instance;
  // It had dropped out before the last list, so it is listed only while it fails its check.
  bool is_restored = false;
  // The other services that were at its address while it was up. They have not taken it over.
  std::set<std::string> aliases = {};
};

// Decides what a feed lists for one service while none of its instances is up: the last list, and
// the instances that failed together with it, but no address that another service has taken over.
// This class performs no I/O and reads no clock.
class LastList {
 public:
  // An instance is restored only if it dropped out at most this long before the last one.
  static constexpr Duration kFailedWithin = Duration::Seconds(30);
  // Both must also have been up together for this long, or since the first call to Note().
  // Otherwise, one may be the successor of the other, as after a database failover.
  static constexpr Duration kUpTogetherFor = Duration::Seconds(60);

  // Adopts the Snapshot() of an earlier feed. Call it before Note().
  void Inherit(const std::vector<KeptInstance>& instances);

  // Takes each new state of the service. `listed` is the part of `up` that gets traffic.
  void Note(TimePoint now, const std::vector<Instance>& up, const std::vector<Instance>& listed,
            const std::vector<Instance>& draining);
  // Discards the kept instances, until the service has been up again.
  void Clear() { kept_.clear(); }

  // If this is not empty, Review() needs the instances of all services at these ports.
  std::set<uint16_t> PortsToReview() const;
  // Permanently drops the instances that no longer qualify. Call it after each Note(). Returns the
  // instances of other services that have taken over an address.
  std::vector<Instance> Review(const std::vector<ListedInstance>& all);

  // What to list. Empty while an instance is up.
  std::vector<Instance> Kept() const;
  // What the next feed must know, if no instance is up when it starts.
  std::vector<KeptInstance> Snapshot() const;

  bool is_up() const { return !up_.empty(); }
  // Whether an address was taken over during this outage, so that an empty list is correct.
  bool has_lost_address() const { return has_lost_address_; }

 private:
  struct Record : KeptInstance {
    TimePoint up_since = {};
    TimePoint seen_up = {};  // long before `up_until`, if the agent did not respond in between
    TimePoint up_until = {};
    bool is_listed = true;
    bool was_kept = false;  // it was listed throughout an outage that ended at `up_until`
    bool needs_aliases = true;
  };
  using Key = std::tuple<std::string, Address, std::string>;
  static Key KeyOf(const Instance& each) { return {each.service, each.address, each.member_id}; }

  // Returns the record of an instance that is up now.
  Record Continue(TimePoint now, const Instance& instance);
  void BeginOutage(TimePoint now);
  bool IsLongEnough(TimePoint begin, TimePoint end) const;
  bool IsAlias(const Record& record, const ListedInstance& other) const;

  std::optional<TimePoint> start_;
  std::map<Key, Record> up_;
  std::map<Key, Record> dropped_;  // within kFailedWithin
  std::map<Key, Record> kept_;
  bool is_draining_ = false;  // any instance
  bool has_lost_address_ = false;
};

}  // namespace muster::cli
