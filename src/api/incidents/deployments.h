#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "src/api/incidents/incidents.h"
#include "src/api/schema/json.h"

namespace muster::api {

// Returns a text such as "v=1 to v=2, added canary".
std::string DescribeTagChanges(const StringMap& before, const StringMap& after);
// Joins two explanations, either of which can be empty.
std::string JoinReasons(const std::string& first, const std::string& second);

// Pairs the planned stop of an instance with its return, or with its successor on another port, so
// that a deployment becomes one incident.
class Deployments {
 public:
  struct Instance {
    std::string id;       // begins with the ID of its member
    std::string service;  // the same for all instances of one service on one member
    std::string label;    // such as "web:8080 on n1"
    StringMap tags;
    int64_t since_us = 0;  // when it came up, or when it began to drain or stop
    std::string drain_reason = {};
  };
  struct Stop {
    Instance instance;
    int64_t at_us = 0;
    std::string reason;
    // Otherwise, its registration ended with its process, and no event will report a removal.
    bool stays_registered = false;
    // When the instance ran again, was replaced or was removed, if that completed no deployment.
    std::optional<int64_t> end_us = {};

    // Whether the instance is expected to return, so that the stop has a duration.
    bool IsForMaintenance() const;
  };

  // Returns an incident if the instance has already been replaced. Otherwise, the stop is pending.
  std::optional<Incident> NoteStop(Stop stop);
  // Returns an incident if this completes a deployment. `drained` is the instance at the start of
  // the drain that ends now. `is_new`: it has not just returned from a drain or a failure.
  std::optional<Incident> NoteUp(const Instance& instance, const std::optional<Instance>& drained,
                                 bool is_new);

  // These set `end_us` of the pending stops of an instance or a member. The stops remain pending.
  void EndStop(const std::string& id, int64_t now_us);
  void EndStopsOfMember(const std::string& member_id, int64_t now_us);

  bool HasStopped(const std::string& id) const { return stops_.contains(id); }
  // These return pending stops, oldest first, which will then be no part of a deployment.
  std::vector<Stop> TakeStop(const std::string& id);
  std::vector<Stop> TakeAllStops();
  void KeepPending(const Stop& taken) { stops_.emplace(taken.instance.id, taken); }

 private:
  std::map<std::string, Stop> stops_;  // by id
  // By service: the id of its latest pending stop, and its latest instance that replaced no other.
  std::map<std::string, std::string> last_stopped_;
  std::map<std::string, Instance> last_added_;
  std::map<std::string, int64_t> up_since_us_;  // by id
};

}  // namespace muster::api
