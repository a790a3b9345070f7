#include "src/api/context/edition.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace muster::api {

bool Edition::Step() {
  if (work && work(*this)) work = nullptr;
  return !work;
}

void Edition::Finish(Reply answer, uint64_t tag) {
  reply = std::move(answer);
  if (reply.status != 200) return;
  if (reply.version.empty()) reply.version = std::to_string(version);
  reply.etag = absl::StrCat("W/\"", absl::Hex(tag), "\"");
}

bool Edition::MatchesIfNoneMatch(const Request& request) const {
  if (reply.etag.empty()) return false;
  // Weak comparison ignores the W/ (RFC 9110, 8.8.3.2).
  const std::string& known = request.if_none_match;
  return known == "*" || known.contains(reply.etag.substr(2));
}

Reply Edition::ReplyTo(const Request& request) const {
  Reply answer = reply;
  // The body stays: for a 304, the server omits it but still reports its length (RFC 9110, 8.6).
  if (MatchesIfNoneMatch(request)) answer.status = 304;
  return answer;
}

}  // namespace muster::api
