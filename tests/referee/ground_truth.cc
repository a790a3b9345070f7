#include "tests/referee/ground_truth.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace muster::referee {

std::string HostName(int host) { return absl::StrCat("n", host + 1); }

GroundTruth::GroundTruth(sim::Cluster* cluster, const History& history)
    : cluster_(*cluster),
      start_(cluster->now()),
      members_(history.members),
      hosts_(static_cast<size_t>(history.AllHosts())),
      links_(static_cast<size_t>(members_), std::vector<Link>(hosts_.size())) {
  for (int host = 0; host < members_; ++host) hosts_[host].should_run = true;
}

double GroundTruth::Now() const {
  return static_cast<double>((cluster_.now() - start_).micros()) / 1e6;
}

bool GroundTruth::IsStopped(int host) const {
  return cluster_.host(host).state() == sim::ProcessState::kStopped;
}

bool GroundTruth::IsHealthy(int host) const {
  return Runs(host) && hosts_[host].losses == 0 && !hosts_[host].is_leaving;
}

void GroundTruth::OnStart(int host) {
  Host& truth = hosts_[host];
  truth.should_run = true;
  truth.is_leaving = false;
  ++truth.starts;
  truth.healthy_since = Now();
  truth.damped_until = 0;  // a new start ends a probation
  truth.away_until = std::min(truth.away_until, Now());
  OnMove(host);
}

// Links to an address that is new are new, too.
void GroundTruth::OnMove(int host) {
  for (std::vector<Link>& links : links_) links[host].is_good = false;
  if (host >= members_) return;
  for (Link& link : links_[host]) link.is_good = false;
}

void GroundTruth::OnStop(int host) {
  hosts_[host].should_run = false;
  hosts_[host].ended_at = Now();
}

void GroundTruth::OnLeave(int host) {
  OnStop(host);
  hosts_[host].is_leaving = true;
}

void GroundTruth::OnAway(int host, double length) {
  hosts_[host].away_from = Now();
  hosts_[host].away_until = Now() + length;
}

void GroundTruth::OnRestore(int host, double copied_at) {
  hosts_[host].ended_at = copied_at;
  hosts_[host].restored_at = Now();
  ++hosts_[host].restores;
}

void GroundTruth::OnOwnExit(int host) {
  hosts_[host].should_run = false;
  OnChange();
}

void GroundTruth::Update() {
  const double now = Now();
  for (int host = 0; host < all_hosts(); ++host) {
    Host& truth = hosts_[host];
    if (Runs(host)) truth.ran_at = now + kTick;
    if (!IsHealthy(host)) truth.healthy_since = now + kTick;
    if (has_changed_) UpdateLinksTo(host);
    if (!truth.is_troubled) continue;
    truth.troubled_at = now;
    if (truth.spells >= 2) truth.damped_until = now + truth.probation();
  }
  has_changed_ = false;
}

bool GroundTruth::Passes(int a, int b) const {
  const sim::Network& network = cluster_.network();
  return network.nats().Of(a).forwards_tcp && network.nats().Of(b).forwards_tcp &&
         !network.Blocked(a, b, sim::kTcp) && !network.Blocked(b, a, sim::kTcp);
}

void GroundTruth::UpdateLinksTo(int subject) {
  int others = 0;
  int cut = 0;
  for (int observer = 0; observer < members_; ++observer) {
    if (observer == subject) continue;
    const bool passes = Runs(observer) && Runs(subject) && Passes(observer, subject);
    others += Runs(observer) ? 1 : 0;
    cut += Runs(observer) && !passes ? 1 : 0;
    Link& link = links_[observer][subject];
    const bool is_good = passes && IsHealthy(observer) && IsHealthy(subject);
    if (is_good && !link.is_good) link.good_since = Now();
    link.is_good = is_good;
  }
  // A trouble is the host's own if it loses packets, stands still, or lacks half of the others.
  Host& truth = hosts_[subject];
  const bool is_troubled =
      !IsStopped(subject) && (truth.losses > 0 || !Runs(subject) || (cut > 0 && cut * 2 >= others));
  const bool is_alone = is_troubled && (!IsHealthy(subject) || cut == others);
  if ((is_troubled && !truth.is_troubled) || (is_alone && !truth.is_alone)) {
    if (Now() - truth.troubled_at > kRelapse) truth.spells = 0;
    ++truth.spells;
  }
  if (truth.losses > 0 && is_troubled) truth.spells = std::max(truth.spells, 2);
  truth.is_troubled = is_troubled;
  truth.is_alone = is_alone;
}

}  // namespace muster::referee
