#include "tests/referee/ground_truth.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace muster::referee {

std::string HostName(int host) { return absl::StrCat("n", host + 1); }

double GroundTruth::Host::probation() const {
  return std::min(kProbation << std::clamp(probations - 1, 0, 5), kProbationMax);
}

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

bool GroundTruth::IsLaterRun(int host, uint64_t epoch, uint64_t than) const {
  return std::ranges::any_of(hosts_[host].first_epochs,
                             [&](uint64_t first) { return than < first && first <= epoch; });
}

double GroundTruth::DampedUntil() const {
  return std::ranges::max(hosts_, {}, &Host::damped_until).damped_until;
}

void GroundTruth::OnStart(int host) {
  Host& truth = hosts_[host];
  truth.should_run = true;
  truth.is_leaving = false;
  ++truth.starts;
  truth.healthy_since = Now();
  truth.first_epochs.push_back(cluster_.node(host).identity().epoch);
  truth.damped_until = 0;  // a new start ends a probation
  truth.probations = 0;
  truth.away_until = std::min(truth.away_until, Now());
  OnMove(host);
}

// After an address change, the host's links must become good again from the start.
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
  bool has_good_link = false;
  for (int observer = 0; observer < members_; ++observer) {
    if (observer == subject) continue;
    Link& link = links_[observer][subject];
    const bool is_good = IsHealthy(observer) && IsHealthy(subject) && Passes(observer, subject);
    has_good_link |= is_good;
    if (is_good && !link.is_good) link.good_since = Now();
    link.is_good = is_good;
  }
  // A host is unstable if it loses packets, or if it has no good link twice within kRelapse.
  Host& truth = hosts_[subject];
  const bool is_troubled = !IsStopped(subject) && !has_good_link;
  const bool was_damped = truth.spells >= 2 && truth.is_troubled;
  if (is_troubled && !truth.is_troubled) {
    if (Now() - truth.troubled_at > kRelapse && Now() > truth.damped_until) truth.spells = 0;
    ++truth.spells;
  }
  if (truth.losses > 0 && is_troubled) truth.spells = std::max(truth.spells, 2);
  // A new probation begins only after the previous one has ended, which can be before the host
  // notices this fault.
  if (truth.spells >= 2 && is_troubled && !was_damped && Now() + kUnaware >= truth.damped_until)
    ++truth.probations;
  truth.is_troubled = is_troubled;
}

}  // namespace muster::referee
