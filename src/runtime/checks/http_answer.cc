#include "src/runtime/checks/http_answer.h"

#include <charconv>

#include "absl/strings/str_cat.h"

namespace muster::runtime {
namespace {

constexpr std::string_view kHttp1 = "HTTP/1.";
// "HTTP/1.1 200" is enough of an answer.
constexpr size_t kStatusBytes = 12;

CheckResult NotHttp() { return {CheckResult::Kind::kNotHttp, "the answer is not HTTP"}; }

}  // namespace

std::optional<CheckResult> HttpAnswer::Add(std::string_view bytes) {
  unread_.append(bytes);
  total_ += bytes.size();
  while (total_ <= kBytesMax &&
         kHttp1.starts_with(std::string_view(unread_).substr(0, kHttp1.size()))) {
    if (unread_.size() < kStatusBytes) return std::nullopt;
    int status = 0;
    std::from_chars(unread_.data() + 9, unread_.data() + kStatusBytes, status);
    if (unread_[8] != ' ' || status < 100) break;
    if (status >= 200 || status == 101) {
      return CheckResult{CheckResult::Kind::kHttpStatus, absl::StrCat("HTTP status ", status),
                         status};
    }
    // Answers such as "103 Early Hints" come before the real one (RFC 9110, 15.2).
    const size_t end = unread_.find("\r\n\r\n");
    if (end == std::string::npos) return std::nullopt;
    unread_.erase(0, end + 4);
  }
  return NotHttp();
}

CheckResult HttpAnswer::CutShort() {
  return {CheckResult::Kind::kHungUp, "it closed the connection without an answer"};
}

}  // namespace muster::runtime
