#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "src/sim/cluster.h"
#include "tests/referee/bounds.h"
#include "tests/referee/findings.h"
#include "tests/referee/ground_truth.h"
#include "tests/referee/history.h"
#include "tests/referee/lists.h"

namespace muster::referee {

// Lets the members change their tags and services. Judges the properties "truth" and "honest" for
// what a member says of itself: its address, its tags and its services.
class RecordPropertyChecker {
 public:
  RecordPropertyChecker(const History& history, sim::Cluster* cluster, const GroundTruth& truth,
                        const Lists& lists, Findings* findings);

  // Each member changes one of the two about every 30 s.
  void ChangeSome(int tick);
  // After each tick.
  void Judge();

 private:
  // One thing that a member says, such as its tags.
  struct Field {
    const char* name;
    std::string (RecordPropertyChecker::*shown)(int observer, int subject) const;
  };
  struct Value {
    std::string text;
    double until = 0;  // when it was last true
  };
  std::string AddressAt(int observer, int subject) const;
  std::string TagsAt(int observer, int subject) const;
  std::string ServicesAt(int observer, int subject) const;
  void NoteTruth(int host, const std::vector<std::string>& texts);
  void JudgeField(const Field& field, const std::vector<Value>& values, int observer, int subject);

  const History& history_;
  const Bounds bounds_;
  sim::Cluster& cluster_;
  const GroundTruth& truth_;
  const Lists& lists_;
  Findings& findings_;
  std::vector<std::vector<std::vector<Value>>> values_;  // by member and field; the newest last
};

}  // namespace muster::referee
