#include "src/cli/common/near_options.h"

#include "absl/strings/str_cat.h"
#include "src/api/schema/near_choice.h"
#include "src/cli/common/error_codes.h"

namespace muster::cli {

void NearOptions::AddTo(CommandDef* command) {
  command->options.push_back(
      {"--near", "", "use only this host's zone; fall back to all zones if nothing is up in it",
       &is_asked});
  command->options.push_back(
      {"--near-min", "N",
       "like --near, but fall back to all zones if fewer than N are up in this host's zone",
       CountSetter(&minimum)});
}

std::optional<Failure> NearOptions::Check() const {
  constexpr auto kMax = static_cast<int64_t>(api::NearChoice::kMinimumMax);
  if (!minimum || (*minimum >= 1 && *minimum <= kMax)) return std::nullopt;
  return Failure{errors::kBadUsage, absl::StrCat("bad value for --near-min: ", *minimum), "",
                 absl::StrCat("use a number from 1 to ", kMax)};
}

std::string NearOptions::parameter() const {
  return effective_minimum() == 0 ? "" : std::to_string(effective_minimum());
}

}  // namespace muster::cli
