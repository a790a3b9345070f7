#include "src/runtime/checks/http_answer.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/model/check_report.h"

namespace muster::runtime {
namespace {

constexpr std::string_view kHttp1 = "HTTP/1.";
// The length of "HTTP/1.1 200", which is all that is needed to determine the result.
constexpr size_t kStatusBytes = 12;

CheckResult NotHttp() { return {CheckResult::Kind::kNotHttp, "the answer is not HTTP"}; }

// Removes the first line from `*text`, and returns it without its line ending.
std::string_view TakeHttpLine(std::string_view* text) {
  std::string_view line = text->substr(0, text->find('\n'));
  text->remove_prefix(std::min(line.size() + 1, text->size()));
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

std::string JoinChunks(std::string_view chunks) {
  std::string body;
  while (true) {
    const std::string_view line = TakeHttpLine(&chunks);
    size_t size = 0;
    std::from_chars(line.data(), line.data() + line.size(), size, 16);
    if (size == 0) return body;
    body += chunks.substr(0, size);
    chunks.remove_prefix(std::min(size, chunks.size()));
    TakeHttpLine(&chunks);
  }
}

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
    // Skip interim responses, such as "103 Early Hints" (RFC 9110, 15.2).
    const size_t end = unread_.find("\r\n\r\n");
    if (end == std::string::npos) return std::nullopt;
    unread_.erase(0, end + 4);
  }
  return NotHttp();
}

CheckResult HttpAnswer::CutShort() {
  return {CheckResult::Kind::kHungUp, "it closed the connection without an answer"};
}

std::string StartOfBody(std::string_view response) {
  bool is_chunked = false;
  for (std::string line; !(line = TakeHttpLine(&response)).empty();) {
    absl::AsciiStrToLower(&line);
    is_chunked |= line.starts_with("transfer-encoding:") && absl::StrContains(line, "chunked");
  }
  std::string body = is_chunked ? JoinChunks(response) : std::string(response);
  absl::StripAsciiWhitespace(&body);
  return model::Truncate(body, model::CheckFailure::kOutputBytesMax);
}

}  // namespace muster::runtime
