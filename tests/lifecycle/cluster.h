#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "src/base/rng.h"
#include "src/base/time.h"
#include "tests/lifecycle/agent.h"
#include "tests/lifecycle/compare.h"
#include "tests/lifecycle/truth.h"

namespace muster::lifecycle {

// The agents, their gossip and the clock. It keeps the truth informed about the hosts, and records
// the story of the run.
class Cluster {
 public:
  // Actions begin near multiples of this time. No period of the product or of the checker is such a
  // multiple, so nothing happens at the very moment of a deadline.
  static constexpr Duration kTick = Duration::Seconds(7);

  explicit Cluster(Rng rng);

  Agent& agent(int host) { return agents_[static_cast<size_t>(host)]; }
  Truth& truth() { return truth_; }
  TimePoint now() const { return now_; }
  const Membership& member(int host) const { return members_[static_cast<size_t>(host)]; }

  void Boot(int host);
  // Returns whether the agent may assume that the applications have kept running.
  bool StartAgent(int host);
  void StopAgent(int host, Stop how);
  void SetMember(int host, MemberState state);

  // While gossip is held back, the other hosts miss all updates but the last.
  void HoldBackGossip(bool is_held) { is_gossip_held_ = is_held; }
  // Lets a few milliseconds pass, in which all agents learn of the last action.
  void Settle();
  void AdvanceTo(TimePoint time);
  void Verify();

  void Tell(const std::string& action);
  void Fail(const std::string& problem);
  bool has_failed() const { return has_failed_; }
  const std::string& story() const { return story_; }

 private:
  void Announce(int host, bool is_event);
  void Gossip();

  Rng rng_;
  TimePoint now_ = TimePoint() + kTick;
  Truth truth_;
  std::deque<Agent> agents_;
  std::vector<Comparison> comparisons_;
  std::array<Membership, kHosts> members_;
  std::array<Update, kHosts> last_updates_;
  std::array<bool, kHosts> has_lost_applications_ = {};
  std::array<Stop, kHosts> last_stops_ = {};
  bool is_gossip_held_ = false;
  bool has_failed_ = false;
  std::string story_;
};

}  // namespace muster::lifecycle
