#include "tests/referee/nemesis.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace muster::referee {
namespace {

constexpr int kNobody = -1;
constexpr int kLeaveTakes = 6;           // seconds, at most
constexpr int kSpareAddresses = 20'000;  // the first index of the unused addresses
constexpr size_t kMembersOnDisk = 64;

}  // namespace

void Nemesis::Plan(const Trouble& trouble) {
  for (int i = 0; i < trouble.times; ++i) {
    At(trouble.at + i * (trouble.length + trouble.gap), [this, &trouble] { Begin(trouble); });
  }
}

void Nemesis::RunDue() {
  while (!due_.empty() && due_.begin()->first <= truth_.Now()) {
    due_.extract(due_.begin()).mapped()();
    truth_.OnChange();
  }
}

void Nemesis::Begin(const Trouble& trouble) {
  switch (trouble.kind) {
    case Kind::kCut:
      return Cut(trouble.length, trouble.hosts, kNobody, trouble.how != 2, trouble.how != 1,
                 trouble.how == 3 ? sim::kUdp : sim::kBoth);
    case Kind::kSemi:
      return Cut(trouble.length, {trouble.hosts[0]}, trouble.hosts[1], true, true,
                 trouble.how == 1 ? sim::kUdp : sim::kBoth);
    case Kind::kPause:
      return Pause(trouble);
    case Kind::kLoss:
      return Lose(trouble);
    case Kind::kOff:
      return TurnOff(trouble);
    case Kind::kLeave:
      return Leave(trouble);
    case Kind::kRemove:
      return Remove(trouble);
    case Kind::kRestore:
      return Restore(trouble);
    case Kind::kChurn:
      return Churn(trouble);
    case Kind::kMove:
      return Move(trouble);
    case Kind::kAway:
      return GoAway(trouble);
    case Kind::kPort:
    case Kind::kSource:
    case Kind::kDialOut:
      return Translate(trouble);
    case Kind::kTcp:
      return Cut(trouble.length, trouble.hosts, kNobody, true, true, sim::kUdp);
  }
}

void Nemesis::Cut(int length, const std::vector<int>& hosts, int spared, bool in, bool out,
                  sim::Transports transports) {
  std::vector<int> rest;
  for (int host = 0; host < truth_.all_hosts(); ++host) {
    if (std::ranges::count(hosts, host) == 0 && host != spared) rest.push_back(host);
  }
  const auto cut = [&](const std::vector<int>& from, const std::vector<int>& to) {
    const sim::Network::CutId id = cluster_.network().Cut(from, to, transports);
    After(length, [this, id] { cluster_.network().Heal(id); });
  };
  if (in) cut(rest, hosts);
  if (out) cut(hosts, rest);
}

// A later NAT of a host replaces the earlier one.
void Nemesis::Translate(const Trouble& trouble) {
  sim::Nats& nats = cluster_.network().nats();
  for (const int host : trouble.hosts) {
    const int spare = kSpareAddresses + moves_++;
    const Address source =
        trouble.kind == Kind::kPort
            ? cluster_.config(host).address.WithPort(static_cast<uint16_t>(spare))
            : sim::DefaultAddress(spare);
    const bool forwards = trouble.kind != Kind::kDialOut;
    nats.Set(host, {source, forwards && trouble.how == 0, forwards});
    After(trouble.length, [&nats, host, source] {
      if (nats.Of(host).source == source) nats.Remove(host);
    });
  }
}

void Nemesis::Pause(const Trouble& trouble) {
  const int host = trouble.hosts[0];
  if (!truth_.Runs(host) || truth_.host(host).is_leaving) return;
  cluster_.faults().Pause(host);
  After(trouble.length, [this, host] {
    if (cluster_.host(host).state() == sim::ProcessState::kPaused) cluster_.faults().Resume(host);
  });
}

void Nemesis::Lose(const Trouble& trouble) {
  const int host = trouble.hosts[0];
  const uint32_t ppm = static_cast<uint32_t>(trouble.how) * 10'000;
  const bool is_output = trouble.how % 2 == 0;
  cluster_.network().SetHostLoss(host, is_output ? ppm : 0, is_output ? 0 : ppm);
  truth_.OnLoss(host, true);
  After(trouble.length, [this, host] {
    truth_.OnLoss(host, false);
    if (truth_.host(host).losses == 0) cluster_.network().SetHostLoss(host, 0, 0);
  });
}

void Nemesis::TurnOff(const Trouble& trouble) {
  int length = trouble.length;
  for (const int host : trouble.hosts) {
    if (Stop(host, trouble.how == 1)) After(length, [this, host] { Start(host); });
    length += trouble.gap;
  }
}

void Nemesis::Leave(const Trouble& trouble) {
  const int host = trouble.hosts[0];
  if (!truth_.Runs(host) || !truth_.host(host).should_run || !cluster_.Leave(host).ok()) return;
  truth_.OnLeave(host);
  After(trouble.length + kLeaveTakes, [this, host] { Start(host); });
}

void Nemesis::Remove(const Trouble& trouble) {
  const int host = trouble.hosts[0];
  if (!Stop(host, false)) return;
  After(trouble.length, [this, host, &trouble] {
    const int by = FirstRunning(host + trouble.at);
    if (by == kNobody) return;
    // The agent may refuse, as it would refuse an operator. Then the host stays failed.
    cluster_.ForceLeave(by, cluster_.disk(host).id, trouble.how == 1, false).IgnoreError();
  });
}

void Nemesis::Restore(const Trouble& trouble) {
  const int host = trouble.hosts[0];
  if (!truth_.Runs(host) || !truth_.host(host).should_run) return;
  const bool is_stopped_for_it = trouble.how == 1;
  if (is_stopped_for_it) Stop(host, false);
  sim::Disk copy = cluster_.disk(host);
  if (is_stopped_for_it) {
    Start(host);
  } else {
    copy.members = cluster_.node(host).MemoryOfFirst(kMembersOnDisk);
    copy.events.End(cluster_.LocalTime(host));
  }
  After(trouble.length, [this, host, &trouble, copy, copied_at = truth_.Now()] {
    if (!Stop(host, true)) return;
    cluster_.disk(host) = copy;
    truth_.OnRestore(host, copied_at);
    if (trouble.gap > 0) Cut(trouble.gap, {host}, kNobody, true, true, sim::kBoth);
    Start(host);
  });
}

void Nemesis::Churn(const Trouble& trouble) {
  for (int i = 0; i < trouble.how; ++i) {
    const int host = next_newcomer_++;
    const int door = FirstRunning(host);
    if (door == kNobody) continue;
    cluster_.config(host).seeds = {sim::DefaultAddress(door)};
    Start(host);
    After(trouble.length, [this, host] { Stop(host, true); });
  }
}

void Nemesis::Move(const Trouble& trouble) {
  const int host = trouble.hosts[0];
  if (!truth_.Runs(host) || !truth_.host(host).should_run) return;
  const Address address = sim::DefaultAddress(kSpareAddresses + moves_++);
  if (trouble.how == 1) {
    Stop(host, true);
    After(trouble.length, [this, host, address] { Start(host, address); });
  } else {
    cluster_.faults().Move(host, address);
    truth_.OnMove(host);
  }
}

void Nemesis::GoAway(const Trouble& trouble) {
  const int host = trouble.hosts[0];
  const bool is_late = trouble.how == 1;
  const int announced = is_late ? (trouble.length + 1) / 2 : trouble.length + 2 * kLeaveTakes;
  if (!truth_.Runs(host) || !truth_.host(host).should_run) return;
  if (!cluster_.SetAway(host, Duration::Seconds(announced)).ok()) return;
  truth_.OnAway(host, announced);
  if (trouble.how != 2) Leave(trouble);
}

bool Nemesis::Stop(int host, bool loses_power) {
  if (!truth_.host(host).should_run || truth_.IsStopped(host)) return false;
  loses_power ? cluster_.faults().PowerOff(host) : cluster_.faults().Crash(host);
  truth_.OnStop(host);
  return true;
}

void Nemesis::Start(int host, const Address& address) {
  if (!truth_.IsStopped(host)) return;
  // Age the saved tombstones by the downtime, as the agent does with the wall clock.
  const auto off_for = static_cast<uint32_t>(truth_.Now() - truth_.host(host).ended_at);
  for (wire::Update& member : cluster_.disk(host).members) {
    if (member.state >= wire::State::kFailed) member.age_s += off_for;
  }
  cluster_.faults().Restart(host, {.address = address});
  truth_.OnStart(host);
}

int Nemesis::FirstRunning(int from) const {
  for (int i = 0; i < truth_.members(); ++i) {
    const int host = (from + i) % truth_.members();
    if (truth_.Runs(host) && !truth_.host(host).is_leaving) return host;
  }
  return kNobody;
}

}  // namespace muster::referee
