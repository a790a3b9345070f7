#include "src/api/http/exchange.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/schema.h"
#include "src/base/error.h"
#include "src/base/secret_text.h"

namespace muster::api {
namespace {

constexpr char kEventStreamType[] = "text/event-stream";

Reply ShortStream(absl::string_view fields, absl::string_view data) {
  Reply reply;
  reply.content_type = "text/event-stream; charset=utf-8";
  reply.body =
      absl::StrCat("retry: 1000\n", fields, "\ndata: ", absl::StripAsciiWhitespace(data), "\n\n");
  return reply;
}

struct HttpCode {
  const char* name;
  int status;
};

HttpCode HttpCodeOf(absl::StatusCode kind) {
  switch (kind) {
    case absl::StatusCode::kInvalidArgument:
      return {"bad_request", 400};
    case absl::StatusCode::kPermissionDenied:
      return {"forbidden", 403};
    case absl::StatusCode::kNotFound:
      return {"not_found", 404};
    case absl::StatusCode::kUnimplemented:
      return {"method_not_allowed", 405};
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kAlreadyExists:
      return {"conflict", 409};
    case absl::StatusCode::kOutOfRange:
      return {"too_large", 413};
    case absl::StatusCode::kResourceExhausted:
      return {"busy", 429};
    default:
      return {"unavailable", 503};
  }
}

}  // namespace

Reply MakeReply(const Json& json) { return {.body = absl::Cord(DumpJson(json) + "\n")}; }

Reply MakeError(const Error& error) {
  const HttpCode http = HttpCodeOf(error.kind);
  ErrorAnswer answer{{http.name, error.Summary(), {}, error.code}};
  if (!error.remedy.empty()) answer.error.hint = HideSecrets(error.remedy);
  Reply reply = MakeReply(std::move(answer));
  reply.status = http.status;
  return reply;
}

Reply MakePlainError(int status, std::string line) {
  std::ranges::replace_if(line, absl::ascii_iscntrl, ' ');
  return {status, absl::Cord(line), "text/plain; charset=utf-8"};
}

Reply WithPlainError(Reply reply) {
  if (reply.status < 400 || reply.content_type != Reply().content_type) return reply;
  const auto error = ReadAnswer<ErrorAnswer>(std::string(reply.body)).value().error;
  Reply plain =
      MakePlainError(reply.status, error.message + (error.hint ? "; " + *error.hint : ""));
  plain.retry_after = reply.retry_after;
  plain.is_last = reply.is_last;
  return plain;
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
