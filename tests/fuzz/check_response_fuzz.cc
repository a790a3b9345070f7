// The response to an HTTP health check. The result must not depend on how TCP divides the bytes,
// and no server can keep the parser waiting beyond its size limit.

#include <optional>
#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/runtime/checks/http_answer.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::runtime {
namespace {

constexpr std::string_view kEarlyHints = "HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n";

std::optional<CheckResult> ReadInPieces(std::string_view bytes, size_t piece_size) {
  HttpAnswer parser;
  for (size_t at = 0; at < bytes.size(); at += piece_size) {
    if (auto result = parser.Add(bytes.substr(at, piece_size))) return result;
  }
  return std::nullopt;
}

bool IsSame(const std::optional<CheckResult>& a, const std::optional<CheckResult>& b) {
  if (!a || !b) return !a && !b;
  return a->kind == b->kind && a->number == b->number && a->reason == b->reason;
}

void Try(std::string_view bytes) {
  const std::string body = StartOfBody(bytes);
  MUSTER_CHECK(body.size() <= 1024 && (body.empty() || body.size() < bytes.size()));

  HttpAnswer parser;
  const std::optional<CheckResult> result = parser.Add(bytes);
  if (!result) {
    const auto last = parser.Add(std::string(HttpAnswer::kBytesMax + 1 - bytes.size(), 'x'));
    MUSTER_CHECK(last && last->kind == CheckResult::Kind::kNotHttp);
  } else if (result->kind == CheckResult::Kind::kHttpStatus) {
    const std::string status = std::to_string(result->number);
    MUSTER_CHECK(result->number == 101 || (result->number >= 200 && result->number <= 999));
    MUSTER_CHECK(bytes.starts_with("HTTP/1.") && bytes.contains(" " + status));
    // All members see the reason, so it must not quote the response.
    MUSTER_CHECK(result->reason == "HTTP status " + status);
  } else {
    MUSTER_CHECK(IsSame(result, HttpAnswer().Add("?")));
  }

  if (kEarlyHints.size() + bytes.size() > HttpAnswer::kBytesMax) return;
  MUSTER_CHECK(IsSame(ReadInPieces(bytes, 1), result) && IsSame(ReadInPieces(bytes, 13), result));
  MUSTER_CHECK(IsSame(HttpAnswer().Add(std::string(kEarlyHints).append(bytes)), result));
}

}  // namespace
}  // namespace muster::runtime

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::runtime::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
