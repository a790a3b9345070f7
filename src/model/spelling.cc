#include "src/model/spelling.h"

#include <algorithm>
#include <cstddef>

namespace muster::model {
namespace {

size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<size_t> before(b.size() + 1), last(b.size() + 1), row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) last[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (a[i - 1] != b[j - 1])});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        row[j] = std::min(row[j], before[j - 2] + 1);
      }
    }
    before.swap(last);
    last.swap(row);
  }
  return last[b.size()];
}

// How many edits a typing error has at most.
size_t EditsMax(std::string_view typed) {
  const size_t letters = typed.size() - std::min(typed.find_first_not_of('-'), typed.size());
  return letters < 3 ? 0 : letters < 6 ? 1 : 2;
}

}  // namespace

std::string Nearest(std::string_view typed, const std::vector<std::string>& candidates) {
  const std::string* nearest = nullptr;
  size_t best = EditsMax(typed) + 1;
  for (const std::string& candidate : candidates) {
    if (typed.size() >= candidate.size() + best) continue;
    size_t distance = EditDistance(typed, candidate);
    if (distance > 1 && candidate.starts_with(typed)) distance = 1;
    if (distance >= best) continue;
    nearest = &candidate;
    best = distance;
  }
  return nearest != nullptr ? *nearest : std::string();
}

std::string DidYouMean(std::string_view typed, const std::vector<std::string>& candidates) {
  const std::string nearest = Nearest(typed, candidates);
  return nearest.empty() ? "" : "did you mean '" + nearest + "'?";
}

}  // namespace muster::model
