#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "src/runtime/checks/check_result.h"

namespace muster::runtime {

// Reads an HTTP response up to its status.
class HttpAnswer {
 public:
  static constexpr size_t kBytesMax = 65'536;  // with all responses 1xx before the real one

  // Takes the next bytes. Returns kHttpStatus, also for a good status, or kNotHttp. Returns nothing
  // while it needs more.
  std::optional<CheckResult> Add(std::string_view bytes);

  // The result if the server closes the connection before that.
  static CheckResult CutShort();

 private:
  std::string unread_;
  size_t total_ = 0;
};

}  // namespace muster::runtime
