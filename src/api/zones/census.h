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

// A zone without a live member, whose last two or more members failed together. Its texts are not
// escaped.
struct LostZone {
  std::string zone;
  size_t members = 0;                 // those that failed together
  int64_t first_us = 0, last_us = 0;  // when they failed, as Unix time
  bool is_silent = false;             // none of their hosts answers
  std::string what;                   // "zone ams: all 3 members failed"
  std::string why;                    // "its link or its power may be down"
  std::string remedy;

  // "zone ams: all 3 members failed at 07:35:22 UTC; its link or its power may be down"
  std::string Finding() const;
  // For a failed member of this zone: it did not fail earlier or later, for a reason of its own.
  bool Includes(int64_t failed_us) const { return failed_us >= first_us && failed_us <= last_us; }
};

// Counts the members of each zone, as one agent sees them at one moment.
class ZoneCensus {
 public:
  ZoneCensus(std::string_view own_zone, Duration tolerance);

  // `status` and `reason` as in MemberAnswer. Members with an empty `zone` are in no zone that can
  // be lost: nothing says that they stand in one place.
  void Add(std::string_view zone, std::string_view status, std::string_view reason,
           int64_t since_us);

  // By name. Never the own zone.
  std::vector<LostZone> Lost() const;
  // By name: those with a live member; those with none, but with a failed member.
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
    size_t absent = 0;          // away, or not back from that
    int64_t last_spoke_us = 0;  // when a member last said that it leaves or goes away
    std::vector<Failure> failures;
  };

  LostZone Describe(const std::string& name, const Zone& zone) const;
  void BlameOwnLink(std::vector<LostZone>* lost) const;

  std::string own_zone_;
  int64_t together_us_;  // failures that are closer than this can have one cause
  size_t far_up_ = 0;    // live members outside the own zone
  size_t up_without_zone_ = 0;
  std::map<std::string, Zone, std::less<>> zones_;
};

}  // namespace muster::api
