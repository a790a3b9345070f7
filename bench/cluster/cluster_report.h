#pragma once

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace muster::bench {

// One line of the table.
struct Row {
  enum class Verdict { kMet, kMissed, kNoTarget, kFailed };
  std::string figure;
  std::string target;  // what must hold; empty if the figure is only reported
  std::string measured;
  std::string beside;  // the value to compare with
  Verdict verdict = Verdict::kNoTarget;
};

inline Row::Verdict VerdictOf(bool is_met) {
  return is_met ? Row::Verdict::kMet : Row::Verdict::kMissed;
}

class Report {
 public:
  // `beside` is the heading of the last column.
  explicit Report(std::string beside) : beside_(std::move(beside)) {}

  // Prints the row on stderr at once, and keeps it.
  void Add(Row row);
  // A figure that could not be measured; counts as missed.
  void AddFailure(const std::string& figure, const absl::Status& why);
  // The whole table, to stdout.
  void Print() const;
  bool all_met() const;

 private:
  const std::string beside_;
  std::vector<Row> rows_;
};

}  // namespace muster::bench
