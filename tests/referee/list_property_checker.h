#pragma once

#include <string>
#include <vector>

#include "src/core/common/event.h"
#include "tests/referee/bounds.h"
#include "tests/referee/findings.h"
#include "tests/referee/ground_truth.h"
#include "tests/referee/history.h"
#include "tests/referee/lists.h"

namespace muster::referee {

// Compares the lists with the truth: all properties of README.md but "events".
class ListPropertyChecker {
 public:
  ListPropertyChecker(const History& history, const GroundTruth& truth, const Lists& lists,
                      Findings* findings);

  // "neighbour": an event of a member about another host.
  void OnEvent(int observer, int subject, const core::Event& event);
  // "truth", "left" and "honest": after each tick.
  void Judge();
  // "damping": whether only this trouble happens, and its host must be kept out.
  bool MustBeDamped(const Trouble& trouble) const;
  // At the end of such a trouble.
  void JudgeDamping(const Trouble& trouble);

 private:
  struct Pair {
    double right_at = 0;  // last
    double not_failed_at = 0;
    int returns = 0;
    double away_at = 0;   // last
    int away_in_run = 0;  // of the observer
  };

  void JudgeTruth(int observer, int subject);
  void JudgeLeft(int observer, int subject);
  void JudgeAway(int observer, int subject);
  std::string WrongKind(int observer, int subject, bool must_live) const;
  std::string Shows(int observer, int subject) const;
  void Wrong(const std::string& kind, const std::string& text) {
    findings_.Add(truth_.Now(), kind, text);
  }

  const History& history_;
  const Bounds bounds_;
  const GroundTruth& truth_;
  const Lists& lists_;
  Findings& findings_;
  std::vector<std::vector<Pair>> pairs_;  // by observer and subject
};

}  // namespace muster::referee
