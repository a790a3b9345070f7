#include "src/api/requests/drafts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"

namespace muster::api {

absl::StatusOr<core::events::Draft> DraftOf(BatchEvent event) {
  if (!IsEventName(event.name)) {
    return Error(errors::kBadEvent,
                 absl::StrCat("event name '", event.name.substr(0, 100), "' is not 1 to ",
                              UserEvent::kNameBytesMax, " letters, digits, and -._:/"));
  }
  if (event.payload && event.payload_base64) {
    return Error(errors::kBadField, "send either payload or payload_base64, not both");
  }
  core::events::Draft draft;
  draft.name = std::move(event.name);
  draft.key = std::move(event.key).value_or("");
  draft.is_retained = event.retain.value_or(false);
  draft.payload = std::move(event.payload).value_or("");
  if (event.payload_base64 && !absl::Base64Unescape(*event.payload_base64, &draft.payload)) {
    return Error(errors::kBadField, "payload_base64 is not base64");
  }
  const size_t max = UserEvent::PayloadBytesMax(draft.is_retained);
  if (const size_t size = draft.payload.size(); size > max) {
    return Error(errors::kPayloadTooLarge,
                 absl::StrCat("the payload has ", size, " bytes; at most ", max, " are allowed"),
                 size <= UserEvent::kValueBytesMax
                     ? "a retained value may have 1 MiB: send it with a key, and retain it"
                     : "store the data elsewhere, and send its location");
  }
  return draft;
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
