#include "src/api/http/long_places.h"

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/api/http/request_target.h"
#include "src/api/schema/error_codes.h"
#include "src/runtime/event_log.h"

namespace muster::api {
namespace {

constexpr Duration kLogEvery = Duration::Seconds(60);

}  // namespace

bool IsLong(const Request& request) {
  const absl::StatusOr<RequestTarget> target = RequestTarget::Parse(request.target);
  if (!target.ok() || target->path.size() < 2 || target->path[0] != "v1") return false;
  const std::string& subject = target->path[1];
  if (request.method == "PUT") return subject == "services" && target->Flag("hold").value_or(false);
  // The body is not parsed here, because the caller's permissions are not known yet.
  if (subject == "user-events") return request.body.find("\"wait\"") != std::string::npos;
  if (subject == "queries") return target->path.size() == 2;
  if (subject == "status" && target->path.back() == "all") return true;
  return subject == "events" || target->Find("wait") != nullptr;
}

size_t MaxLongRequestsFor(const Limits& limits, Caller caller) {
  const size_t twelfths = caller == Caller::kOwner ? 0 : caller == Caller::kOtherUser ? 1 : 2;
  return limits.long_max - twelfths * (limits.long_max / 12);
}

bool LongPlaces::Take(Caller caller) {
  while (taken_ >= MaxFor(caller) && !droppable_.empty()) {
    droppable_.extract(droppable_.begin()).mapped()();
  }
  if (taken_ >= MaxFor(caller)) return false;
  ++taken_;
  return true;
}

Reply LongPlaces::Refuse(Caller caller, TimePoint now) {
  std::string message = absl::StrCat(taken_,
                                     " long-lived requests (event streams, blocking reads and held "
                                     "services) are already open; the limit is ",
                                     MaxFor(caller));
  if (MaxFor(caller) < limits_->long_max) {
    absl::StrAppend(&message, "; the agent's user and root may open up to ", limits_->long_max);
  }
  std::string hint =
      "stop a client such as 'muster events', 'muster wait' or 'muster feed', and try again";
  if (limits_->scarce_descriptors > 0) {
    absl::StrAppend(&message, "; the limit is reduced because the agent may open only ",
                    limits_->scarce_descriptors, " files");
    absl::StrAppend(&hint, "; or start the agent with LimitNOFILE=", kDescriptorsWanted,
                    " or 'ulimit -n ", kDescriptorsWanted, "'");
  }
  if (now >= next_log_) {
    next_log_ = now + kLogEvery;
    runtime::LogWarning(runtime::DetailLine("http.limit", "rejecting requests: " + message));
  }
  Reply reply = MakeError({errors::kTooManyRequests, message, hint});
  reply.retry_after = "1";
  return reply;
}

}  // namespace muster::api
