// Settings other than the agent's config file. The first line of the input is "scenario" for a file
// of `muster sim`, or "library" for the settings of muster_open(), one on each line.

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_split.h"
#include "src/base/check.h"
#include "src/cli/settings/scenario_file.h"
#include "src/embed/settings.h"
#include "src/runtime/peer_target.h"
#include "src/wire/attributes.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/named_input.h"
#include "tests/fuzz/showable.h"

namespace muster {
namespace {

// The simulator uses the members of an action as indexes, so each must exist at that time.
void TryScenario(std::string_view text) {
  const cli::Result<cli::ScenarioFile> file = cli::ParseScenario(text, "scenario.toml", {});
  if (!file.ok()) {
    MUSTER_CHECK(file.failure().exit == ExitCode::kUsage && !file.failure().remedy.empty());
    MUSTER_CHECK(cli::IsShowable(cli::FormatFailure(file.failure())));
    return;
  }
  int64_t members = file->members.value_or(sim::Plan().members);
  const auto exists = [&members](int member) { return member >= 0 && member < members; };
  Duration previous = Duration::Zero();
  for (const sim::Action& action : file->actions) {
    MUSTER_CHECK(action.at >= previous && std::ranges::all_of(action.members, exists));
    MUSTER_CHECK(action.loss_ppm <= sim::kPpm && action.share_ppm <= sim::kPpm);
    for (const auto& group : action.groups) MUSTER_CHECK(std::ranges::all_of(group, exists));
    previous = action.at;
    members += action.count;
  }
  MUSTER_CHECK(members <= sim::kPlanMembersMax);
}

// Accepted settings describe a valid member, which runs no command.
void TryLibrarySettings(std::string_view text) {
  if (text.contains('\0')) return;  // The settings are C strings.
  member::HostFacts host;
  host.addresses = {{"eth0", Address::V4(0x0a000007, 0)}};
  host.interfaces = {"eth0"};
  const absl::StatusOr<embed::Settings> settings =
      embed::ReadSettings(absl::StrSplit(std::string(text), '\n', absl::SkipEmpty()), host);
  if (!settings.ok()) {
    MUSTER_CHECK(!Error::Of(settings.status()).remedy.empty());
    return;
  }
  MUSTER_CHECK(wire::IsValidName(settings->name) && settings->advertise.is_set());
  for (const std::string& seed : settings->seeds) {
    MUSTER_CHECK(runtime::PeerTarget::Parse(seed).ok() && !runtime::PeerTarget::IsCommand(seed));
  }
}

}  // namespace
}  // namespace muster

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const muster::NamedInput input(data, size);
  if (input.name == "scenario") muster::TryScenario(input.text);
  if (input.name == "library") muster::TryLibrarySettings(input.text);
  return 0;
}
