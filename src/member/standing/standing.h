#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/member/standing/facts.h"
#include "src/member/standing/state.h"

namespace muster::standing {

// The names of the self-checks that must pass for the status "ok". The API reports these names in
// the field `claim`, so they must not change.
inline constexpr std::string_view kJoinedClaim = "joined";
inline constexpr std::string_view kReachableClaim = "reachable";
inline constexpr std::string_view kMembersClaim = "members";
inline constexpr std::string_view kServicesClaim = "services";
inline constexpr std::string_view kEventsClaim = "events";
inline constexpr std::array kClaims = {kJoinedClaim, kReachableClaim, kMembersClaim, kServicesClaim,
                                       kEventsClaim};

// The categories of a member's problems, in the order in which they are reported. A category comes
// before those that it can cause: for example, a wrong encryption key prevents joining.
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

// Whether a problem of this category cuts the member off from its cluster, so that it cannot know
// the state of other members.
constexpr bool Separates(Rank rank) { return rank <= Rank::kPartitioned; }

// Returns, for each entry of `problems`, whether another entry explains it, so that it is a symptom
// and not a root cause. Of two equal entries, only the earlier one can explain the other.
std::vector<bool> FindSymptoms(const std::vector<Rank>& problems);

// A self-check that has failed, or that no peer has confirmed recently.
struct Finding {
  Rank rank = Rank::kLists;
  std::string_view claim;
  std::string label;  // a short, fixed name for the problem, such as "isolated"
  std::string text;
  std::string remedy;
  // Whether the API may show this finding in its `fault` field. It is false for conditions that are
  // reported in other ways, such as probation (flap damping), partial reachability or a peer whose
  // member list differs.
  bool is_fault = true;
  bool is_symptom = false;  // this problem is caused by an earlier finding in the list
  // Whether this fault makes the member list unreliable, so that Standing::ConsensusWith() must not
  // report agreement with the peers.
  bool concerns_lists = true;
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
  // The reasons why load balancers must not use this host; empty if it is ready. A failed
  // self-check alone does not make a host unready. Otherwise the last survivor of a cluster, whose
  // self-checks fail for lack of peers, would receive no traffic.
  std::vector<std::string> not_ready;
  std::vector<Finding> findings;  // the failed self-checks, with the likely root cause first
  // An optional note that explains why the member is alone, or reports that most members have
  // failed.
  std::string remark;

  bool is_ready() const { return not_ready.empty(); }
  bool is_ok() const { return is_ready() && findings.empty(); }
  PeerAgreement ConsensusWith(const core::Agreement& peers) const;
};

// Computes a member's readiness and failed self-checks from a snapshot of its state.
Standing Judge(const Facts& facts, const Details& details);

}  // namespace muster::standing
