#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "src/member/standing/facts.h"

namespace muster::standing {

// What "ok" claims. Users see these names.
inline constexpr std::string_view kJoinedClaim = "joined";
inline constexpr std::string_view kReachableClaim = "reachable";
inline constexpr std::string_view kMembersClaim = "members";
inline constexpr std::string_view kServicesClaim = "services";
inline constexpr std::string_view kEventsClaim = "events";
inline constexpr std::array kClaims = {kJoinedClaim, kReachableClaim, kMembersClaim, kServicesClaim,
                                       kEventsClaim};

inline constexpr char kNotReachedLabel[] = "not reached";

// A claim that is false, or has no recent evidence.
struct Finding {
  std::string_view claim;
  std::string label;  // a few words that never change, such as "isolated"
  std::string text;
  std::string remedy;
  // Only "on probation", the notes and a differing peer are not. The API has other fields for them.
  bool is_fault = true;
};

struct Standing {
  // Why balancers must not use this host. A finding alone is no reason: otherwise the last host of
  // a cluster would lose its users.
  std::vector<std::string> not_ready;
  std::vector<Finding> findings;  // the likeliest cause first
  std::string remark;             // why it is alone, or that most members have failed; can be empty

  bool is_ready() const { return not_ready.empty(); }
  bool is_ok() const { return is_ready() && findings.empty(); }
};

Standing Judge(const Facts& facts, const Details& details);

}  // namespace muster::standing
