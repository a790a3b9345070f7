#include "src/sim/processes.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "src/base/check.h"
#include "src/core/node.h"

namespace muster::sim {
namespace {

using core::Effects;
using core::StreamId;
using InputKind = HostInbox::Input::Kind;

// The virtual wall clock at Timeline::kStart, in microseconds since the Unix epoch. It gives each
// process its boot time.
constexpr uint64_t kBootOrigin = 1'700'000'000'000'000;

}  // namespace

// ---- Beginning and end ----

void Processes::Boot(int host) {
  SimHost& machine = world_.hosts[host];
  const TimePoint now = world_.LocalTime(host);
  // Boot times of two processes differ, as long as no wall clock is changed.
  const Duration wall = now - Timeline::kStart + machine.clock.wall_offset();
  const uint64_t boot = kBootOrigin + static_cast<uint64_t>(wall.micros() + host);
  machine.Boot(now, boot, rng_.Next(), &world_.pool, world_.hosts.KeysOf(host));
  world_.deadlines.Begin(host);
  world_.hosts.NoteStart(host, boot);
  inspector_.NoteHosts();
}

void Processes::Start(int host) {
  Boot(host);
  Call(host, [](Process& process, TimePoint now, Outputs& out) { process.OnStart(now, out); });
}

void Processes::StartTogether() {
  const int size = world_.hosts.count();
  core::MemberTable all(&world_.pool, world_.hosts.size(), 0);
  for (int host = 0; host < size; ++host) {
    Boot(host);
    if (const core::Node* node = world_.hosts[host].node()) {
      (void)all.Apply(world_.now(), node->members().self().ToUpdate(true));
    }
  }
  for (int host = 0; host < size; ++host) {
    core::Node* node = world_.hosts[host].node();
    Call(host, [node, &all](Process& process, TimePoint now, Outputs& out) {
      if (node != nullptr) node->AdoptTable(now, all, out.effects());
      process.OnStart(now, out);
    });
  }
}

void Processes::StartAround(int hub) {
  const int size = world_.hosts.count();
  const auto add = [this](int host, core::MemberTable* table) {
    (void)table->Apply(world_.now(), world_.hosts.NodeAt(host).members().self().ToUpdate(true));
  };
  for (int host = 0; host < size; ++host) Boot(host);
  for (int host = 0; host < size; ++host) {
    core::MemberTable known(&world_.pool, world_.hosts.size(), 0);
    if (host == hub) {
      for (int other = 0; other < size; ++other) add(other, &known);
    } else {
      add(host, &known);
      add(hub, &known);
    }
    Call(host, [&](Process& process, TimePoint now, Outputs& out) {
      world_.hosts.NodeAt(host).AdoptTable(now, known, out.effects());
      process.OnStart(now, out);
    });
  }
}

void Processes::End(int host, Exit exit) {
  SimHost& machine = world_.hosts[host];
  if (machine.state() == ProcessState::kStopped) return;
  const TimePoint now = world_.now();
  world_.timeline.Note(machine.process()->digest());
  world_.timeline.Note(static_cast<uint64_t>(exit));
  world_.hosts.NoteEnd(host, now);
  inspector_.ShowEnd(host);
  machine.End(now, exit);
  if (exit == Exit::kKilled) {
    world_.streams.ProcessDied(host, machine.machine_is_up());
  } else {
    world_.streams.ProcessExited(host);
  }
  inspector_.NoteHosts();
}

// ---- Commands ----

absl::Status Processes::CallNode(int host, const NodeCall& call) {
  core::Node& node = world_.hosts.NodeAt(host);
  absl::Status status;
  Call(host,
       [&](Process&, TimePoint now, Outputs& out) { status = call(node, now, out.effects()); });
  return status;
}

void Processes::Command(int host, const std::function<void()>& command) {
  core::Node& node = world_.hosts.NodeAt(host);
  Call(host,
       [&](Process&, TimePoint now, Outputs& out) { node.Command(now, command, out.effects()); });
}

// ---- Datagrams and deadlines ----

void Processes::DeliverDatagram(const SimEvent& event) {
  const int host = event.host;
  SimHost& machine = world_.hosts[host];
  world_.timeline.Note(static_cast<uint64_t>(world_.now().micros()));
  world_.timeline.Note(static_cast<uint64_t>(host));
  const bool is_gone = machine.state() == ProcessState::kStopped;
  if (machine.config().address != event.to || is_gone) return;
  ++machine.traffic.received_datagrams;
  machine.traffic.received_bytes += event.bytes.size();
  if (!machine.reads()) {
    const bool is_kept = machine.inbox().AddDatagram(event.from, event.bytes);
    ++(is_kept ? world_.faults.held_inputs : world_.faults.dropped_full);
    return;
  }
  FeedDatagram(host, event.from, event.bytes);
}

void Processes::FeedDatagram(int host, const Address& from, std::string_view bytes) {
  if (seal::DatagramSealer* sealer = world_.hosts[host].sealer()) {
    const seal::DatagramSealer::Opened opened = sealer->Open(from, bytes);
    if (opened.reject != wire::Reject::kNone) {
      world_.hosts.NodeAt(host).NoteRejected(opened.reject);
      return;
    }
    bytes = opened.datagram;
  }
  Call(host, [&from, bytes](Process& process, TimePoint now, Outputs& out) {
    process.OnDatagram(now, from, bytes, out);
  });
}

void Processes::ServeDeadline(const SimEvent& event) {
  const int host = event.host;
  if (!world_.deadlines.IsDue(event)) return;
  SimHost& machine = world_.hosts[host];
  if (world_.deadlines.next(host) < world_.now()) ++world_.faults.late_deadlines;
  if (machine.is_blocked()) ++world_.faults.blocked_deadlines;
  const core::Backlog backlog =
      machine.inbox().empty() ? core::Backlog::kDrained : core::Backlog::kMore;
  const TimePoint latest = world_.deadlines.latest(host);
  Call(host, [backlog](Process& process, TimePoint now, Outputs& out) {
    process.OnDeadline(now, backlog, out);
  });
  // If a process never moves its deadline, time cannot pass. End it.
  const TimePoint next = machine.is_running() ? world_.deadlines.next(host) : TimePoint::Never();
  if (!checkers_.ObserveDeadline(world_.now(), host, latest, next)) {
    End(host, Exit::kKilled);
  }
}

// ---- Any input ----

void Processes::HandOver(int host, HostInbox::Input input) {
  SimHost& machine = world_.hosts[host];
  if (machine.reads()) return Feed(host, input);
  ++world_.faults.held_inputs;
  machine.inbox().Add(std::move(input));
}

void Processes::Feed(int host, const HostInbox::Input& input) {
  if (input.kind == InputKind::kDatagram) return FeedDatagram(host, input.from, input.bytes);
  if (input.kind == InputKind::kMessages) return FeedMessages(host, input.stream, input.bytes);
  Call(host, [&input](Process& process, TimePoint now, Outputs& out) {
    if (input.kind == InputKind::kOpened) {
      process.OnStreamOpened(now, input.stream, {input.from, input.opener}, out);
    } else {
      process.OnStreamEnded(now, input.stream, input.end, out);
    }
  });
}

void Processes::FeedMessages(int host, StreamId stream, std::string_view bytes) {
  const SimHost& machine = world_.hosts[host];
  const uint32_t run = machine.run();
  while (!bytes.empty()) {
    // The last message may have ended the process.
    if (machine.run() != run || !machine.is_running()) return;
    const size_t size = machine.process()->MessageSize(bytes);
    MUSTER_CHECK(size > 0 && size <= bytes.size());
    const std::string_view message = bytes.substr(0, size);
    Call(host, [stream, message](Process& process, TimePoint now, Outputs& out) {
      process.OnStreamMessage(now, stream, message, out);
    });
    bytes.remove_prefix(size);
  }
}

// ---- Input that waited ----

void Processes::ReadAll(int host) {
  SimHost& machine = world_.hosts[host];
  world_.streams.BuffersRead(host);
  // It will now hear old view cells.
  inspector_.Forget(host);
  // An input may end the process, or use up its time slice.
  while (machine.reads() && !machine.inbox().empty()) Feed(host, machine.inbox().TakeFirst());
  if (machine.is_running()) world_.deadlines.Arm(host);
}

void Processes::CatchUp(int host) {
  SimHost& machine = world_.hosts[host];
  for (const Effects& kept : std::exchange(machine.outgoing(), {})) {
    Send(host, kept);
    for (const Effects::Datagram& datagram : kept.datagrams()) {
      const uint32_t tag = datagram.probe_sequence;
      if (tag != 0) machine.process()->OnLateSend(world_.LocalTime(host), tag);
    }
  }
  const uint32_t run = machine.run();
  Call(host, [](Process& process, TimePoint now, Outputs& out) { process.OnUnblocked(now, out); });
  if (machine.run() != run || !machine.reads()) return;
  if (machine.inbox().empty()) return ReadAll(host);
  machine.BeginDrain();
  world_.timeline.Push(world_.now(), SimEvent::Kind::kRead, host, machine.drains());
}

void Processes::ReadNext(const SimEvent& event) {
  const int host = event.host;
  SimHost& machine = world_.hosts[host];
  if (!machine.is_draining() || machine.drains() != event.run) return;
  const HostInbox::Input input = machine.inbox().TakeFirst();
  const bool is_last = machine.inbox().empty();
  if (!is_last) world_.timeline.Push(world_.now() + kReadCost, event.kind, host, event.run);
  world_.streams.BuffersRead(host);
  // It hears old view cells.
  inspector_.Forget(host);
  if (is_last) machine.EndDrain();
  Feed(host, input);
}

// ---- StreamTable::Receiver ----

void Processes::OnStreamOpened(int host, StreamId stream, const Address& peer, int opener) {
  const HostId id = opener < 0 ? HostId() : world_.hosts[opener].disk().id;
  HandOver(host, {.kind = InputKind::kOpened, .stream = stream, .from = peer, .opener = id});
}

void Processes::OnStreamFrames(int host, StreamId stream, std::string_view frames) {
  SimHost& machine = world_.hosts[host];
  machine.traffic.received_stream_bytes += frames.size();
  if (machine.reads()) return FeedMessages(host, stream, frames);  // without a copy
  HandOver(host, {.kind = InputKind::kMessages, .stream = stream, .bytes = std::string(frames)});
}

void Processes::OnStreamEnded(int host, StreamId stream, core::StreamEnd end) {
  HandOver(host, {.kind = InputKind::kEnded, .stream = stream, .end = end});
}

void Processes::OnBytesKeptBack(int host, TimePoint written, TimePoint arrives) {
  // The bytes may have old view cells. Tell the checkers that the host catches up.
  if (arrives - written > Checkers::kTransit) inspector_.Forget(host);
}

// ---- After a call ----

void Processes::Finish(int host) {
  SimHost& machine = world_.hosts[host];
  if (checks_ && ++calls_ % kCallsPerCheck == 0) machine.process()->Check();
  machine.ChargeCpu();
  Send(host, outputs_.effects());
  Exit exit = Exit::kNone;
  for (const core::Event& event : outputs_.effects().events()) {
    const Exit how = React(host, event);
    if (how != Exit::kNone) exit = how;
    journal_.Add(host, event);
  }
  for (const Sighting& sighting : outputs_.sightings()) journal_.Add(host, sighting);
  const std::vector<core::EventReport>& reports = outputs_.effects().event_reports();
  if (!reports.empty()) world_.reports.Add(host, machine.run(), reports);
  for (const core::AskReport& report : outputs_.effects().ask_reports()) {
    if (report.kind == core::AskReport::Kind::kQuestion) ++machine.questions;
    if (report.kind == core::AskReport::Kind::kAnswer) ++machine.answers;
  }
  if (listener_) listener_(host, outputs_.effects());
  if (outputs_.exits()) exit = Exit::kLeft;
  outputs_.Clear();
  world_.deadlines.NoteCall(host);
  inspector_.ShowTable(host);
  if (exit != Exit::kNone) {
    End(host, exit);
  } else if (machine.is_running()) {
    world_.deadlines.Arm(host);
  }
}

Exit Processes::React(int host, const core::Event& event) {
  switch (event.type) {
    case core::EventType::kEpochRaised: {
      uint64_t& epoch = world_.hosts[host].disk().epoch;
      epoch = std::max(epoch, event.value);
      if (seal::DatagramSealer* sealer = world_.hosts[host].sealer()) sealer->set_epoch(epoch);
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
      inspector_.ShowVerdict(host, event);
      return Exit::kNone;
    default:
      return Exit::kNone;
  }
}

void Processes::Send(int host, const Effects& effects) {
  SimHost& machine = world_.hosts[host];
  if (machine.is_blocked()) {
    const size_t sends = effects.datagrams().size() + effects.stream_actions().size();
    world_.faults.blocked_sends += sends;
    if (sends > 0) machine.outgoing().push_back(effects);
    return;
  }
  const Release& release = machine.config().release;
  for (const Effects::Datagram& datagram : effects.datagrams()) {
    const std::string_view bytes = effects.bytes(datagram);
    if (release.datagrams_for) {
      for (const std::string& each : release.datagrams_for(bytes)) Transmit(host, datagram, each);
    } else {
      Transmit(host, datagram, bytes);
    }
  }
  for (const Effects::StreamAction& action : effects.stream_actions()) {
    HandleStream(host, action, effects.bytes(action));
  }
}

void Processes::Transmit(int host, const Effects::Datagram& datagram, std::string_view bytes) {
  SimHost& machine = world_.hosts[host];
  const Address& to = datagram.to;
  if (machine.sealer() != nullptr)
    bytes = machine.sealer()->Seal(to, datagram.receiver, bytes).bytes;
  ++machine.traffic.sent_datagrams;
  machine.traffic.sent_bytes += bytes.size();
  const TimePoint now = world_.now();
  checkers_.ObserveDatagram(now, host, bytes.size(), machine.process()->DatagramBytesMax());
  const Nats& nats = world_.network.nats();
  int target = world_.hosts.HostAt(to);
  if (target < 0 || !nats.Of(target).forwards_udp) target = nats.HostBehind(to);
  if (target < 0) return;
  const Address from = nats.SourceOf(host, machine.config().address);
  const Address& inner = to == nats.Of(target).source ? world_.hosts[target].config().address : to;
  const Network::Fate fate = world_.network.DatagramFate(now, host, target, bytes);
  for (int copy = 0; copy < fate.copies; ++copy) {
    std::string& sent =
        world_.timeline.PushDatagram(now + fate.delay[copy], target, from, inner, bytes);
    if (fate.corrupt && copy == 0) world_.network.Corrupt(&sent);
  }
}

void Processes::HandleStream(int host, const Effects::StreamAction& action,
                             std::string_view bytes) {
  SimHost& machine = world_.hosts[host];
  const Release& release = machine.config().release;
  std::string frames;
  switch (action.verb) {
    case Effects::StreamVerb::kOpen:
      return world_.streams.Open(host, action.stream, action.to, action.budget);
    case Effects::StreamVerb::kSend:
      if (release.frames_for) bytes = frames = release.frames_for(bytes);
      machine.traffic.sent_stream_bytes += bytes.size();
      return world_.streams.Send(host, action.stream, bytes);
    case Effects::StreamVerb::kClose:
      return world_.streams.Close(host, action.stream);
  }
}

}  // namespace muster::sim
