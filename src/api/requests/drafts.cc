#include "src/api/requests/drafts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/queries.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"

namespace muster::api {
namespace {

absl::StatusOr<std::string> PayloadOf(IfSet<std::string> text, const IfSet<std::string>& base64) {
  if (text && base64) {
    return Error(errors::kBadField, "send either payload or payload_base64, not both");
  }
  std::string payload = std::move(text).value_or("");
  if (base64 && !absl::Base64Unescape(*base64, &payload)) {
    return Error(errors::kBadField, "payload_base64 is not valid base64");
  }
  return payload;
}

Error PayloadTooLarge(size_t size, size_t max) {
  return {errors::kPayloadTooLarge,
          absl::StrCat("the payload has ", size, " bytes; at most ", max, " are allowed"),
          "store the data elsewhere, and send its location"};
}

}  // namespace

absl::StatusOr<core::events::Draft> DraftOf(BatchEvent event) {
  if (!IsEventName(event.name)) {
    return Error(
        errors::kBadEvent,
        absl::StrCat("event name '", event.name.substr(0, 100), "' must consist of 1 to ",
                     UserEvent::kNameBytesMax, " letters, digits or the characters -._:/"));
  }
  core::events::Draft draft;
  draft.name = std::move(event.name);
  draft.key = std::move(event.key).value_or("");
  draft.is_retained = event.retain.value_or(false);
  MUSTER_ASSIGN_OR_RETURN(draft.payload, PayloadOf(std::move(event.payload), event.payload_base64));
  const size_t max = UserEvent::PayloadBytesMax(draft.is_retained);
  if (const size_t size = draft.payload.size(); size > max) {
    if (size > UserEvent::kValueBytesMax) return PayloadTooLarge(size, max);
    return PayloadTooLarge(size, max).WithRemedy(
        "send it as a retained event with an event key, which allows up to 1 MiB");
  }
  return draft;
}

absl::StatusOr<std::string> QueryPayloadOf(IfSet<std::string> text,
                                           const IfSet<std::string>& base64) {
  MUSTER_ASSIGN_OR_RETURN(std::string payload, PayloadOf(std::move(text), base64));
  if (payload.size() > kQueryBytesMax) return PayloadTooLarge(payload.size(), kQueryBytesMax);
  return payload;
}

Reply RefusalOf(const core::events::SendResult& result) {
  if (result.status.code() != absl::StatusCode::kResourceExhausted) return MakeError(result.status);
  const int64_t seconds = std::max<int64_t>(1, (result.retry_after.millis_ceil() + 999) / 1000);
  Reply reply =
      MakeError(Error::Of(result.status)
                    .WithRemedy(absl::StrCat("send the event again after ", seconds, " s")));
  reply.retry_after = std::to_string(seconds);
  return reply;
}

}  // namespace muster::api
