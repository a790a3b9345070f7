#include "src/api/common/event_source.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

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

}  // namespace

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
