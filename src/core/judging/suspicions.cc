#include "src/core/judging/suspicions.h"

#include <algorithm>

#include "src/base/check.h"

namespace muster::core {

wire::Reason Suspicion::Cause() const {
  if (path_proven) return wire::Reason::kProcessGone;
  return listener == Listener::kSilent ? wire::Reason::kProcessFrozen
                                       : wire::Reason::kHostUnreachable;
}

uint16_t Suspicion::Detail() const {
  return !path_proven && listener == Listener::kForeign ? wire::kForeignListener : 0;
}

void Suspicion::NoteListener(const Flight& flight) {
  if (flight.stream_accepted) listener = std::max(listener, Listener::kSilent);
  if (flight.stream_foreign) listener = Listener::kForeign;
}

Suspicion& Suspicions::Open(TimePoint now, const HostId& subject, bool accuser, TimePoint began,
                            TimePoint window_end) {
  Suspicion* open = Find(subject);
  if (open == nullptr) {
    index_.Insert(subject, all_.size());
    open = &all_.emplace_back();
    open->subject = subject;
  }
  open->accuser = open->accuser || accuser;
  open->began = began;
  open->window_end = window_end;
  open->next_repeat = now + repeat_every_;
  open->next_gate_ping = window_end - kGateLead;
  open->next_poll = accuser ? now + kPollEvery : window_end - kGateLead;
  Arm(*open);
  return *open;
}

void Suspicions::Close(const HostId& subject) {
  const size_t* position = index_.Find(subject);
  if (position == nullptr) return;
  const size_t gap = *position;
  index_.Erase(subject);
  deadlines_.Clear(subject);
  if (gap + 1 != all_.size()) {
    all_[gap] = all_.back();
    index_[all_[gap].subject] = gap;
  }
  all_.pop_back();
}

Suspicion* Suspicions::Find(const HostId& subject) {
  const size_t* position = index_.Find(subject);
  return position == nullptr ? nullptr : &all_[*position];
}

void Suspicions::Arm(const Suspicion& suspicion) {
  TimePoint at = std::min(suspicion.next_poll, suspicion.verdict_due);
  if (!suspicion.looking) at = std::min(at, suspicion.window_end);
  if (suspicion.accuser) at = std::min(at, suspicion.next_repeat);
  if (!IsGateMet(suspicion)) at = std::min(at, suspicion.next_gate_ping);
  deadlines_.Set(suspicion.subject, at);
}

bool Suspicions::PopDue(TimePoint now, HostId* subject, SuspicionStep* step) {
  if (!deadlines_.PopDue(now, subject)) return false;
  Suspicion* suspicion = Find(*subject);
  MUSTER_CHECK(suspicion != nullptr);
  *step = SuspicionStep::kNothing;
  if (!suspicion->looking && suspicion->window_end <= now) {
    suspicion->looking = true;
    suspicion->next_repeat = now + repeat_every_;
    *step = SuspicionStep::kLastLook;
  } else if (!IsGateMet(*suspicion) && suspicion->next_gate_ping <= now) {
    suspicion->next_gate_ping = now + OwnNetwork::kTripsApart;
    *step = SuspicionStep::kPingForGate;
  } else if (suspicion->next_poll <= now) {
    suspicion->next_poll = now + kPollEvery;
    *step = SuspicionStep::kPoll;
  } else if (suspicion->accuser && suspicion->next_repeat <= now) {
    suspicion->next_repeat = now + repeat_every_;
    *step = SuspicionStep::kRepeat;
  } else if (suspicion->verdict_due <= now) {
    suspicion->verdict_due = TimePoint::Never();
    *step = SuspicionStep::kAskForVerdict;
  }
  Arm(*suspicion);
  return true;
}

void Suspicions::LookAgain(TimePoint now, const HostId& subject, Duration wait) {
  Suspicion* suspicion = Find(subject);
  if (suspicion == nullptr) return;
  suspicion->looking = false;
  suspicion->window_end = now + wait;
  Arm(*suspicion);
}

void Suspicions::Extend(Duration by) {
  for (Suspicion& suspicion : all_) {
    suspicion.began += by;
    suspicion.window_end += by;
    suspicion.next_repeat += by;
    suspicion.next_gate_ping += by;
    suspicion.next_poll += by;
    suspicion.ballot = Ballot();
    suspicion.electors = 0;
    suspicion.looking = false;
    suspicion.path_proven = false;
    suspicion.listener = Suspicion::Listener::kNone;
    suspicion.punctual_unanswered = 0;
    deadlines_.Set(suspicion.subject, std::min(suspicion.next_poll, suspicion.window_end));
  }
}

void Suspicions::ExpectVerdict(const HostId& subject, TimePoint due) {
  Suspicion& suspicion = *Find(subject);
  suspicion.verdict_due = due;
  Arm(suspicion);
}

void Suspicions::SetWindowEnd(TimePoint now, const HostId& subject, TimePoint end) {
  Suspicion* suspicion = Find(subject);
  if (suspicion == nullptr) return;
  suspicion->window_end = end;
  suspicion->next_gate_ping = end - kGateLead;
  suspicion->next_poll = std::max(now, end - kGateLead);
  Arm(*suspicion);
}

}  // namespace muster::core
