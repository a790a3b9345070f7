#pragma once

#include <cstdint>
#include <vector>

#include "src/sim/cluster.h"
#include "tests/referee/findings.h"
#include "tests/referee/ground_truth.h"
#include "tests/referee/lists.h"

namespace muster::referee {

// Lets the members send user events, and judges the property "events" by what they have received.
class EventReferee {
 public:
  EventReferee(uint64_t seed, sim::Cluster* cluster, const GroundTruth& truth, const Lists& lists,
               Findings* findings);
  EventReferee(const EventReferee&) = delete;
  EventReferee& operator=(const EventReferee&) = delete;

  // Each member sends an event about every 15 s. A third of them are values of three keys.
  void SendSome(int tick);
  // At the end.
  void Judge();

 private:
  struct Sent {
    int host = 0;
    double at = 0;
    Sequence sequence;
    std::vector<double> got_at;  // by member; -1: never
  };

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
  std::vector<Sent> sent_;                            // the payload is the index
  std::vector<std::vector<core::EventReport>> gaps_;  // by member
};

}  // namespace muster::referee
