#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "src/sim/cluster.h"
#include "src/wire/message.h"
#include "tests/referee/ground_truth.h"

namespace muster::referee {

// What users see on each member: its list, and whether it warns.
class Lists {
 public:
  struct Entry {
    std::optional<wire::State> state;  // none: not listed
    wire::Reason reason = wire::Reason::kNone;
    uint64_t epoch = 0;

    bool IsUp() const { return state && wire::IsUp(*state); }
    std::string ToText() const;
  };

  Lists(const sim::Cluster& cluster, const GroundTruth& truth);

  // Reads the lists of all members that run.
  void Read();
  const Entry& entry(int observer, int subject) const { return lists_[observer].entries[subject]; }
  // When the observer first showed the subject as left. None if the subject has run since, or the
  // observer has got an older disk. `left` is said of one run, so also if `entry` is of a later
  // one.
  std::optional<double> SawLeftAt(int observer, int subject, const Entry& entry) const;
  // As `muster status --check`, and without any warning.
  bool SaysAllIsWell(int host) const;

 private:
  struct SawLeft {
    double at = 0;
    int starts = -1;    // of the subject
    int restores = -1;  // of the observer
    uint64_t epoch = 0;
  };
  struct List {
    std::tuple<uint32_t, uint64_t, uint64_t, size_t> version;
    std::vector<Entry> entries;  // by host
    std::vector<SawLeft> saw_left;
  };

  void Read(int observer);

  const sim::Cluster& cluster_;
  const GroundTruth& truth_;
  std::vector<List> lists_;
};

// Why a member is shown as failed, in one word.
std::string FailureWord(wire::Reason reason);

}  // namespace muster::referee
