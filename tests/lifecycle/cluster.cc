#include "tests/lifecycle/cluster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace muster::lifecycle {

Cluster::Cluster(Rng rng) : rng_(rng) {
  truth_.Advance(now_);
  for (int host = 0; host < kHosts; ++host) {
    comparisons_.emplace_back(host, &agents_.emplace_back(host, &now_), &truth_);
  }
}

void Cluster::Boot(int host) {
  agent(host).Boot();
  has_lost_applications_[static_cast<size_t>(host)] = true;
}

bool Cluster::StartAgent(int host) {
  const auto index = static_cast<size_t>(host);
  Membership& self = members_[index];
  const bool is_event = self.state != MemberState::kAlive || last_stops_[index] != Stop::kInPlace;
  self = {MemberState::kAlive, self.state == MemberState::kAlive ? self.since : now_, now_};
  const bool have_survived = !std::exchange(has_lost_applications_[index], false);
  truth_.AgentStarted(host, have_survived);
  truth_.Observe();
  agent(host).Start(self);
  for (int other = 0; other < kHosts; ++other) {
    const Membership& peer = member(other);
    if (other == host || peer.state == MemberState::kForgotten) continue;
    agent(host).See(other, peer);
    // Gossip drops the services of a member that has been gone for ten minutes.
    if (peer.state >= MemberState::kFailed && now_ >= peer.since + kTenMinutes) continue;
    agent(host).Receive(other, last_updates_[static_cast<size_t>(other)], false);
  }
  Announce(host, is_event);
  return have_survived;
}

void Cluster::StopAgent(int host, Stop how) {
  const auto index = static_cast<size_t>(host);
  if (how == Stop::kGraceful && member(host).state == MemberState::kAlive) {
    SetMember(host, MemberState::kLeft);
    has_lost_applications_[index] = true;
  }
  agent(host).Terminate(how);
  agent(host).TakeEvents();  // those of its shutdown must not be compared with its next run
  truth_.AgentStopped(host, how);
  last_stops_[index] = how;
}

void Cluster::SetMember(int host, MemberState state) {
  Membership& self = members_[static_cast<size_t>(host)];
  self.state = state;
  self.since = now_;
  truth_.SetMember(host, state);
  truth_.Observe();
  if (agent(host).is_running()) agent(host).See(host, self);
  Announce(host, true);
}

// A member's state and its services travel separately, so either can arrive first.
void Cluster::Announce(int host, bool is_event) {
  if (rng_.Chance(1, 2)) Gossip();
  for (int other = 0; other < kHosts; ++other) {
    if (other != host && agent(other).is_running()) agent(other).See(host, member(host), is_event);
  }
  Gossip();
}

void Cluster::Gossip() {
  if (is_gossip_held_) return;
  for (int host = 0; host < kHosts; ++host) {
    if (!agent(host).is_running()) continue;
    const std::vector<Update> updates = agent(host).TakeUpdates();
    if (updates.empty()) continue;
    last_updates_[static_cast<size_t>(host)] = updates.back();
    for (int other = 0; other < kHosts; ++other) {
      if (other == host || !agent(other).is_running()) continue;
      for (const Update& update : updates) {
        const bool was_held_back = update.sent_at < now_;
        if (&update != &updates.back() && (was_held_back || rng_.Chance(1, 2))) continue;
        agent(other).Receive(host, update, rng_.Chance(2, 3));
      }
    }
  }
}

void Cluster::Settle() {
  truth_.Observe();
  AdvanceTo(now_ + Duration::Millis(12));
}

void Cluster::AdvanceTo(TimePoint time) {
  Gossip();
  while (true) {
    Agent& next = *std::ranges::min_element(agents_, {}, &Agent::next_timer);
    if (next.next_timer() > time) break;
    now_ = std::max(now_, next.next_timer());
    next.RunTimers();
    Gossip();
  }
  now_ = time;
  truth_.Advance(now_);
  const Membership& first = member(0);
  const bool is_gone = first.state == MemberState::kFailed || first.state == MemberState::kLeft;
  if (is_gone && now_ >= first.since + kForgetAfter) {
    Tell("n1 is forgotten");
    SetMember(0, MemberState::kForgotten);
  }
}

void Cluster::Verify() {
  if (is_gossip_held_ || has_failed_) return;
  Settle();
  const bool is_thorough = rng_.Chance(1, 6);
  for (int host = 0; host < kHosts && !has_failed_; ++host) {
    if (!agent(host).is_running()) continue;
    const bool has_seen_failure =
        member(0).state == MemberState::kFailed && member(host).started < member(0).since;
    Comparison& comparison = comparisons_[static_cast<size_t>(host)];
    const std::vector<std::string> differences = comparison.Run(is_thorough, has_seen_failure);
    if (differences.empty()) continue;
    Fail(absl::StrCat("as seen by ", HostName(host), ", ", absl::StrJoin(differences, "; "), "\n",
                      comparison.Describe()));
  }
  truth_.ClearRecent();
  now_ += Duration::Millis(1);  // later incidents begin after this comparison
  truth_.Advance(now_);
}

void Cluster::Tell(const std::string& action) {
  if (has_failed_) return;
  absl::StrAppend(&story_, absl::Dec(now_.micros() / 1'000'000, absl::kSpacePad6), " s  ", action,
                  "\n");
}

void Cluster::Fail(const std::string& problem) {
  Tell("WRONG: " + problem);
  has_failed_ = true;
}

}  // namespace muster::lifecycle
