#include "tests/lifecycle/truth.h"

#include <algorithm>
#include <utility>

namespace muster::lifecycle {
namespace {

// The reason texts of 1.0.0, on which applications rely.
constexpr char kNotChecked[] = "not checked yet";
constexpr char kDisconnected[] = "the process that registered it disconnected";
constexpr char kNotReconnected[] = "the process that registered it did not reconnect";
constexpr std::array kMemberReasons = {"", "the member is away", "the member failed",
                                       "the member left"};

constexpr Duration kRetiredFor = Duration::Seconds(3600);
constexpr int kCrashesMax = 15;

InstanceId ServiceOf(const InstanceId& id) { return {id.host, id.name, 0}; }

}  // namespace

// ---- Time ----

void Truth::Advance(TimePoint now) {
  now_ = now;
  for (auto& [id, instance] : instances_) {
    if (!HostOf(id.host).is_running) continue;
    if (instance.state == State::kStarting && now >= instance.starts_until) {
      instance.state = State::kBroken;
    }
    for (Tally* tally : {&instance.certain, &instance.possible}) {
      if (now >= tally->last + kTenMinutes) *tally = {};
    }
  }
  Observe();
  std::erase_if(instances_, [this](const auto& each) {
    if (!HostOf(each.first.host).is_running || !IsOver(each.second)) return false;
    if (!each.second.has_ended) maintenance_.erase(each.first);
    return true;
  });
}

bool Truth::IsOver(const Instance& instance) const {
  if (instance.has_crashed) return now_ >= instance.crashed_at + kForgetAfter;
  if (instance.has_ended) return now_ >= instance.down_since + kTenMinutes;
  const Duration limit = instance.setup.deregister_after;
  return limit != Duration::Zero() && instance.is_down() &&
         (instance.has_result || !instance.has_check) && now_ >= instance.down_since + limit;
}

// ---- What happens to an instance ----

void Truth::GoDown(Instance* instance, State state, const std::string& reason) const {
  if (!instance->is_down()) instance->down_since = now_;
  instance->state = state;
  instance->reason = reason;
}

void Truth::ComeUp(const InstanceId& id) {
  Instance& instance = instances_.at(id);
  instance.state = State::kHealthy;
  instance.reason.clear();
  instance.starts_until = {};
  instance.is_slow_start = instance.is_in_outage = false;
  instance.was_up = Answer::kYes;
  once_up_.insert(ServiceOf(id));
}

void Truth::Crash(const InstanceId& id, const std::string& reason) {
  Instance& instance = instances_.at(id);
  instance.is_slow_start = false;
  if (HostOf(id.host).state == MemberState::kAway) {
    return GoDown(&instance, State::kStopped, reason);
  }
  GoDown(&instance, State::kBroken, reason);
  instance.has_crashed = true;
  instance.crashed_at = now_;
  // A hang followed by a crash may count as either one failure or two.
  if (std::exchange(instance.is_in_outage, false) && instance.certain.outages > 0) {
    --instance.certain.outages;
  }
  for (Tally* tally : {&instance.certain, &instance.possible}) {
    ++tally->crashes;
    tally->last = now_;
  }
}

void Truth::CountOutage(const InstanceId& id, bool is_certain) {
  if (IsPlanned(id)) return;
  Instance& instance = instances_.at(id);
  instance.is_in_outage = is_certain;
  for (Tally* tally : {&instance.possible, &instance.certain}) {
    ++tally->outages;
    tally->last = now_;
    if (!is_certain) break;
  }
}

void Truth::BeginStartPeriod(Instance* instance) const {
  instance->is_returning = false;
  instance->starts_until = now_ + instance->setup.start_period;
  if (instance->is_down()) instance->state = State::kStarting;
}

void Truth::Register(const InstanceId& id, const Setup& setup) {
  if (IsRegistered(id)) {
    instances_.at(id).has_check = IsChecked(setup.way);
    return;
  }
  Instance fresh;
  fresh.setup = setup;
  fresh.has_check = IsChecked(setup.way);
  fresh.reason = fresh.has_check ? kNotChecked : "";
  fresh.down_since = now_;
  BeginStartPeriod(&fresh);
  // The manual leaves open whether a new process counts as having been up if an earlier one was.
  if (once_up_.contains(ServiceOf(id))) fresh.was_up = Answer::kMaybe;
  if (up_before_start_.erase(id) > 0) fresh.was_up = Answer::kYes;
  for (auto& [other, old] : instances_) {
    const bool is_predecessor =
        IsListed(id) ? other == id : ServiceOf(other) == ServiceOf(id) && old.has_crashed;
    if (!is_predecessor) continue;
    fresh.certain = std::exchange(old.certain, {});
    fresh.possible = std::exchange(old.possible, {});
    old.is_replaced = std::exchange(old.has_crashed, false);
    if (other == id) fresh.unusable_since = old.unusable_since;
  }
  instances_[id] = std::move(fresh);
}

void Truth::Reported(const InstanceId& id, const Report& report) {
  Instance& instance = instances_.at(id);
  instance.has_check = instance.awaits_check = false;
  if (report.kind == Report::kUp) return ComeUp(id);
  if (report.kind == Report::kDraining) {
    ComeUp(id);
    instance.state = State::kDraining;
    return;
  }
  if (report.kind == Report::kCrashed) return Crash(id, report.reason);
  if (instance.is_down() && instance.reason == report.reason) return;
  const bool is_new = instance.is_down() && instance.reason.empty();
  if (report.kind == Report::kOverdue) instance.is_slow_start = is_new;
  const bool is_planned = report.kind == Report::kExited || instance.state == State::kDraining ||
                          instance.state == State::kStopped;
  if (instance.state == State::kHealthy && !is_planned) CountOutage(id, false);
  GoDown(&instance, is_planned ? State::kStopped : State::kBroken, report.reason);
}

void Truth::Checked(const InstanceId& id, Port port) {
  Instance& instance = instances_.at(id);
  instance.has_result = true;
  const bool was_in_maintenance = std::exchange(instance.awaits_check, false);
  if (port == Port::kHealthy) return ComeUp(id);
  const bool is_starting = now_ < instance.starts_until;
  if (!instance.is_down() && !was_in_maintenance) {
    CountOutage(id, !is_starting && instance.state == State::kHealthy);
  }
  GoDown(&instance, is_starting ? State::kStarting : State::kBroken, ReasonOf(port));
}

void Truth::Disconnected(const InstanceId& id) {
  Instance& instance = instances_.at(id);
  const std::string reason = instance.is_down() ? instance.reason : kDisconnected;
  const Way way = instance.setup.way;
  instance.has_ended = true;
  instance.awaits_check = instance.is_slow_start = false;
  if (instance.has_crashed) return;
  if (instance.state == State::kDraining || instance.state == State::kStopped ||
      HostOf(id.host).state == MemberState::kAway) {
    GoDown(&instance, State::kStopped, reason);
  } else if (way == Way::kBareHolder || way == Way::kClient) {
    GoDown(&instance, State::kBroken, reason);
  } else {
    Crash(id, reason);
  }
}

void Truth::NotReconnected(const InstanceId& id) {
  Instance& instance = instances_.at(id);
  const bool is_planned = instance.state == State::kDraining || instance.state == State::kStopped ||
                          HostOf(id.host).was_away;
  instance.has_ended = true;
  instance.is_slow_start = false;
  GoDown(&instance, is_planned ? State::kStopped : State::kBroken,
         instance.is_down() && instance.reason != kNotChecked ? instance.reason : kNotReconnected);
}

// ---- What operators do ----

void Truth::Deregistered(const InstanceId& id) {
  constexpr std::array kNot = {Answer::kYes, Answer::kMaybe, Answer::kNo};
  Answer retires = StateOf(id) == State::kStopped
                       ? Answer::kYes
                       : kNot[static_cast<size_t>(instances_.at(id).was_up)];
  if (!instances_.at(id).is_slow_start) recent_.deregistered.insert(id);
  // Maintenance survives the removal of a [[service]] table.
  if (instances_.at(id).setup.way != Way::kConfig) maintenance_.erase(id);
  instances_.erase(id);
  for (const auto& [other, expected] : ListOf(id.host)) {
    if (other.name != id.name || expected.phase == "stopped") continue;
    const Answer is_listed = expected.phase == "lost" ? Answer::kYes : expected.is_listed;
    retires = std::min(retires, kNot[static_cast<size_t>(is_listed)]);
  }
  Retirement& retirement = HostOf(id.host).retired[id.name];
  if (retires >= Answer::kMaybe) retirement.possible_until = now_ + kRetiredFor;
  if (retires == Answer::kYes) retirement.certain_until = now_ + kRetiredFor;
}

bool Truth::Retire(int host, const std::string& name) {
  for (const auto& [id, expected] : ListOf(host)) {
    if (id.name == name && expected.status == "up") return false;
  }
  HostOf(host).retired[name] = {now_ + kRetiredFor, now_ + kRetiredFor};
  return true;
}

void Truth::SetMaintenance(const InstanceId& id, bool is_on) {
  std::vector<InstanceId> covered = InstancesOf(id.host);
  std::erase_if(covered, [this](const InstanceId& each) { return !IsInMaintenance(each); });
  if (is_on) {
    maintenance_.insert(id);
  } else {
    maintenance_.erase(id);
  }
  for (const InstanceId& each : covered) {
    if (IsInMaintenance(each) || !HasCheck(each)) continue;
    Instance& instance = instances_.at(each);
    instance.has_result = false;
    instance.awaits_check = instance.state == State::kHealthy;
    BeginStartPeriod(&instance);
  }
}

// ---- What happens to a host ----

void Truth::SetMember(int host, MemberState state) {
  Host& member = HostOf(host);
  if (member.is_running && member.state == MemberState::kAway && state == MemberState::kAlive) {
    EndAway(host);
  }
  if (state == MemberState::kFailed) recent_.has_host_fault = true;
  member.state = state;
  member.since = now_;
}

// Whatever has gone down during the downtime gets time to start. An instance that was drained and
// stopped remains stopped.
void Truth::EndAway(int host) {
  for (auto& [id, instance] : instances_) {
    if (id.host != host || instance.has_ended || !instance.is_down()) continue;
    if (instance.state == State::kStopped) continue;
    BeginStartPeriod(&instance);
    instance.is_returning = true;
  }
}

void Truth::AgentStopped(int host, Stop how) {
  Host& member = HostOf(host);
  member.is_running = false;
  member.was_away = member.state == MemberState::kAway;
  member.last_stop = how;
  member.retired.clear();
  if (how == Stop::kKilled) recent_.has_host_fault = true;
}

void Truth::AgentStarted(int host, bool have_applications_survived) {
  Host& member = HostOf(host);
  SetMember(host, MemberState::kAlive);
  member.is_running = true;
  member.started = now_;
  std::erase_if(up_before_start_, [host](const InstanceId& id) { return id.host == host; });
  for (const InstanceId& id : InstancesOf(host)) {
    Instance& instance = instances_.at(id);
    instance.certain = {};  // the counts are not saved
    instance.has_result = false;
    if (instance.has_crashed) continue;
    if (instance.has_ended || (IsHeld(instance.setup.way) && !have_applications_survived)) {
      if (!instance.has_ended && instance.was_up == Answer::kYes) up_before_start_.insert(id);
      instances_.erase(id);
      continue;
    }
    const bool needs_confirmation = member.was_away && member.last_stop != Stop::kInPlace &&
                                    instance.state == State::kHealthy &&
                                    (instance.has_check || IsHeld(instance.setup.way));
    if (needs_confirmation || (instance.has_check && !have_applications_survived)) {
      GoDown(&instance, State::kStarting, kNotChecked);
    }
    const bool begins =
        instance.has_check ? instance.state != State::kBroken : instance.state == State::kStarting;
    if (begins) BeginStartPeriod(&instance);
    instance.is_returning = member.was_away;
  }
  if (member.was_away) EndAway(host);
}

// ---- What the agents must show ----

bool Truth::IsInMaintenance(const InstanceId& id) const {
  return maintenance_.contains(id) || maintenance_.contains({id.host, "", 0});
}

bool Truth::IsPlanned(const InstanceId& id) const {
  return IsInMaintenance(id) || HostOf(id.host).state == MemberState::kAway;
}

Truth::State Truth::StateOf(const InstanceId& id) const {
  const Instance& instance = instances_.at(id);
  if (instance.has_crashed || instance.is_replaced) return State::kBroken;
  if (instance.is_down()) {
    const bool is_planned = instance.has_ended ? IsInMaintenance(id) : IsPlanned(id);
    return is_planned ? State::kStopped : instance.state;
  }
  return IsInMaintenance(id) || instance.awaits_check ? State::kDraining : instance.state;
}

Expected Truth::Expect(const InstanceId& id) const {
  constexpr std::array kStatuses = {"up", "draining", "down", "down", "down"};
  constexpr std::array kPhases = {"", "", "starting", "stopped", "broken"};
  const Instance& instance = instances_.at(id);
  const Host& host = HostOf(id.host);
  const bool is_live = host.state == MemberState::kAlive;
  const auto state = static_cast<size_t>(StateOf(id));
  Expected expected{Answer::kYes, kStatuses[state], kPhases[state], {instance.reason}};
  if (!instance.is_down() && (IsInMaintenance(id) || instance.awaits_check)) {
    expected.reasons = {"maintenance", "maintenance (all)"};
  }
  // A crash is listed like a registered instance. Other instances that have ended only expire.
  const bool only_expires = instance.has_ended && !instance.has_crashed;
  if (!is_live) {
    if (!instance.is_down()) expected.reasons = {kMemberReasons[static_cast<size_t>(host.state)]};
    expected.status = "down";
    if (!only_expires) expected.phase = host.state == MemberState::kFailed ? "lost" : "stopped";
  }
  const bool stays = is_live && !only_expires;
  expected.is_failing = stays && instance.is_down() && instance.reason != kNotChecked;
  if (!stays) {
    // Each agent counts the ten minutes from when it first saw the instance down.
    const TimePoint latest =
        instance.is_down() ? instance.down_since : std::max(host.since, instance.down_since);
    if (now_ >= std::min(instance.unusable_since, latest) + kTenMinutes) {
      expected.is_listed = now_ >= latest + kTenMinutes ? Answer::kNo : Answer::kMaybe;
    }
  }
  const Tally &certain = instance.certain, &possible = instance.possible;
  if (stays && (certain.crashes > 0 || certain.outages > 1)) {
    expected.crashes_min = std::min(certain.crashes + certain.outages, kCrashesMax);
  }
  if (stays && (possible.crashes > 0 || possible.outages > 1)) {
    expected.crashes_max = std::min(possible.crashes + possible.outages, kCrashesMax);
  }
  expected.known_crashes_max = possible.crashes;
  expected.is_slow_start = instance.is_slow_start;
  return expected;
}

std::map<InstanceId, Expected> Truth::ListOf(int viewer) const {
  std::map<InstanceId, Expected> list;
  for (const auto& [id, instance] : instances_) {
    const Host& host = HostOf(id.host);
    const bool has_missed =
        host.state >= MemberState::kFailed && HostOf(viewer).started >= host.since + kTenMinutes;
    if (host.state != MemberState::kForgotten && !has_missed) list[id] = Expect(id);
  }
  return list;
}

std::map<InstanceId, Answer> Truth::DoctorOf(int host) const {
  std::map<InstanceId, Answer> answers;
  for (const InstanceId& id : InstancesOf(host)) {
    const Instance& instance = instances_.at(id);
    const State state = StateOf(id);
    Answer& answer = answers[id] = state == State::kBroken ? Answer::kYes : Answer::kNo;
    if (state == State::kStarting && !instance.is_returning) answer = Answer::kYes;
    if (HasCheck(id) && !instance.has_result) answer = Answer::kNo;
  }
  return answers;
}

Answer Truth::IsRetired(int host, const std::string& name) const {
  const auto found = HostOf(host).retired.find(name);
  if (found == HostOf(host).retired.end() || now_ >= found->second.possible_until) {
    return Answer::kNo;
  }
  return now_ < found->second.certain_until ? Answer::kYes : Answer::kMaybe;
}

void Truth::Observe() {
  for (auto& [id, instance] : instances_) {
    if (HostOf(id.host).state == MemberState::kForgotten) continue;
    const Expected expected = Expect(id);
    const TimePoint since = instance.is_down() ? now_ : HostOf(id.host).since;
    instance.unusable_since =
        expected.status == "down" ? std::min(instance.unusable_since, since) : TimePoint::Never();
    if (expected.phase == "broken") recent_.broken.insert(id);
    if (expected.status != "up") continue;
    recent_.up.insert(id);
    for (Host& host : hosts_) host.retired.erase(id.name);
  }
}

void Truth::ClearRecent() {
  recent_ = {now_, {}, {}};
  Observe();
}

std::vector<InstanceId> Truth::InstancesOf(int host) const {
  std::vector<InstanceId> ids;
  for (const auto& [id, instance] : instances_) {
    if (id.host == host) ids.push_back(id);
  }
  return ids;
}

bool Truth::IsRegistered(const InstanceId& id) const {
  return IsListed(id) && !instances_.at(id).has_ended;
}

bool Truth::HasCheck(const InstanceId& id) const {
  return IsRegistered(id) && instances_.at(id).has_check;
}

}  // namespace muster::lifecycle
