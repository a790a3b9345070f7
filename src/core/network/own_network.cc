#include "src/core/network/own_network.h"

#include <algorithm>

#include "src/core/common/ablation.h"

namespace muster::core {

OwnNetwork::OwnNetwork(Turn* turn, View* view, Probes* probes)
    : Part(turn),
      view_(*view),
      probes_(*probes),
      hearing_(turn, *view),
      best_(turn, *view, probes),
      links_(turn, *view, &best_, probes) {}

// ---- Answers ----

bool OwnNetwork::IsLossy() const {
  return best_.is_lossy() && !is_isolated() && !is_deaf() && !hearing_.IsMute();
}

bool OwnNetwork::ConfirmWell(wire::Reason reason, const HostId& heard) {
  if (reason == wire::Reason::kLossy) {
    if (good_peer() != nullptr) return true;
    best_.Doubt();
  } else if (!best_.IsRelapse(turn_.now) || turn_.now - hearing_.last_echo() < kTripsApart) {
    return true;
  }
  AskForEcho(heard);
  return false;
}

bool OwnNetwork::HasWorkedSince(TimePoint since) const {
  return !trips_.empty() && trips_.front() >= since &&
         trips_.back() - trips_.front() >= kTripsApart &&
         turn_.now - last_trip_done_ <= turn_.options.period * 5 / 2;
}

bool OwnNetwork::IsVoid(const Flight& flight) const {
  if (Without(Mechanism::kVoidProbes)) return false;
  // A vote is only one of many, so any message since the ping is enough to rule out isolation.
  const bool has_heard_nothing =
      flight.kind == ProbeKind::kVote
          ? hearing_.last_heard() <= flight.sent && !flight.stream_refused
          : answers_ == flight.answers_before;
  return flight.IsLate() || (has_heard_nothing && MayBeCutOff());
}

// ---- What comes in ----

bool OwnNetwork::OnPacket(const Source& source, bool is_answer) {
  if (is_answer && source.known) hearing_.NoteEcho();
  if (source.known) AskIfUnanswered(source.sender);
  return !hearing_.IsMute() && hearing_.OnMessage(source.sender);
}

bool OwnNetwork::OnFrame(const HostId& sender) {
  AskIfUnanswered(sender);
  return hearing_.OnMessage(sender);
}

// Our probes may all have gone to dead members, so probe `heard`, which has just sent a message.
void OwnNetwork::AskIfUnanswered(const HostId& heard) {
  if (hearing_.no_echo_since() <= turn_.now - best_.patience() / 3) AskForEcho(heard);
}

void OwnNetwork::AskForEcho(const HostId& id) {
  const MemberView* member = view_.FindOther(id);
  if (member == nullptr || probes_.IsProbing(id, ProbeKind::kOwnPath)) return;
  probes_.Ask(*member, ProbeKind::kOwnPath, ProbePaths::kDirectFirst);
}

// ---- Our probes ----

void OwnNetwork::OnProbe(const MemberView& target, Flight* flight) {
  flight->answers_before = answers_;
  const bool must_answer = target.is_up() || flight->kind == ProbeKind::kLink;
  if (must_answer && !IsForDoor(flight->kind)) hearing_.NoteProbe();
}

void OwnNetwork::OnEcho(const HostId& peer, bool is_over_tcp) {
  // This is the first response after an outage. Many members may be dead and the connectivity may
  // be brief, so probe some now.
  if (best_.is_out() && void_at_answers_ == answers_) links_.LookAround();
  ++answers_;
  if (view_.FindOther(peer) == nullptr) return;
  hearing_.NoteEcho();
  best_.OnEcho(peer, is_over_tcp);
}

void OwnNetwork::OnAnswer(const Flight& flight, AnswerPath path) {
  if (!IsForDoor(flight.kind)) hearing_.NoteAnswer(flight.target);
  links_.OnAnswer(flight, path);
  if (!flight.done) AddDoubts(-1);
  if (!flight.done && flight.kind == ProbeKind::kLink) best_.OnResult(flight, true);
  if (path != AnswerPath::kDatagram && path != AnswerPath::kStream) return;
  last_trip_done_ = turn_.now;
  trips_.insert(std::ranges::upper_bound(trips_, flight.sent), flight.sent);
  while (trips_.size() > 1 && trips_.back() - trips_[1] >= kTripsApart)
    trips_.erase(trips_.begin());
}

void OwnNetwork::OnRefusal(const HostId& id, const Address& address) {
  ++answers_;
  if (!id.is_zero()) hearing_.NoteRefusal(id, address);
}

void OwnNetwork::OnVoid(const Flight& flight) {
  if (answers_ == flight.answers_before) void_at_answers_ = answers_;
  AddDoubts(1);
}

void OwnNetwork::AddDoubts(int count) {
  view_.SetOwnHealth(std::clamp(health() + count, 0, kHealthMax));
}

// ---- Told by the node ----

void OwnNetwork::OnStall(Duration stall) {
  trips_.clear();
  hearing_.OnStall(stall);
  if (stall * 2 >= turn_.options.tolerance) best_.OnOutage(turn_.now - stall, true);
}

void OwnNetwork::OnChange(const Change& change) {
  hearing_.OnChange();
  links_.OnChange(change);
}

// ---- Time ----

TimePoint OwnNetwork::outage_at() const {
  const TimePoint since = hearing_.no_echo_since();
  return since.is_never() || best_.is_out() ? TimePoint::Never() : since + best_.patience();
}

TimePoint OwnNetwork::next() const {
  return std::min({hearing_.ask_at(), hearing_.call_at(), hearing_.next(), outage_at(),
                   best_.next(), links_.next()});
}

// Probes members after a period without messages. A response on any path rules out isolation.
void OwnNetwork::AskWhetherCutOff() {
  if (hearing_.call_at() <= turn_.now) {
    probes_.Ask(hearing_.TakeCall(), ProbeKind::kOwnPath, ProbePaths::kAllAtOnce);
  }
  if (turn_.now < hearing_.ask_at()) return;
  // A short gap in traffic is often chance, so the first attempt is a single ping.
  const bool is_last = hearing_.TakeQuestion();
  for (const MemberView* member : view_.Draw(is_last ? Links::kAskedAtOnce : 1, HostId())) {
    probes_.Ask(*member, ProbeKind::kOwnPath,
                is_last ? ProbePaths::kAllAtOnce : ProbePaths::kDirect);
  }
}

void OwnNetwork::Run() {
  AskWhetherCutOff();
  if (outage_at() <= turn_.now) best_.OnOutage(hearing_.no_echo_since(), false);
  links_.Run();
  best_.Run();
  hearing_.Run();
}

void OwnNetwork::Check() const {
  hearing_.Check();
  links_.Check();
}

}  // namespace muster::core
