#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "src/api/schema/queries.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// Joins the names in natural sort order, without escaping them. If there are more than `max`, the
// list is shortened, as in "a, b, c and 7 more".
std::string ListNames(std::vector<std::string> names, size_t max);

// Collects the results of a query for display. It groups the members with identical results, so
// that each distinct response is stored and printed once.
class QueryResults {
 public:
  void Add(const api::QueryResultAnswer& result);

  // Formats the responses, largest group first, followed by the members that did not respond. Short
  // responses form a table; otherwise each group is a block. If anything is omitted, a final line
  // explains how to see it.
  std::string Render(const Output& output, const std::string& summary) const;

  size_t different_answers() const;

  // The result that all members of a group have in common.
  struct ResultGroupKey {
    std::string result;  // the result name, such as "failed", with the exit code if there is one
    std::string detail;
    std::string bytes;  // the payload; if it is text, the final newline is removed
    bool is_binary = false;
    auto operator<=>(const ResultGroupKey&) const = default;  // NOLINT(modernize-use-nullptr)
  };

 private:
  std::map<ResultGroupKey, std::vector<std::string>> names_;
};

}  // namespace muster::cli
