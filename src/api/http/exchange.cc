#include "src/api/http/exchange.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/schema.h"
#include "src/base/check.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

constexpr char kEventStreamType[] = "text/event-stream";

Reply ShortStream(absl::string_view fields, absl::string_view data) {
  Reply reply;
  reply.content_type = kEventStreamType;
  reply.body =
      absl::StrCat("retry: 1000\n", fields, "\ndata: ", absl::StripAsciiWhitespace(data), "\n\n");
  return reply;
}

struct Code {
  std::string_view name;
  int status;
};
constexpr Code kCodes[] = {{"bad_request", 400}, {"forbidden", 403},          {"not_found", 404},
                           {"conflict", 409},    {"method_not_allowed", 405}, {"too_large", 413},
                           {"busy", 429},        {"unavailable", 503}};

std::string_view CodeOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
      return "bad_request";
    case absl::StatusCode::kNotFound:
      return "not_found";
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kAlreadyExists:
      return "conflict";
    case absl::StatusCode::kPermissionDenied:
      return "forbidden";
    case absl::StatusCode::kResourceExhausted:
      return "busy";
    default:
      return "unavailable";
  }
}

}  // namespace

Reply MakeReply(const Json& json) { return {.body = absl::Cord(DumpJson(json) + "\n")}; }

Reply MakeError(std::string_view code, std::string_view message, std::string_view hint) {
  ErrorAnswer answer{{std::string(code), std::string(message), {}}};
  if (!hint.empty()) answer.error.hint = std::string(hint);
  const Code* const known = std::ranges::find(kCodes, code, &Code::name);
  MUSTER_CHECK(known != std::end(kCodes));
  Reply reply = MakeReply(std::move(answer));
  reply.status = known->status;
  return reply;
}

Reply MakeError(const absl::Status& status, std::string_view hint) {
  return MakeError(CodeOf(status), ToStd(status.message()), hint);
}

bool IsEventSource(const Request& request) {
  return request.method == "GET" && request.accept == kEventStreamType &&
         request.target.starts_with("/v1/events");
}

Reply FitToEventSource(const Request& request, Reply reply) {
  if ((reply.status != 429 && reply.status != 503) || !IsEventSource(request)) return reply;
  return ShortStream("event: unavailable", std::string(reply.body));
}

Reply ResetOfEventSource(const std::string& data) { return ShortStream("id:\nevent: reset", data); }

}  // namespace muster::api
