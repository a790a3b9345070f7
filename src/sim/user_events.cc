#include "src/sim/user_events.h"

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "src/core/guest_ports.h"
#include "src/wire/level.h"
#include "src/wire/message.h"

namespace muster::sim {

using core::EventReport;

namespace {

// An older member has a gap for each large value, although others hold it.
bool MayMissLargeValue(const SimHost& host, const EventReport& gap) {
  wire::Attributes attributes;
  attributes.name = host.config().name;
  attributes.agent = host.config().release.agent;
  return gap.first == gap.last && wire::LevelOf(attributes) < wire::Level::kThird;
}

}  // namespace

core::events::SendResult UserEvents::Send(int host, core::events::Draft draft) {
  core::events::SendResult result;
  processes_.Command(host, [&] { result = world_.hosts[host].events()->Send(std::move(draft)); });
  return result;
}

std::vector<core::events::SendResult> UserEvents::SendAll(
    int host, std::span<const core::events::Draft> drafts) {
  std::vector<core::events::SendResult> results;
  processes_.Command(host, [&] {
    for (const core::events::Draft& draft : drafts) {
      results.push_back(world_.hosts[host].events()->Send(draft));
      if (!results.back().status.ok()) break;
    }
  });
  return results;
}

void UserEvents::SetBehind(int host, bool is_behind) {
  processes_.Command(host, [&] { world_.hosts[host].events()->SetBehind(is_behind); });
}

void UserEvents::Drain(int host) {
  processes_.Command(host, [&] { world_.hosts[host].events()->Drain(); });
}

void UserEvents::Ask(int host, std::string_view question, bool is_secret) {
  constexpr Duration kPatience = Duration::Seconds(1);
  core::asking::Port& port = *world_.hosts[host].asking();
  processes_.Command(host, [&] {
    (is_secret ? port.AskInSecret(question, kPatience) : port.Ask(question, kPatience))
        .IgnoreError();
  });
}

void UserEvents::HandleWrite(const SimEvent& event) {
  const int host = event.host;
  const SimHost& machine = world_.hosts[host];
  if (machine.run() != event.run || machine.state() == ProcessState::kStopped) return;
  if (!machine.reads()) return world_.reports.Postpone(event);
  Sequence last;  // of its own events
  const std::vector<EventReport> reports = world_.reports.Take(host);
  services_.Correct(host, reports);
  for (const EventReport& report : reports) {
    if (report.part != core::kUserEventsPart) continue;
    if (report.kind == EventReport::Kind::kReceipts) continue;
    Write(host, report);
    if (report.event && report.event->sender == machine.disk().id) last = report.event->sequence;
  }
  if (!last.is_set()) return;
  processes_.Command(host, [&] { world_.hosts[host].events()->Written(last); });
}

void UserEvents::Write(int host, const EventReport& report) {
  SimHost& machine = world_.hosts[host];
  Checkers::EventObservation seen;
  seen.observer = host;
  const HostId& sender = report.event ? report.event->sender : report.sender;
  if (const EventDisk::Sender* known = machine.disk().events.Find(sender)) {
    seen.latest = known->last;
    seen.has_delivered = known->has_delivered;
  }
  if (report.event) seen.old_value = machine.disk().events.FindValue(*report.event);
  if (report.kind == EventReport::Kind::kGap && !MayMissLargeValue(machine, report)) {
    for (int other = 0; other < world_.hosts.count(); ++other) {
      const SimHost& holder = world_.hosts[other];
      if (!holder.is_running() && holder.exit() == Exit::kLeft) continue;  // nobody expects it back
      if (holder.disk().events.Holds(sender, report.first, report.last,
                                     holder.config().event_limits)) {
        seen.holder = other;
      }
    }
  }
  checkers_.ObserveEvent(world_.now(), report, seen);
  machine.disk().events.Write(report, machine.config().event_limits);
}

bool UserEvents::Agreed() const {
  const EventDisk* first = nullptr;
  for (int host = 0; host < world_.hosts.count(); ++host) {
    const SimHost& machine = world_.hosts[host];
    if (!machine.is_running()) continue;
    if (!world_.reports.IsEmpty(host)) return false;
    if (first != nullptr && !first->Agrees(machine.disk().events)) return false;
    first = &machine.disk().events;
  }
  return true;
}

void Services::Publish(int host) {
  processes_.Command(host, [this, host] { world_.hosts[host].PublishServices(); });
}

void Services::Set(int host, std::string services) {
  world_.hosts[host].disk().services = std::move(services);
  if (world_.hosts[host].node() != nullptr) Publish(host);
}

void Services::Correct(int host, const std::vector<core::EventReport>& reports) {
  const Disk& disk = world_.hosts[host].disk();
  const UserEvent* held = nullptr;
  for (const core::EventReport& report : reports) {
    if (report.part != core::kServicesPart || report.event == nullptr) continue;
    if (report.event->key == disk.id.ToHex()) held = report.event.get();
  }
  if (held != nullptr && held->payload != disk.services) Publish(host);
}

bool Services::Agreed() const {
  std::map<std::string, const std::string*> newest;  // by key
  size_t expected = 0;
  for (int host = 0; host < world_.hosts.count(); ++host) {
    if (!world_.hosts[host].is_running()) continue;
    const Disk& disk = world_.hosts[host].disk();
    newest[disk.id.ToHex()] = &disk.services;
    if (!disk.services.empty()) ++expected;
  }
  for (int host = 0; host < world_.hosts.count(); ++host) {
    if (!world_.hosts[host].is_running()) continue;
    size_t held = 0;
    for (const UserEventRef& value : port(host).retained()) {
      const auto found = newest.find(value->key);
      if (found == newest.end()) continue;  // of a host that does not run
      if (value->payload != *found->second) return false;
      ++held;
    }
    if (held != expected) return false;
  }
  return true;
}

}  // namespace muster::sim
