#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "src/runtime/checks/check_result.h"

namespace muster::runtime {

// An incremental HTTP response parser. It stops at the status code, which is all that a health
// check needs. Use a new object for each response.
class HttpAnswer {
 public:
  // The most bytes that may arrive up to the final status code, including any 1xx responses.
  static constexpr size_t kBytesMax = 65'536;

  // Parses the next bytes. Returns kHttpStatus (even for a healthy status), kNotHttp, or nullopt if
  // it needs more input.
  std::optional<CheckResult> Add(std::string_view bytes);

  // After Add() has returned the status: the bytes of the final response that have arrived.
  const std::string& start() const { return unread_; }

  // Returns the result to report if the server closes the connection before the status.
  static CheckResult CutShort();

 private:
  std::string unread_;
  size_t total_ = 0;
};

// Returns the start of the body of an HTTP response, which may be incomplete. The result has at
// most model::CheckFailure::kOutputBytesMax bytes.
std::string StartOfBody(std::string_view response);

}  // namespace muster::runtime
