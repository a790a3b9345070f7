#include "src/sim/processes.h"

#include <algorithm>
#include <vector>

#include "src/core/members/member_table.h"
#include "src/core/node.h"

namespace muster::sim {
namespace {

// The virtual wall clock at Timeline::kStart, in microseconds since the Unix epoch. It gives each
// process its boot time.
constexpr uint64_t kBootOrigin = 1'700'000'000'000'000;

}  // namespace

// ---- Beginning and end ----

void Processes::Boot(int host) {
  SimHost& machine = parts_.hosts[host];
  const TimePoint now = machine.clock.ToLocal(parts_.timeline.now());
  // Boot times of two processes differ, as long as no wall clock is changed.
  const Duration wall = now - Timeline::kStart + machine.clock.wall_offset();
  const uint64_t boot = kBootOrigin + static_cast<uint64_t>(wall.micros() + host);
  machine.Boot(now, boot, rng_.Next(), &parts_.pool, parts_.hosts.KeysOf(host));
  parts_.deadlines.Begin(host);
  parts_.hosts.NoteStart(host);
  parts_.inspector.NoteHosts();
}

void Processes::Start(int host) {
  Boot(host);
  Call(host, [](Process& process, TimePoint now, Outputs& out) { process.OnStart(now, out); });
}

void Processes::StartTogether() {
  const int size = static_cast<int>(parts_.hosts.size());
  core::MemberTable all(&parts_.pool, parts_.hosts.size(), 0);
  for (int host = 0; host < size; ++host) {
    Boot(host);
    if (const core::Node* node = parts_.hosts[host].node()) {
      (void)all.Apply(parts_.timeline.now(), node->members().ToUpdate(0, true));
    }
  }
  for (int host = 0; host < size; ++host) {
    core::Node* node = parts_.hosts[host].node();
    Call(host, [node, &all](Process& process, TimePoint now, Outputs& out) {
      if (node != nullptr) node->AdoptTable(now, all, out.effects());
      process.OnStart(now, out);
    });
  }
}

void Processes::End(int host, Exit exit) {
  SimHost& machine = parts_.hosts[host];
  if (machine.state() == ProcessState::kStopped) return;
  const TimePoint now = parts_.timeline.now();
  parts_.timeline.Note(machine.process()->digest());
  parts_.timeline.Note(static_cast<uint64_t>(exit));
  parts_.hosts.NoteEnd(host, now);
  parts_.inspector.ShowEnd(host);
  machine.End(now, exit);
  parts_.sender.EndStreams(host);
  parts_.inspector.NoteHosts();
}

void Processes::Command(int host, const std::function<void()>& command) {
  core::Node& node = parts_.hosts.NodeAt(host);
  Call(host,
       [&](Process&, TimePoint now, Outputs& out) { node.Command(now, command, out.effects()); });
}

// ---- After a call ----

void Processes::Finish(int host) {
  SimHost& machine = parts_.hosts[host];
  if (checks_ && ++calls_ % kCallsPerCheck == 0) machine.process()->Check();
  machine.ChargeCpu();
  parts_.sender.Send(host, outputs_.effects());
  Exit exit = Exit::kNone;
  for (const core::Event& event : outputs_.effects().events()) {
    const Exit how = React(host, event);
    if (how != Exit::kNone) exit = how;
    parts_.journal.Add(host, event);
  }
  for (const Sighting& sighting : outputs_.sightings()) parts_.journal.Add(host, sighting);
  const std::vector<core::EventReport>& reports = outputs_.effects().event_reports();
  if (!reports.empty()) parts_.reports.Add(host, machine.run(), reports);
  for (const core::AskReport& report : outputs_.effects().ask_reports()) {
    if (report.kind == core::AskReport::Kind::kQuestion) ++machine.questions;
  }
  if (outputs_.exits()) exit = Exit::kLeft;
  outputs_.Clear();
  parts_.deadlines.NoteCall(host);
  parts_.inspector.ShowTable(host);
  if (exit != Exit::kNone) {
    End(host, exit);
  } else if (machine.is_running()) {
    parts_.deadlines.Arm(host);
  }
}

Exit Processes::React(int host, const core::Event& event) {
  switch (event.type) {
    case core::EventType::kEpochRaised: {
      uint64_t& epoch = parts_.hosts[host].disk().epoch;
      epoch = std::max(epoch, event.value);
      if (seal::DatagramSealer* sealer = parts_.hosts[host].sealer()) sealer->set_epoch(epoch);
      return Exit::kNone;
    }
    case core::EventType::kLeaveDone:
      return Exit::kLeft;
    case core::EventType::kStopConflict:
      return Exit::kConflict;
    case core::EventType::kStopRefused:
      return Exit::kRefused;
    case core::EventType::kStopEvicted:
      return Exit::kEvicted;
    case core::EventType::kVerdictHeld:
    case core::EventType::kMemberFailed:
      parts_.inspector.ShowVerdict(host, event);
      return Exit::kNone;
    default:
      return Exit::kNone;
  }
}

}  // namespace muster::sim
