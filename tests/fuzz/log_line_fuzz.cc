// The agent's log. Peers choose names and reasons, so a value must not end its line, or look like
// another value. The input is the value. It is also read as the output of a command of --join.

#include <algorithm>
#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/runtime/event_log.h"
#include "src/runtime/peer_target.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::runtime {
namespace {

constexpr std::string_view kBefore = "event=member.failed member=";
constexpr std::string_view kAfter = " address=10.0.0.7:7946";

void Try(std::string_view value) {
  const std::string line = LogLine()
                               .Add("event", "member.failed")
                               .Add("member", value)
                               .Add("address", "10.0.0.7:7946")
                               .text();
  MUSTER_CHECK(line.starts_with(kBefore) && line.ends_with(kAfter));
  MUSTER_CHECK(std::all_of(line.begin(), line.end(), [](char c) { return c >= ' ' && c < 0x7f; }));
  const auto fields = ReadLogLine(line);
  MUSTER_CHECK(fields && fields->size() == 3 && (*fields)[1].second == value);
  const bool is_quoted = line[kBefore.size()] == '"';
  MUSTER_CHECK(is_quoted || value.find_first_of(" =\"") == std::string_view::npos);
  ReadLogLine(value);  // any text may be in the log

  const PrintedPeers printed = PrintedPeers::Read(value);
  MUSTER_CHECK(printed.peers.size() <= PrintedPeers::kPeersMax);
  MUSTER_CHECK(!printed.peers.empty() || !printed.problem.ok());
  for (const char c : printed.problem.fact) MUSTER_CHECK(c >= ' ' && c < 0x7f);
  for (const PeerTarget& peer : printed.peers) MUSTER_CHECK(peer.command.empty());
}

}  // namespace
}  // namespace muster::runtime

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::runtime::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
