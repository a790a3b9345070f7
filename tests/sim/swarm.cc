#include "tests/sim/swarm.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tests/sim/tomorrow.h"

namespace muster::sim {
namespace {

// Labels for random generators: one for the run, and one for each fault (its number is added).
constexpr uint64_t kRunRng = 1;
constexpr uint64_t kFaultRng = 1000;
constexpr uint64_t kEventRng = 1'000'000;
constexpr uint64_t kServicesRng = 2'000'000;
constexpr uint64_t kBurstRng = 3'000'000;
constexpr uint64_t kZoneRng = 4'000'000;
constexpr uint64_t kFloodRng = 5'000'000;
constexpr int kPowerCutAt = 30;  // after the fault with this number

// The sender of a flood gets a small history, so that a few hundred events exceed its share.
constexpr int64_t kFloodShare = 32;
constexpr Duration kFloodLoss = Duration::Seconds(3);  // at most

std::vector<core::events::Draft> SmallDrafts(int64_t count, Rng* rng) {
  std::vector<core::events::Draft> drafts(static_cast<size_t>(count));
  for (core::events::Draft& draft : drafts) {
    draft.name = "burst";
    draft.payload.assign(rng->Below(rng->Chance(1, 50) ? 2'000 : 100), 'x');
    draft.key = absl::StrCat("key", rng->Below(5));
    draft.is_retained = rng->Chance(1, 20);
  }
  return drafts;
}

ClusterConfig ConfigFor(uint64_t seed, bool local) {
  ClusterConfig config;
  config.seed = seed;
  config.options = core::Options::For(local ? core::Profile::kLocal : core::Profile::kLan);
  // Short, so that members that were kept out are back before the check at the end.
  config.options.probation_min = Duration::Seconds(2);
  config.options.probation_max = Duration::Seconds(8);
  config.check_processes = true;
  config.disk_time = Duration::Millis(5);
  config.key = seed % 3 == 0 ? 1 : 0;
  return config;
}

}  // namespace

Swarm::Swarm(const SwarmPlan& plan)
    : plan_(plan),
      rng_(Rng(plan.seed).Fork(kRunRng)),
      drawn_(static_cast<int>(rng_.Between(16, 32))),
      hosts_(plan.members > 0 ? std::min(plan.members, drawn_) : drawn_),
      local_(rng_.Chance(1, 3)),
      enabled_(0),
      cluster_(std::make_unique<Cluster>(ConfigFor(plan.seed, local_))) {
  std::sort(plan_.faults.begin(), plan_.faults.end());
  while (enabled_ == 0) {
    for (int i = 0; i < kFaultCount; ++i) {
      if (rng_.Chance(2, 3)) enabled_ |= 1u << i;
    }
  }
}

void Swarm::Later(Duration after, std::function<void()> action) {
  repairs_.push_back({cluster_->now() + after, std::move(action)});
}

void Swarm::RunRepairs() {
  for (size_t i = 0; i < repairs_.size();) {
    if (repairs_[i].at > cluster_->now()) {
      ++i;
      continue;
    }
    const std::function<void()> action = std::move(repairs_[i].action);
    repairs_.erase(repairs_.begin() + static_cast<ptrdiff_t>(i));
    action();
  }
}

bool Swarm::IsUntroubled() const {
  for (int host = 0; host < hosts_; ++host) {
    if (!cluster_->host(host).is_running()) return false;
    const core::MemberTable& members = cluster_->node(host).members();
    if (members.count(wire::State::kAlive) != static_cast<size_t>(hosts_)) return false;
    if ((members.self().attributes().notes & wire::kAllNotes) != 0) return false;
  }
  return true;
}

void Swarm::SendEvents(int number) {
  if (!plan_.sends_events) return;
  Rng rng = Rng(plan_.seed).Fork(kEventRng + static_cast<uint64_t>(number));
  for (uint64_t senders = rng.Below(4); senders > 0; --senders) {
    const int host = static_cast<int>(rng.Below(static_cast<uint64_t>(drawn_)));
    // A slow line takes 20 kB/s, and a host with a 64th of its CPU reads 300 packets a second. They
    // could not take much and still answer probes in time.
    const bool can_take_much = !Enabled(Fault::kSlowLine) && !Enabled(Fault::kCpuShare);
    const bool is_burst = rng.Chance(1, 8) && can_take_much;
    const int64_t events = is_burst ? rng.Between(20, 100) : rng.Between(1, 3);
    for (int64_t i = 0; i < events; ++i) {
      core::events::Draft draft;
      draft.name = "swarm";
      const bool is_large = rng.Chance(1, 20) && can_take_much;
      draft.payload.assign(rng.Below(is_large ? 65'537 : 800), 'x');
      draft.key = absl::StrCat("key", rng.Below(5));
      draft.is_retained = rng.Chance(1, 4);
      if (draft.is_retained && rng.Chance(1, 4)) draft.payload.clear();
      if (host >= hosts_ || !cluster_->host(host).reads()) continue;
      if (cluster_->events().Send(host, std::move(draft)).status.ok()) ++report_.events_sent;
    }
  }
  // The next fault strikes while the events are on their way.
  cluster_->RunFor(Duration::Micros(rng.Between(0, 30'000)));
}

void Swarm::SendBurst(int number) {
  Rng rng = Rng(plan_.seed).Fork(kBurstRng + static_cast<uint64_t>(number));
  // The queue of a slow line holds two bundles. It would drop probes.
  if (!HasBursts() || Enabled(Fault::kSlowLine) || !rng.Chance(1, 20)) return;
  const int host = static_cast<int>(rng.Below(static_cast<uint64_t>(drawn_)));
  if (host >= hosts_ || !cluster_->host(host).reads() || cluster_->bursts().unsent(host) > 0)
    return;
  Log(absl::StrCat("n", host + 1, " begins a burst"));
  cluster_->bursts().Send(host, SmallDrafts(rng.Between(50, 200), &rng));
  // The next fault strikes during the burst.
  cluster_->RunFor(Duration::Micros(rng.Between(0, 10'000)));
}

void Swarm::Flood() {
  Rng rng = Rng(plan_.seed).Fork(kFloodRng);
  const int host = static_cast<int>(rng.Below(static_cast<uint64_t>(hosts_)));
  const int paused = (host + 1) % hosts_;
  Log(absl::StrCat("n", host + 1, " restarts with a small history, and begins a flood"));
  cluster_->config(host).event_limits.events_max = 4 * kFloodShare;
  cluster_->faults().Restart(host, RestartOptions());
  cluster_->RunFor(Duration::Millis(rng.Between(0, 1'000)));
  cluster_->network().SetLoss(static_cast<uint32_t>(rng.Between(0, 100'000)));
  cluster_->bursts().Send(host, SmallDrafts(rng.Between(2 * kFloodShare, 5 * kFloodShare), &rng));
  cluster_->RunFor(Duration::Micros(rng.Between(0, 30'000)));
  cluster_->faults().Pause(paused);
  cluster_->RunFor(cluster_->host(host).config().options.tolerance / 4);
  cluster_->faults().Resume(paused);
  const auto is_over = [&] {
    return cluster_->bursts().unsent(host) == 0 && cluster_->events().Agreed();
  };
  cluster_->RunUntil(is_over, kFloodLoss);
  cluster_->network().SetLoss(0);
  const TimePoint since = cluster_->now();
  const bool same = cluster_->RunUntil(is_over, kEventsSettle);
  cluster_->checkers().ObserveSettled(cluster_->now(), Rule::kSameEvents, since, same);
  if (!same) report_.disagreement += EventDisagreement();
}

void Swarm::ChangeServices(int number) {
  if (!plan_.changes_services) return;
  Rng rng = Rng(plan_.seed).Fork(kServicesRng + static_cast<uint64_t>(number));
  if (number >= 0 && !rng.Chance(1, 2)) return;
  const int host = static_cast<int>(rng.Below(static_cast<uint64_t>(drawn_)));
  std::string services = absl::StrCat("round ", number, std::string(rng.Below(2'000), 'x'));
  if (rng.Chance(1, 8)) services.clear();
  // A host that does not run tells them at its start. One that stands still cannot.
  if (host >= hosts_) return;
  const SimHost& machine = cluster_->host(host);
  if (machine.state() != ProcessState::kStopped && !machine.reads()) return;
  cluster_->services().Set(host, std::move(services));
  ++report_.services_changed;
}

void Swarm::Calm() {
  const TimePoint since = cluster_->now();
  const Duration bound = CalmBound(cluster_->host(0).config().options);
  const auto is_calm = [this] {
    cluster_->Inspect();
    return cluster_->Agreed() && IsUntroubled();
  };
  cluster_->RunFor(kSettle);
  const Duration left = bound - kSettle + Duration::Millis(100);
  const bool converged = cluster_->RunUntil(is_calm, left, Duration::Millis(100));
  Log(absl::StrCat(converged ? "all agree" : "NOT all agree"));
  cluster_->checkers().ObserveCalm(cluster_->now(), since, bound, converged);
  if (!converged) report_.disagreement = Disagreement();
  if (converged) {
    const TimePoint agreed_since = cluster_->now();
    SendEvents(-1);
    ChangeServices(-1);
    Checkers& checkers = cluster_->checkers();
    bool same = cluster_->RunUntil([this] { return cluster_->events().Agreed(); }, kEventsSettle);
    checkers.ObserveSettled(cluster_->now(), Rule::kSameEvents, agreed_since, same);
    if (!same) report_.disagreement = EventDisagreement();
    same = cluster_->RunUntil([this] { return cluster_->services().Agreed(); },
                              agreed_since + kEventsSettle - cluster_->now());
    checkers.ObserveSettled(cluster_->now(), Rule::kServices, agreed_since, same);
    if (!same) report_.disagreement += ServicesDisagreement();
  }
  report_.stayed_calm =
      converged && !cluster_->RunUntil([&is_calm] { return !is_calm(); }, Duration::Seconds(20),
                                       Duration::Millis(100));
  if (converged && !report_.stayed_calm) report_.disagreement = Disagreement();
}

void Swarm::Collect() {
  report_.members = hosts_;
  report_.violations = cluster_->checkers().violations();
  report_.network = cluster_->network().counts();
  report_.bursts = cluster_->bursts().counts();
  report_.queries = cluster_->queries().counts();
  report_.streams = cluster_->streams().counts();
  report_.host_faults = cluster_->faults().counts();
  for (int host = 0; host < hosts_; ++host) {
    if (cluster_->host(host).node() == nullptr) continue;
    const core::Stats& stats = cluster_->node(host).stats();
    report_.refutations += stats.refutations;
    report_.verdicts += stats.verdicts;
    report_.relayed += stats.probes_relayed;
    report_.events_recovered += cluster_->events().port(host).stats().recovered;
  }
  report_.digest = cluster_->digest();
}

void Swarm::AddZones() {
  if (!plan_.has_zones || plan_.seed % 5 >= 2) return;
  Rng rng = Rng(plan_.seed).Fork(kZoneRng);
  zones_ = static_cast<int>(rng.Between(2, 5));
  cluster_->network().SetLinks(Duration::Millis(rng.Between(1, local_ ? 5 : 40)));
  for (int host = 0; host < hosts_; ++host) {
    const int zone = static_cast<int>(rng.Below(static_cast<uint64_t>(zones_)));
    cluster_->PlaceInZone(host, zone);
    if (rng.Chance(1, 10)) cluster_->config(host).tags.clear();  // it does not name its zone
  }
}

void Swarm::AddHosts() {
  for (int host = 0; host < hosts_; ++host) {
    cluster_->AddHost(absl::StrCat("n", host + 1));
    cluster_->config(host).seeds = {DefaultAddress(0), DefaultAddress(1)};
    if (plan_.has_tomorrow && host % 3 == 1) cluster_->config(host).release = Tomorrow();
  }
}

SwarmReport Swarm::Run() {
  AddHosts();
  AddZones();
  cluster_->journal().SetListener([this](const Recorded& recorded) { LogEvent(recorded); });
  for (int host = 0; host < hosts_; ++host) cluster_->Start(host);
  const TimePoint end = cluster_->now() + kChaos;
  for (int number = 0; cluster_->now() < end; ++number) {
    rng_ = Rng(plan_.seed).Fork(kFaultRng + static_cast<uint64_t>(number));
    cluster_->RunFor(Duration::Millis(rng_.Between(50, 2'000)));
    cluster_->Inspect();
    RunRepairs();
    SendQuery(number);
    SendEvents(number);
    SendBurst(number);
    ChangeServices(number);
    Inject(number);
    if (number == kPowerCutAt) CutPower();
  }
  Mend();
  Calm();
  if (plan_.sends_queries && report_.stayed_calm) CallRoll();
  if (HasBursts() && report_.stayed_calm) Flood();
  Collect();
  return report_;
}

}  // namespace muster::sim
