// The fast parser for POST /v1/user-events/batch. The general JSON parser must accept everything
// that it accepts, with the same result.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/api/requests/batch_scanner.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/shared_limits.h"
#include "src/base/check.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::api {
namespace {

std::string Encode(const std::vector<BatchEvent>& events) {
  return DumpJson(ToJson(BatchRequest{events}));
}

void Try(std::string_view body) {
  const std::optional<std::vector<BatchEvent>> events = ScanBatch(body);
  if (!events) return;
  MUSTER_CHECK(!events->empty() && events->size() <= kBatchEventsMax);
  const std::string encoded = Encode(*events);

  const absl::StatusOr<Json> json = ParseJson(body);
  MUSTER_CHECK(json.ok());
  const absl::StatusOr<BatchRequest> request = ReadRequestOf<BatchRequest>(*json);
  MUSTER_CHECK(request.ok() && Encode(request->events) == encoded);

  const std::optional<std::vector<BatchEvent>> again = ScanBatch(encoded);
  MUSTER_CHECK(again && Encode(*again) == encoded);
}

}  // namespace
}  // namespace muster::api

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::api::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
