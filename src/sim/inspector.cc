#include "src/sim/inspector.h"

#include <algorithm>
#include <utility>

#include "src/base/lookup_map.h"
#include "src/core/node.h"

namespace muster::sim {
namespace {

// A host that loses this many packets is sick, not silent (src/core/README.md, "The promise").
constexpr uint32_t kImpairedPpm = 400'000;

// The true time at which the host's clock showed `span` less than now.
TimePoint Ago(const World& world, int host, Duration span) {
  return world.hosts[host].clock.ToTrue(world.LocalTime(host) - span);
}

}  // namespace

// ---- Members ----

void Inspector::ShowTable(int host) {
  const SimHost& machine = world_.hosts[host];
  if (host >= observers_max_ || machine.node() == nullptr) return;
  const core::MemberTable& members = machine.node()->members();
  Watched& watched = watched_[static_cast<size_t>(host)];
  // The cells change with every incarnation, the version with every state.
  const Watched seen{machine.run(), members.version(), members.view_cell(),
                     members.tombstone_cell()};
  if (watched == seen) return;
  const bool has_new_cell = !(watched.run == seen.run && watched.view == seen.view);
  watched = seen;
  entries_.clear();
  for (const core::MemberView& member : members.all()) {
    entries_.push_back({member.id(), member.incarnation, member.state, member.attributes_hash()});
  }
  checkers_.ObserveTable(world_.now(), host, machine.run(), entries_,
                         machine.node()->own_state().is_leaving);
  if (has_new_cell) {
    checkers_.ObserveCell(world_.now(), host, machine.disk().id, members.view_cell(), entries_);
  }
  ShowBounds(host);
}

void Inspector::ShowBounds(int host) {
  const core::Node& node = world_.hosts.NodeAt(host);
  const core::MemberTable& members = node.members();
  Checkers::Bounds bounds;
  bounds.queue = node.queue_depth();
  bounds.members = members.size();
  bounds.tombstones = members.tombstone_count();
  bounds.live = members.size() - bounds.tombstones;
  bounds.live_max = static_cast<size_t>(node.options().members_max);
  bounds.tombstones_max = static_cast<size_t>(node.options().tombstones_max);
  checkers_.ObserveBounds(world_.now(), host, bounds);
}

void Inspector::Inspect() {
  for (int host = 0; host < world_.hosts.count(); ++host) {
    const SimHost& machine = world_.hosts[host];
    if (!machine.is_running()) continue;
    if (machine.cpu().is_on()) {
      checkers_.ObservePending(world_.now(), host, world_.deadlines.LatestNow(host));
    }
    // Agreement reports can be checked only if every table is watched.
    const bool all_watched = world_.hosts.count() <= observers_max_;
    if (all_watched && machine.node() != nullptr) ShowAgreement(host);
  }
}

void Inspector::ShowAgreement(int host) {
  constexpr int64_t kAgreementPeriods = 10;  // core::Agreement
  const core::Node& node = world_.hosts.NodeAt(host);
  const core::Agreement agreement = node.agreement(world_.LocalTime(host));
  Checkers::AgreementReport report;
  report.observer = host;
  report.id = node.id();
  report.heard_since = Ago(world_, host, node.options().period * kAgreementPeriods);
  report.agreeing = agreement.agreeing;
  for (const core::Differing& peer : agreement.differing) report.differing.push_back(peer.id);
  checkers_.ObserveAgreement(world_.now(), report);
}

void Inspector::ShowVerdict(int host, const core::Event& event) {
  // The host is cut off, and says that it cannot know.
  if (event.by == 0 && wire::IsUnconfirmed(event.reason)) return;
  Checkers::FailedReport report;
  report.observer = host;
  report.observer_id = world_.hosts[host].disk().id;
  report.subject_id = event.member;
  report.incarnation = event.incarnation;
  report.by = event.by;
  report.is_lossy = event.reason == wire::Reason::kLossy;
  Duration tolerance = world_.hosts[host].config().options.tolerance;
  if (event.record) {
    const wire::Attributes& subject = event.record->attributes;
    tolerance = std::max(tolerance, Duration::Millis(static_cast<int64_t>(subject.tolerance_ms)));
    const bool is_gone = wire::CauseOf(event.reason) == wire::Reason::kProcessGone;
    if (is_gone && subject.restart_grace_ms != 0) {
      tolerance = Duration::Millis(static_cast<int64_t>(subject.restart_grace_ms));
    }
  }
  // The observer's clock may be fast or have jumped.
  report.tolerance = world_.now() - Ago(world_, host, tolerance);
  if (const HostTable::Run* run = world_.hosts.FindRun(event.member)) {
    report.subject = run->host;
    report.ended_at = run->ended_at;
    for (const Network::Mute& mute : world_.network.MutesOf(run->host, world_.now())) {
      report.mutes.push_back({mute.from, mute.to});
    }
  }
  ShowHosts();
  checkers_.ObserveFailed(world_.now(), report);
}

// ---- Which hosts can answer each other ----

std::vector<uint32_t> Inspector::Groups(std::vector<std::vector<int>>* members) const {
  std::vector<uint32_t> groups(world_.hosts.size());
  LookupMap<uint64_t, uint32_t> by_signature;
  for (size_t i = 0; i < world_.hosts.size(); ++i) {
    const uint64_t signature = world_.network.CutSignature(static_cast<int>(i));
    if (by_signature.Insert(signature, static_cast<uint32_t>(members->size()))) {
      members->emplace_back();
    }
    groups[i] = by_signature[signature];
    (*members)[groups[i]].push_back(static_cast<int>(i));
  }
  return groups;
}

// Two hosts can answer each other if packets pass both ways over UDP or over TCP. Relays also work
// if half of all running hosts can relay. With fewer, random relays are no sure way.
SilencePaths Inspector::Paths(const std::vector<std::vector<int>>& members,
                              std::vector<size_t>* by_udp) const {
  SilencePaths paths;
  const size_t n = members.size();
  by_udp->assign(n, world_.hosts.size());
  if (!world_.network.has_cuts()) return paths;
  const auto passes = [this, &members](size_t a, size_t b, Transports transport) {
    const int i = members[a].front();
    const int j = members[b].back();  // within one group: another host, if there is one
    return !world_.network.Blocked(i, j, transport) && !world_.network.Blocked(j, i, transport);
  };
  std::vector<uint8_t> udp(n * n);
  std::vector<size_t> running(n);
  size_t all_running = 0;
  paths.groups = static_cast<uint32_t>(n);
  paths.flags.resize(n * n);
  for (size_t a = 0; a < n; ++a) {
    running[a] =
        static_cast<size_t>(std::count_if(members[a].begin(), members[a].end(), [this](int host) {
          return world_.hosts[host].is_running();
        }));
    all_running += running[a];
    for (size_t b = 0; b < n; ++b) {
      udp[a * n + b] = passes(a, b, kUdp);
      paths.flags[a * n + b] = udp[a * n + b] != 0 || passes(a, b, kTcp);
    }
  }
  for (size_t a = 0; a < n; ++a) {
    (*by_udp)[a] = 0;
    for (size_t b = 0; b < n; ++b) {
      if (udp[a * n + b] != 0) (*by_udp)[a] += running[b];
      size_t relays = 0;
      for (size_t r = 0; r < n; ++r) {
        if (udp[a * n + r] != 0 && udp[r * n + b] != 0) relays += running[r];
      }
      if (relays > 0 && relays * 2 >= all_running) paths.flags[a * n + b] = 1;
    }
  }
  return paths;
}

void Inspector::ShowChangedHosts() {
  hosts_changed_ = false;
  network_changes_ = world_.network.changes();
  std::vector<std::vector<int>> members;
  const std::vector<uint32_t> groups = Groups(&members);
  std::vector<size_t> by_udp;
  SilencePaths paths = Paths(members, &by_udp);
  std::vector<SilenceLog::HostState> states(groups.size());
  for (size_t i = 0; i < groups.size(); ++i) {
    const uint32_t loss = world_.network.WorstHostLossPpm(static_cast<int>(i));
    // A host without datagrams has only one connection at a time, and any loss can stall that.
    const bool by_tcp_only = by_udp[groups[i]] * 2 < world_.hosts.size();
    states[i].group = groups[i];
    const SimHost& machine = world_.hosts[static_cast<int>(i)];
    states[i].answers = machine.is_running() && !machine.is_blocked();
    states[i].is_lossy = loss > 0;
    states[i].is_deaf = machine.is_blocked();
    states[i].impaired = loss >= kImpairedPpm || (loss > 0 && by_tcp_only);
  }
  checkers_.ObserveHosts(world_.now(), std::move(states), std::move(paths));
}

}  // namespace muster::sim
