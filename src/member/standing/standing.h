#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/member/standing/facts.h"
#include "src/member/standing/state.h"

namespace muster::standing {

// The names of the self-checks ("claims") that must pass for the status "ok". Users see them.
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

// Whether a problem of this rank prevents a member from knowing the state of other members.
constexpr bool Separates(Rank rank) { return rank <= Rank::kPartitioned; }

// Returns for each problem whether it is a symptom of another one. Of two problems with the same
// rank, only the first can be the cause.
std::vector<bool> FindSymptoms(const std::vector<Rank>& problems);

// A self-check that has failed, or that no peer has confirmed recently.
struct Finding {
  Rank rank = Rank::kLists;
  std::string_view claim;
  std::string label;  // a few words that never change, such as "isolated"
  std::string text;
  std::string remedy;
  // If false, the finding is not listed as a fault, because the API reports it in a separate field.
  // Examples are probation (flap damping), partial reachability and a peer whose member list
  // differs.
  bool is_fault = true;
  bool is_symptom = false;     // this problem is caused by an earlier finding in the list
  bool concerns_lists = true;  // if false, the fault does not affect PeerAgreement
};

// Whether the peers have the same member list as this member.
enum class PeerAgreement : uint8_t {
  kNone,        // the local lists are incomplete or faulty, or a peer's list differs persistently
  kConverging,  // a peer's list currently differs, which is normal just after a change
  kFull,
};

// The readiness of a member and its failed self-checks, as Judge() computes them.
struct Standing {
  State state = State::kAlone;
  // The reasons why load balancers must not use this host. A failed self-check alone is not one,
  // because the last surviving host of a cluster would then receive no traffic.
  std::vector<std::string> not_ready;
  std::vector<Finding> findings;  // sorted by rank
  // An optional note that explains why the member is alone, or reports that most members have
  // failed.
  std::string remark;

  bool is_ready() const { return not_ready.empty(); }
  bool is_ok() const { return is_ready() && findings.empty(); }
  PeerAgreement ConsensusWith(const core::Agreement& peers) const;
};

Standing Judge(const Facts& facts, const Details& details);

}  // namespace muster::standing
