#pragma once

#include <optional>
#include <string>
#include <vector>

#include "src/api/schema/services.h"
#include "src/base/error_codes.h"
#include "src/base/older_errors.h"
#include "src/cli/common/command.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/error_codes.h"

// Describes service instances for the commands that mention them. The texts are not escaped.

namespace muster::cli {

// Such as "web:8080 on n1".
std::string LabelOf(const api::ServiceAnswer& instance);
// Whether it is broken or lost.
bool HasFailed(const api::ServiceAnswer& instance);
// Such as "crashed 4 times". Empty if it has no recent crashes.
std::string CrashesOf(const api::ServiceAnswer& instance);
// Its phase or status, and the reason: "broken: HTTP status 503".
std::string StateOf(const api::ServiceAnswer& instance);
// For an application that was stopped, explains why a new release may not be listed yet. Otherwise,
// returns an empty string.
std::string HintAtNewRelease(const api::ServiceAnswer& instance);
// Whether it has failed, or has gone down recently.
bool NeedsAttention(const api::ServiceAnswer& instance);
// Such as "web:8080 is up, but recently crashed 4 times".
std::string DescribeInstance(const api::ServiceAnswer& instance);

// Whether an older agent has rejected a request, such as one for lost instances before 1.1.0.
template <typename T>
bool IsRejectedAsNew(const Result<T>& result) {
  return !result.ok() &&
         (IsUnknownToAgent(result.failure()) || result.failure().Is(errors::kMemberTooOld));
}

// The matching instances, including lost ones if the agent can list those.
Result<Answer<api::ServicesAnswer>> AskForInstances(Context& context, api::StringMap parameters,
                                                    const std::vector<std::string>& tags = {},
                                                    std::optional<Duration> timeout = {});

// The work of `muster why` for a service. kNoSuchService: no instance has this name.
Outcome ExplainService(Context& context, const std::string& name);

}  // namespace muster::cli
