#pragma once

#include <string>
#include <vector>

namespace muster {

// An example of a request, as the manual shows it in a block of the kind `http`:
//     $ api /v1/self/tags -X PUT -d '{"tags": {"role": "web"}}'
//     {"tags": {"role": "web"}}
struct ApiExample {
  std::string method;
  std::string target;  // path and query
  std::string body;
  std::string answer;  // all lines; empty if the page shows none
};

// The examples of a page, which must be in the test's `data`.
std::vector<ApiExample> ReadApiExamples(const std::string& path);

}  // namespace muster
