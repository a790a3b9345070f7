// The lines of history.jsonl. A file can be damaged, or written by somebody else. An event that is
// read goes into JSON answers and streams, so it must be one whole JSON object without a line end.

#include <string>
#include <string_view>
#include <vector>

#include "src/agent/history/history_file.h"
#include "src/api/offer/event_filter.h"
#include "src/base/check.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::agent {
namespace {

void Try(std::string_view text) {
  HistorySearch all{api::HistoryQuery()};
  const std::vector<api::StreamEvent> events = all.Finish(text);
  for (const api::StreamEvent& event : events) {
    MUSTER_CHECK(event.data.find('\n') == std::string::npos && !event.type.empty());
    const auto again = api::ReadStreamEvent(event.data);
    MUSTER_CHECK(again && again->place == event.place && again->time_us == event.time_us);
    // Two objects in a list are no object.
    MUSTER_CHECK(!api::ReadStreamEvent(event.data + "," + event.data));
  }
  api::HistoryQuery query;
  query.max = 1;
  query.wants_last = true;
  HistorySearch last{query};
  const std::vector<api::StreamEvent> found = last.Finish(text);
  MUSTER_CHECK(found.empty() == events.empty());
  if (!found.empty()) MUSTER_CHECK(found[0].data == events.back().data);
}

}  // namespace
}  // namespace muster::agent

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::agent::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
