#include "src/cli/ask/instances.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"
#include "src/model/phase.h"
#include "src/model/service_reasons.h"

namespace muster::cli {

std::string LabelOf(const api::ServiceAnswer& instance) {
  return NameAndPort(instance) + " on " + instance.member.name;
}

bool HasFailed(const api::ServiceAnswer& instance) {
  return instance.phase == "broken" || instance.phase == "lost";
}

// Describes the instance's recent crashes. Outages that only a health check detected are not known
// to be crashes, so they are described as "went down".
std::string CrashesOf(const api::ServiceAnswer& instance) {
  if (!instance.crashes) return "";
  if (*instance.crashes == 1) return "crashed once";
  const bool is_capped = *instance.crashes >= model::Condition::kCrashesMax;
  return absl::StrCat(instance.crashes_inferred ? "went down " : "crashed ",
                      Counted(*instance.crashes, "time"), is_capped ? " or more" : "");
}

std::string StateOf(const api::ServiceAnswer& instance) {
  return instance.phase.value_or(instance.status) + (instance.reason.empty() ? "" : ": ") +
         instance.reason;
}

std::string HintAtNewRelease(const api::ServiceAnswer& instance) {
  if (model::KindOfReason(instance.reason) != model::ReasonKind::kStoppedApplication) return "";
  return "if it was started again, see the log of 'muster run', which registers it only after it "
         "passes its health check or misses its start period";
}

bool NeedsAttention(const api::ServiceAnswer& instance) {
  // An older agent sends no phase.
  return HasFailed(instance) || instance.crashes || (!instance.phase && instance.failing);
}

std::string DescribeInstance(const api::ServiceAnswer& instance) {
  const std::string text = NameAndPort(instance) + " is " + StateOf(instance);
  if (!instance.crashes) return text;
  return text + (instance.status == "up" ? ", but recently " : "; recently ") + CrashesOf(instance);
}

Result<Answer<api::ServicesAnswer>> AskForInstances(Context& context, api::StringMap parameters,
                                                    const std::vector<std::string>& tags,
                                                    std::optional<Duration> timeout) {
  const std::string path = WithQuery(kServicesPath, std::move(parameters), tags);
  return context.output.WithoutWarnings([&] {
    auto all =
        Ask<api::ServicesAnswer>(context, "GET", WithQuery(path, {{"lost", "1"}}), {}, timeout);
    return IsRejectedAsNew(all) ? Ask<api::ServicesAnswer>(context, "GET", path, {}, timeout) : all;
  });
}

}  // namespace muster::cli
