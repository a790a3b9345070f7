#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace muster::api {

// The target in a request line, such as "/v1/members/web-1?wait=30s".
struct RequestTarget {
  static constexpr size_t kParametersMax = 32;

  std::vector<std::string> path;  // decoded segments: "v1", "members", "web-1"
  std::vector<std::pair<std::string, std::string>> query;  // decoded, in order

  // Null if the parameter was not given.
  const std::string* Find(std::string_view key) const;
  // "1", "true" and an empty value mean true. "0", "false" and a missing key mean false. Other
  // values give kInvalidArgument.
  absl::StatusOr<bool> Flag(std::string_view key) const;

  // kInvalidArgument: no leading slash, a broken percent escape, a zero byte, or too many
  // parameters. A trailing slash is ignored.
  static absl::StatusOr<RequestTarget> Parse(std::string_view text);
};

}  // namespace muster::api
