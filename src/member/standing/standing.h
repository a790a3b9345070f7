#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/member/standing/facts.h"
#include "src/member/standing/state.h"

namespace muster::standing {

// What "ok" claims. Users see these names.
inline constexpr std::string_view kJoinedClaim = "joined";
inline constexpr std::string_view kReachableClaim = "reachable";
inline constexpr std::string_view kMembersClaim = "members";
inline constexpr std::string_view kServicesClaim = "services";
inline constexpr std::string_view kEventsClaim = "events";
inline constexpr std::array kClaims = {kJoinedClaim, kReachableClaim, kMembersClaim, kServicesClaim,
                                       kEventsClaim};

// The order of problems in a diagnosis: a cause comes before the problems that it can bring about.
enum class Rank : uint8_t {
  kOwnAddress = 1,
  kKey,
  kNotJoined,
  kPartitioned,
  kUnreachable,
  kProbation,
  kLinks,
  kLists,
  kStoredData,
};

// Whether a member with such a problem cannot know the state of other members.
constexpr bool Separates(Rank rank) { return rank <= Rank::kPartitioned; }

// Says for each problem whether one of the others explains it. Of two equal ones, the first is the
// cause.
std::vector<bool> FindSymptoms(const std::vector<Rank>& problems);

// A claim that is false, or has no recent evidence.
struct Finding {
  Rank rank = Rank::kLists;
  std::string_view claim;
  std::string label;  // a few words that never change, such as "isolated"
  std::string text;
  std::string remedy;
  // Only "on probation", the notes and a differing peer are not. The API has other fields for them.
  bool is_fault = true;
  bool is_symptom = false;     // an earlier finding explains it
  bool concerns_lists = true;  // false: the fault does not prevent agreement
};

// Whether the peers agree with this member.
enum class Consensus : uint8_t {
  kNone,        // its lists are incomplete or have a fault, or a peer has differed for long
  kConverging,  // a peer differs at this moment, which is normal just after a change
  kFull,
};

struct Standing {
  State state = State::kAlone;
  // Why balancers must not use this host. A finding alone is no reason: otherwise the last host of
  // a cluster would lose its users.
  std::vector<std::string> not_ready;
  std::vector<Finding> findings;  // sorted by rank
  std::string remark;             // why it is alone, or that most members have failed; can be empty

  bool is_ready() const { return not_ready.empty(); }
  bool is_ok() const { return is_ready() && findings.empty(); }
  Consensus ConsensusWith(const core::Agreement& peers) const;
};

Standing Judge(const Facts& facts, const Details& details);

}  // namespace muster::standing
