#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/sim/cluster.h"
#include "tests/referee/findings.h"
#include "tests/referee/ground_truth.h"
#include "tests/referee/lists.h"

namespace muster::referee {

// Lets the members send user events, and judges the property "events" by what they have received.
class EventPropertyChecker {
 public:
  EventPropertyChecker(uint64_t seed, sim::Cluster* cluster, const GroundTruth& truth,
                       const Lists& lists, Findings* findings);
  EventPropertyChecker(const EventPropertyChecker&) = delete;
  EventPropertyChecker& operator=(const EventPropertyChecker&) = delete;

  // Each member sends an event about every 15 s. A third of them are values of three keys.
  void SendSome(int tick);
  // With every third seed, a member begins a burst about every 15 s: up to three times its share of
  // the history, in one command. It offers the refused events again in each tick.
  void SendBursts(int tick);
  // For all hosts. With bursts, the history is small.
  sim::EventDisk::Limits limits() const;
  // At the end.
  void Judge();

 private:
  struct Sent {
    int host = 0;
    double at = 0;
    Sequence sequence;
    std::vector<double> got_at;  // by member; -1: never
  };

  bool HasBursts() const { return seed_ % 3 == 0; }
  bool CanSend(int host) const { return truth_.Runs(host) && !truth_.host(host).is_leaving; }
  // Notes a new event of the host in `sent_`.
  core::events::Draft NewDraft(int host);
  void OfferBurst(int host);

  // Members that do not list each other have broken the property "truth" already.
  bool AreTogether(int a, int b) const;
  bool IsInAGap(int host, const Sent& sent) const;
  void JudgeEvent(const Sent& sent);
  void JudgeValues();

  const uint64_t seed_;
  sim::Cluster& cluster_;
  const GroundTruth& truth_;
  const Lists& lists_;
  Findings& findings_;
  std::vector<Sent> sent_;                                // the payload is the index
  std::vector<std::vector<core::EventReport>> gaps_;      // by member
  std::vector<std::vector<core::events::Draft>> unsent_;  // of its burst, by member
};

}  // namespace muster::referee
