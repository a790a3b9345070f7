// The definition of a health check, as an API client sends it. The lines of the input are the
// check, and its options host, status and timeout. The remaining text is the option ca.

#include <algorithm>
#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/runtime/checks/check_target.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::runtime {
namespace {

std::string TakeLine(std::string_view* text) {
  const std::string_view line = text->substr(0, text->find('\n'));
  text->remove_prefix(std::min(line.size() + 1, text->size()));
  return std::string(line);
}

// Hosts and paths must pass this test, because a space or a control character would let the API
// client inject text into the health check's HTTP request.
bool IsOneWord(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

void CheckPart(const CheckTarget& part) {
  MUSTER_CHECK(part.list.empty() && part.statuses.size() <= CheckTarget::kStatusesMax);
  for (const int status : part.statuses) MUSTER_CHECK(status >= 200 && status <= 599);
  MUSTER_CHECK(!part.timeout || *part.timeout > Duration::Zero());
  MUSTER_CHECK(part.ca.size() <= CheckTarget::kCaBytesMax);
  for (const WebHost* host : {&part.server, &part.host}) {
    MUSTER_CHECK(IsOneWord(host->text) && (!host->is_set() || host->address.port() != 0));
  }
  if (part.kind == CheckTarget::Kind::kHttp) {
    MUSTER_CHECK(part.text.starts_with('/') && IsOneWord(part.text));
  }
}

void Try(std::string_view input) {
  const std::string text = TakeLine(&input);
  CheckOptions options;
  options.host = TakeLine(&input);
  options.status = TakeLine(&input);
  options.timeout = TakeLine(&input);
  options.ca = input;
  const absl::StatusOr<CheckTarget> target = ParseCheck(text, options, CheckSource::kApi);
  if (!target.ok()) return;
  MUSTER_CHECK(target->parts().size() <= CheckTarget::kListMax);
  for (const CheckTarget& part : target->parts()) CheckPart(part);
  // RunsCommand() must agree with the parser, because the agent uses it to reject commands from the
  // API.
  const auto commands =
      std::ranges::count(target->parts(), CheckTarget::Kind::kExec, &CheckTarget::kind);
  MUSTER_CHECK(RunsCommand(text) == (commands > 0));
}

}  // namespace
}  // namespace muster::runtime

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::runtime::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
