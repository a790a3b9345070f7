#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "src/api/schema/queries.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// "a, b", or "a, b, c and 7 more" if there are more than `max`. In natural order; not escaped.
std::string ListNames(std::vector<std::string> names, size_t max);

// Collects the results of a query. It keeps each different answer once.
class QueryResults {
 public:
  void Add(const api::QueryResultAnswer& result);

  // The answers, the largest group first, and then the members without one. Short answers make a
  // table; otherwise each group is a block. A line at the end says how to see what is left out.
  std::string Render(const Output& output, const std::string& summary) const;

  size_t different_answers() const;

  // What the members of a group have in common.
  struct Said {
    std::string result;  // with the exit code
    std::string detail;
    std::string bytes;  // a text has lost its last line end
    bool is_binary = false;
    auto operator<=>(const Said&) const = default;  // NOLINT(modernize-use-nullptr): a false find
  };

 private:
  std::map<Said, std::vector<std::string>> names_;
};

}  // namespace muster::cli
