// What `muster feed` reads back from its destinations: HAProxy's response to "show servers state",
// the backend file of an earlier feed, and a hosts file.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/base/check.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/haproxy.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::cli {
namespace {

std::vector<Instance> Instances() {
  return {{"web", "a", *Address::Parse("10.0.0.1:80")},
          {"web", "b", *Address::Parse("[fd00::2]:81")}};
}

// Each instance must get a server slot or be reported as lacking one, and no text of the response
// may inject an HAProxy command.
void TryServerState(const std::string& response) {
  const std::vector<Instance> instances = Instances();
  std::vector<HaproxyServer> slots = ReadSlots("web", response);
  OperatorHolds().Mark(&slots, instances);
  const HaproxyPlan plan = PlanSlots("web", slots, instances, /*sets_weights=*/true);
  MUSTER_CHECK(plan.numbers.size() + plan.homeless == instances.size());
  for (const std::string& command : plan.commands) {
    MUSTER_CHECK(command.starts_with("set server web/web"));
    MUSTER_CHECK(command.find_first_of(";\n") == command.npos);
  }
}

// Each server gets a number of its own, and keeps it when the next feed reads the file.
void TryBackendFile(const std::string& file) {
  const std::vector<Instance> instances = Instances();
  for (const bool has_slots : {false, true}) {
    ServerNumbers numbers = ReadHaproxyBackends(file)["web"].numbers;
    const std::string written = HaproxyBackend("web", instances, has_slots, &numbers);
    const ServerNumbers again = ReadHaproxyBackends(written)["web"].numbers;
    for (const Instance& each : instances) {
      MUSTER_CHECK(again.Of(each.address) != 0);
      MUSTER_CHECK(again.Of(each.address) == numbers.Of(each.address));
    }
  }
}

// The user's lines stay, and a second update changes nothing.
void TryHostsFile(const std::string& file) {
  const std::string lines = HostsLines(Instances(), [](const auto&, const auto&) { return true; });
  const std::optional<std::string> updated = WithHostsBlock(file, "web", lines);
  if (!updated || HasHeadOfFeed(*updated)) return;
  const size_t mark = file.find(MarkOfBlock("BEGIN", "web"));
  const size_t kept = mark == std::string::npos ? file.size() : file.rfind('\n', mark) + 1;
  MUSTER_CHECK(updated->starts_with(file.substr(0, kept)));
  MUSTER_CHECK(WithHostsBlock(*updated, "web", lines) == updated);
}

void Try(std::string_view bytes) {
  const std::string text(bytes);
  TryServerState(text);
  TryBackendFile(text);
  TryHostsFile(text);
}

}  // namespace
}  // namespace muster::cli

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::cli::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
