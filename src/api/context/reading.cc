#include "src/api/context/reading.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace muster::api {
namespace {

struct Wait {
  Duration longest;
  uint64_t index = 0;
};

absl::StatusOr<std::optional<Wait>> ParseWait(const RequestTarget& target, Duration wait_max) {
  const std::string* wait = target.Find("wait");
  const std::string* index = target.Find("index");
  if (wait == nullptr && index == nullptr) return std::nullopt;
  Wait parsed;
  if (index == nullptr || !absl::SimpleAtoi(*index, &parsed.index)) {
    return absl::InvalidArgumentError(
        absl::StrCat("index '", index == nullptr ? "" : *index, "' is not a version"));
  }
  if (wait == nullptr || !ParseDuration(*wait, &parsed.longest)) {
    return absl::InvalidArgumentError(
        absl::StrCat("wait '", wait == nullptr ? "" : *wait, "' is not a duration such as 30s"));
  }
  parsed.longest = std::min(parsed.longest, wait_max);
  return parsed;
}

}  // namespace

void Read(const std::shared_ptr<Context>& context, const Call& call, Subject subject,
          const Reader& answer) {
  const auto wait = ParseWait(call.target, context->limits.wait_max);
  if (!wait.ok()) {
    call.exchange->Answer(MakeError(wait.status(), "use both, for example wait=30s&index=17"));
    return;
  }
  const Backend& backend = *context->backend;
  const uint64_t version =
      subject == Subject::kServices ? ServicesVersion(backend) : backend.version();
  const bool blocks =
      wait->has_value() && (*wait)->index >= version && (*wait)->longest > Duration::Zero();
  if (!blocks) {
    answer(*context, call);
    return;
  }
  // The context owns the waiter, so `owner` stays valid. One change can wake all waiters, so each
  // answer goes through the queue.
  Context* const owner = context.get();
  const auto wake = [owner, call, answer] {
    call.exchange->Warn(owner->backend->warning());
    owner->slices.Add(call.exchange, [owner, call, answer] {
      answer(*owner, call);
      return true;
    });
  };
  if (!owner->waiters.Add((*wait)->index, owner->backend->now() + (*wait)->longest, call.exchange,
                          wake, subject)) {
    call.exchange->Answer(
        MakeError("busy", absl::StrCat(owner->limits.waiters_max, " reads are waiting already"),
                  "read without `wait`, or use GET /v1/events"));
  }
}

std::string TagOf(const Digest& digest) {
  return absl::StrCat("W/\"", absl::Hex(digest.value()), "\"");
}

void AnswerRead(const Call& call, uint64_t version, Reply reply) {
  if (reply.status == 200) {
    reply.version = std::to_string(version);
    // Weak comparison ignores the W/ (RFC 9110, 8.8.3.2).
    const std::string& known = call.request().if_none_match;
    if (!reply.etag.empty() &&
        (known == "*" || known.find(reply.etag.substr(2)) != std::string::npos)) {
      // The server sends no body with it, but names its length (RFC 9110, 8.6).
      reply.status = 304;
    }
  }
  call.exchange->Answer(std::move(reply));
}

}  // namespace muster::api
