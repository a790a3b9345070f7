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

  // Formats the query results, with one entry for each group of members that had identical results.
  // Successful responses come first, and larger groups before smaller ones. The output is a table
  // if all responses are short, and otherwise one paragraph per group. It ends with `summary` and,
  // if anything was omitted, with a hint on how to see the rest.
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
