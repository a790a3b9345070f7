#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/core/common/flight.h"
#include "src/core/judging/votes.h"
#include "src/core/network/own_network.h"

namespace muster::core {

// One member that is suspected here, and the evidence since. This class has only data and rules;
// `Judge` sends the probes.
struct Suspicion {
  HostId subject;
  // We were the first whose probe failed. So we keep probing, ask for votes, and may give the
  // verdict first.
  bool accuser = false;
  bool witness = false;   // our probe failed too, after another member's
  TimePoint began;        // start of the silence (Judge::SilenceBegan)
  TimePoint window_end;   // the earliest verdict
  Duration tolerance;     // of the subject; saves a lookup in each scan of all suspicions
  TimePoint next_repeat;  // the accuser's next probe
  TimePoint next_gate_ping;
  TimePoint next_poll;                         // next request for missing votes
  TimePoint verdict_due = TimePoint::Never();  // that of another accuser
  Ballot ballot;
  TimePoint reached_at;      // the last vote against it, or the last vote without a quorum
  int electors = 0;          // observers at the first poll, this node included; 0: no poll yet
  int repeats = 0;           // repeated probes of the accuser
  bool looking = false;      // a last look is under way
  bool path_proven = false;  // the subject's host refused a connection: it is up, the agent is not
  // The subject has responded without refuting, and no probe of ours has failed since.
  bool has_responded = false;
  // What has accepted connections at the subject's address. The highest value counts.
  enum class Listener : uint8_t { kNone, kSilent, kForeign };
  Listener listener = Listener::kNone;
  int punctual_unanswered = 0;  // probes on all paths that left in time and got no answer

  // Why the subject is silent: what its host did with our connections.
  wire::Reason Cause() const;
  uint16_t Detail() const;
  void NoteListener(const Flight& flight);
};

// What to do when the deadline of a suspicion has come.
enum class SuspicionStep : uint8_t {
  kNothing,
  kRepeat,
  kPingForGate,
  kPoll,
  kAskForVerdict,
  kLastLook
};

// The open suspicions, at most one per member.
class Suspicions {
 public:
  // Missing votes and votes against are requested again this often.
  static constexpr Duration kPollEvery = Duration::Seconds(1);
  // Gate pings begin this long before the window ends, so that the verdict is not late. So do
  // requests for votes by observers that are not the accuser.
  static constexpr Duration kGateLead = Duration::Millis(1100);

  // `repeat_every`: time between an accuser's probes of its suspect, min(250 ms, T/16). Every
  // fourth probe uses all paths.
  Suspicions(const OwnNetwork& network, Duration repeat_every)
      : network_(network), repeat_every_(repeat_every) {}

  // Opens a suspicion, or makes us the accuser in an open one. An accuser's window counts from its
  // own first failed probe.
  Suspicion& Open(TimePoint now, const HostId& subject, bool accuser, TimePoint began,
                  TimePoint window_end);
  void Close(const HostId& subject);
  Suspicion* Find(const HostId& subject);
  size_t size() const { return all_.size(); }
  const std::vector<Suspicion>& all() const { return all_; }

  // Whether our own path works: the subject's host has refused, or others have answered.
  bool IsGateMet(const Suspicion& suspicion) const {
    return suspicion.path_proven || network_.HasWorkedSince(suspicion.began);
  }
  // Takes the earliest subject whose deadline has come, and what to do. False if none is due. Sets
  // the next deadline itself.
  bool PopDue(TimePoint now, HostId* subject, SuspicionStep* step);
  TimePoint next() const { return deadlines_.next(); }
  // The last look brought no answer, but evidence or votes are missing. Looks again after `wait`.
  void LookAgain(TimePoint now, const HostId& subject, Duration wait);
  // Gives every suspect more time, because our host stood still.
  void Extend(Duration by);
  // The verdict of the member that has announced the suspicion should be here by then.
  void ExpectVerdict(const HostId& subject, TimePoint due);
  // Moves the earliest verdict.
  void SetWindowEnd(TimePoint now, const HostId& subject, TimePoint end);

 private:
  void Arm(const Suspicion& suspicion);

  const OwnNetwork& network_;
  Duration repeat_every_;
  std::vector<Suspicion> all_;
  LookupMap<HostId, size_t> index_;
  DeadlineHeap<HostId> deadlines_;
};

}  // namespace muster::core
