#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "src/api/incidents/zone_losses.h"
#include "src/api/schema/schema.h"

namespace muster::api {

// One line of `muster history` and the web UI: changes that belong together. Texts are not escaped.
struct Incident {
  enum class End : uint8_t {
    kNone,     // it took no time
    kKnown,    // at end_us
    kUnknown,  // while this agent did not run
    kOpen,     // it lasts
  };
  int64_t begin_us = 0;
  int64_t end_us = 0;
  End end = End::kNone;
  std::vector<std::string> members;  // it is about these
  std::vector<std::string> missing;  // of these, if others are back
  std::string what;                  // such as "failed"
  std::string why;
  bool is_lost_zone = false;      // `what` is a whole sentence, and needs no names
  bool does_host_answer = false;  // of a member that has failed
  std::vector<std::string> by;    // members that noticed it
  bool is_failure = false;        // a member or an instance failed, or this agent had a fault
  bool is_planned = false;        // a deployment, a stop, maintenance or planned downtime
  std::set<std::string> hosts, services;  // the plain names behind `members`
  size_t outages = 0;  // of instances; more than `members` if some went down repeatedly

  bool LastsUntil(int64_t unix_us) const {
    return end == End::kOpen || begin_us >= unix_us || end_us >= unix_us;
  }
};

// Explains a member's `reason`, such as "process gone", in a clause.
std::string MeaningOfReason(const std::string& reason);

// Finds the incidents in the changes of a history, in order. `cluster_size` is the number of all
// members.
std::vector<Incident> FindIncidents(const std::vector<EventAnswer>& events, size_t cluster_size,
                                    const ZoneLosses& zones = {});
// The same in steps. The arguments must outlive the result.
InSteps<std::vector<Incident>> FindIncidentsInSteps(std::span<const EventAnswer> events,
                                                    size_t cluster_size, const ZoneLosses& zones);

}  // namespace muster::api
