#pragma once

#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "tests/referee/findings.h"
#include "tests/referee/history.h"

namespace muster::referee {

// The properties that are broken, such as "2 5". Empty if none is.
inline std::string Broken(const Findings& findings) {
  std::vector<std::string> broken;
  for (const char* property : {"1", "2", "3", "4", "5", "6"}) {
    if (findings.Has(property)) broken.emplace_back(property);
  }
  return absl::StrJoin(broken, " ");
}

inline std::string Describe(const History& history, const Findings& findings) {
  return "bazel run //tests/sim:referee -- --history='" + ToText(history) + "'\n" +
         absl::StrJoin(findings.all(), "\n", absl::PairFormatter(" | "));
}

}  // namespace muster::referee
