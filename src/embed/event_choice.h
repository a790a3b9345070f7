#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace muster::embed {

// The setting `events`: the types that the program wants in its queue.
class EventChoice {
 public:
  // "none", or globs with commas between them, such as "member.*,log".
  static absl::StatusOr<EventChoice> Parse(const std::string& text);

  bool Wants(const char* type) const;

 private:
  std::vector<std::string> globs_ = {"*"};
};

}  // namespace muster::embed
