#include "src/core/judging/evidence_log.h"

#include <algorithm>

#include "src/core/common/lists.h"

namespace muster::core {
namespace {

Evidence::Tcp ResultOf(const Flight& flight) {
  if (flight.stream_refused) return Evidence::Tcp::kRefused;
  return flight.stream_accepted && !flight.stream_foreign ? Evidence::Tcp::kSilent
                                                          : Evidence::Tcp::kNoAnswer;
}

void AddRelay(const Flight::Relay& relay, std::vector<Evidence::Relay>* relays) {
  if (Evidence::Relay* known = FindBy(*relays, &Evidence::Relay::id, relay.id)) {
    known->has_tried |= relay.nacked;
  } else if (relays->size() < Evidence::kRelaysMax) {
    relays->push_back({relay.id, relay.nacked});
  }
}

bool LedToNothing(const Evidence& evidence) {
  return evidence.end != Evidence::End::kOpen && evidence.end != Evidence::End::kFailed;
}

}  // namespace

Evidence::End EndIn(wire::State state) {
  if (state == wire::State::kAlive) return Evidence::End::kRefuted;
  return state == wire::State::kFailed ? Evidence::End::kFailed : Evidence::End::kLeft;
}

Evidence* EvidenceLog::FindOpen(const HostId& subject) {
  const auto found = std::find_if(all_.rbegin(), all_.rend(), [&](const Evidence& evidence) {
    return evidence.end == Evidence::End::kOpen && evidence.subject == subject;
  });
  return found == all_.rend() ? nullptr : &*found;
}

Evidence& EvidenceLog::FindOrBegin(const HostId& subject, TimePoint began) {
  if (Evidence* const open = FindOpen(subject)) return *open;
  if (all_.size() == kMax) {
    const auto useless = std::find_if(all_.begin(), all_.end(), LedToNothing);
    all_.erase(useless == all_.end() ? all_.begin() : useless);
  }
  Evidence& evidence = all_.emplace_back();
  evidence.subject = subject;
  evidence.began = began;
  return evidence;
}

Evidence& EvidenceLog::Note(const Flight& flight, TimePoint last_answer) {
  Evidence& evidence = FindOrBegin(flight.target, flight.sent);
  evidence.last_try = std::max(evidence.last_try, flight.sent);
  evidence.last_answer = last_answer;
  evidence.pings += 1u + flight.repeat_count;
  if (!flight.indirect) return evidence;
  ++evidence.streams;
  evidence.tcp = std::max(evidence.tcp, ResultOf(flight));
  for (size_t i = 0; i < flight.relay_count; ++i) AddRelay(flight.relays[i], &evidence.relays);
  return evidence;
}

void EvidenceLog::NoteLossy(TimePoint now, const HostId& subject) {
  Evidence& evidence = FindOrBegin(subject, now);
  evidence.is_lossy = true;
  evidence.last_try = now;
}

void EvidenceLog::NoteVotes(const HostId& subject, const Ballot& ballot) {
  Evidence* const evidence = FindOpen(subject);
  if (evidence == nullptr) return;
  evidence->votes = {};
  evidence->reached_by.clear();
  for (const Ballot::Voter& voter : ballot.voters()) {
    switch (voter.vote) {
      case wire::Vote::kFor:
        ++evidence->votes.silent;
        break;
      case wire::Vote::kAgainst:
        ++evidence->votes.reached;
        if (evidence->reached_by.size() < Evidence::kReachedByMax) {
          evidence->reached_by.push_back(voter.id);
        }
        break;
      case wire::Vote::kVoid:
        ++evidence->votes.unsure;
        break;
      default:
        ++evidence->votes.missing;
    }
  }
}

void EvidenceLog::End(TimePoint now, const HostId& subject, Evidence::End end) {
  Evidence* const evidence = FindOpen(subject);
  if (evidence == nullptr) return;
  evidence->end = end;
  evidence->ended = now;
}

}  // namespace muster::core
