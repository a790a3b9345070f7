#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/time.h"

namespace muster::api {

// A zone outage: the zone has no live member, and its last two or more members failed at about the
// same time. The caller must escape the strings before printing them on a terminal.
struct LostZone {
  std::string zone;
  size_t members = 0;                 // the number of members that failed together
  int64_t first_us = 0, last_us = 0;  // the Unix times of the first and the last failure
  bool is_silent = false;             // none of the failed hosts responds at all
  std::string what;                   // a summary, such as "zone ams: all 3 members failed"
  std::string why;  // the likely cause, such as "its network link or its power may be down"
  std::string remedy;

  // Returns one line that combines `what`, the time of the last failure, and `why`.
  std::string Finding() const;
  // Returns whether a failure in this zone at `failed_us` is part of the outage.
  bool Includes(int64_t failed_us) const { return failed_us >= first_us && failed_us <= last_us; }
};

// Counts the members of each zone in order to detect zone outages. The caller must Add every member
// of one snapshot of the member list before it reads the results.
class ZoneCensus {
 public:
  ZoneCensus(std::string_view own_zone, Duration tolerance);

  // Counts one member. `status` and `reason` have the values of the MemberAnswer fields with these
  // names, and `since_us` is the Unix time at which the member entered that status. Members with an
  // empty `zone` are never part of an outage, because they may be in different locations.
  void Add(std::string_view zone, std::string_view status, std::string_view reason,
           int64_t since_us);

  // Returns the outages, sorted by zone. The local zone is never included.
  std::vector<LostZone> Lost() const;
  // Live() returns the sorted zones that have a live member. Down() returns the sorted zones that
  // have a failed member and no live member.
  std::vector<std::string> Live() const;
  std::vector<std::string> Down() const;
  size_t up_without_zone() const { return up_without_zone_; }

 private:
  enum class Sign : uint8_t { kSilent, kLossy, kHostAnswers };
  struct Failure {
    int64_t at_us = 0;
    Sign sign = Sign::kSilent;
  };
  struct Zone {
    size_t up = 0;
    // The number of members that have announced downtime (`muster away`) and have not returned.
    size_t absent = 0;
    int64_t last_spoke_us = 0;  // when a member last announced a leave or downtime
    std::vector<Failure> failures;
  };

  LostZone Describe(const std::string& name, const Zone& zone) const;
  void AttributeToLocalLink(std::vector<LostZone>* lost) const;

  std::string own_zone_;
  int64_t together_us_;  // failures within this interval count as one outage
  size_t far_up_ = 0;    // the number of live members outside this agent's zone
  size_t up_without_zone_ = 0;
  std::map<std::string, Zone, std::less<>> zones_;
};

}  // namespace muster::api
