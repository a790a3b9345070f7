#include "src/sim/sender.h"

#include <utility>

namespace muster::sim {

using core::Effects;

void Sender::Send(int host, const Effects& effects) {
  if (hosts_[host].is_blocked()) return Keep(host, effects);
  for (const Effects::Datagram& datagram : effects.datagrams()) {
    SendDatagram(host, datagram.to, datagram.receiver, effects.bytes(datagram));
  }
  for (const Effects::StreamAction& action : effects.stream_actions()) {
    HandleStream(host, action.verb, action.stream, action.to, action.budget, effects.bytes(action));
  }
}

void Sender::Keep(int host, const Effects& effects) {
  SimHost& machine = hosts_[host];
  machine.faults.blocked_sends += effects.datagrams().size() + effects.stream_actions().size();
  for (const Effects::Datagram& datagram : effects.datagrams()) {
    SimHost::Outgoing outgoing;
    outgoing.is_datagram = true;
    outgoing.to = datagram.to;
    outgoing.receiver = datagram.receiver;
    outgoing.tag = datagram.probe_sequence;
    outgoing.bytes.assign(effects.bytes(datagram));
    machine.outgoing().push_back(std::move(outgoing));
  }
  for (const Effects::StreamAction& action : effects.stream_actions()) {
    SimHost::Outgoing outgoing;
    outgoing.verb = action.verb;
    outgoing.stream = action.stream;
    outgoing.to = action.to;
    outgoing.budget = action.budget;
    outgoing.bytes.assign(effects.bytes(action));
    machine.outgoing().push_back(std::move(outgoing));
  }
}

void Sender::SendKept(int host, const SimHost::Outgoing& outgoing) {
  if (outgoing.is_datagram) {
    SendDatagram(host, outgoing.to, outgoing.receiver, outgoing.bytes);
  } else {
    HandleStream(host, outgoing.verb, outgoing.stream, outgoing.to, outgoing.budget,
                 outgoing.bytes);
  }
}

void Sender::SendDatagram(int host, const Address& to, uint64_t receiver, std::string_view bytes) {
  const Release& release = hosts_[host].config().release;
  if (!release.datagrams_for) return Transmit(host, to, receiver, bytes);
  for (const std::string& each : release.datagrams_for(bytes)) Transmit(host, to, receiver, each);
}

void Sender::Transmit(int host, const Address& to, uint64_t receiver, std::string_view bytes) {
  SimHost& machine = hosts_[host];
  if (machine.sealer() != nullptr) bytes = machine.sealer()->Seal(to, receiver, bytes).bytes;
  ++machine.traffic.sent_datagrams;
  machine.traffic.sent_bytes += bytes.size();
  const TimePoint now = timeline_.now();
  checkers_.ObserveDatagram(now, host, bytes.size(), machine.process()->DatagramBytesMax());
  const int target = hosts_.HostAt(to);
  if (target < 0) return;
  const Network::Fate fate = network_.DatagramFate(now, host, target, bytes);
  for (int copy = 0; copy < fate.copies; ++copy) {
    SimEvent& event = timeline_.Push(now + fate.delay[copy]);
    event.kind = SimEvent::Kind::kDatagram;
    event.host = target;
    event.from = machine.config().address;
    event.to = to;
    event.bytes.assign(bytes);
    if (fate.corrupt && copy == 0) network_.Corrupt(&event.bytes);
  }
}

void Sender::HandleStream(int host, Effects::StreamVerb verb, core::StreamId stream,
                          const Address& to, Duration budget, std::string_view bytes) {
  Traffic& traffic = hosts_[host].traffic;
  const Release& release = hosts_[host].config().release;
  std::string frames;
  switch (verb) {
    case Effects::StreamVerb::kOpen:
      ++traffic.opened_streams;
      streams_.Open(timeline_.now(), host, stream, to, budget);
      break;
    case Effects::StreamVerb::kSend:
      if (release.frames_for) bytes = frames = release.frames_for(bytes);
      ++traffic.sent_stream_messages;
      traffic.sent_stream_bytes += bytes.size();
      streams_.Send(timeline_.now(), host, stream, bytes);
      break;
    case Effects::StreamVerb::kClose:
      streams_.Close(timeline_.now(), host, stream);
      break;
  }
}

void Sender::EndStreams(int host) {
  const SimHost& machine = hosts_[host];
  if (machine.exit() == Exit::kKilled) {
    streams_.ProcessDied(timeline_.now(), host, machine.machine_is_up());
  } else {
    streams_.ProcessExited(timeline_.now(), host);
  }
}

}  // namespace muster::sim
