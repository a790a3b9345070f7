#include "src/api/offer/standing.h"

#include <cstddef>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/error.h"
#include "src/base/time.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

FaultAnswer JoinFault(const StatusView& status) {
  const Error& error = status.last_join_error;
  if (error.ok())
    return {"this agent has not joined", "wait a few seconds: its first attempt has not finished"};
  return {"this agent has not joined: " + error.Summary(), error.remedy};
}

// Empty unless exactly one member is failed.
std::string OneFailure(const Backend& backend, const StatusView& status) {
  if (status.count(wire::State::kFailed) != 1) return "";
  for (size_t i = 0; i < backend.size(); ++i) {
    const core::MemberView member = backend.view(i);
    if (member.state != wire::State::kFailed) continue;
    const bool refuses = wire::CauseOf(member.reason) == wire::Reason::kProcessGone;
    return absl::StrCat("; ", backend.DisplayName(i), " failed: ",
                        refuses ? "its host refuses connections; start its agent"
                                : wire::ReasonText(member.reason));
  }
  return "";
}

}  // namespace

ReadyAnswer Readiness(const Backend& backend, const StatusView& status) {
  const AgentInfo& info = backend.info();
  ReadyAnswer answer;
  std::vector<std::string>& reasons = answer.reasons;
  if (status.up() < info.min_members) {
    reasons.push_back(absl::StrCat(status.up(), " of ", info.min_members, " members"));
  }
  if (status.join == core::JoinState::kJoining && !status.was_member) reasons.push_back("joining");
  // Otherwise a host that has stopped because it was isolated would serve again after its restart.
  if (info.stops_if_isolated && backend.awaited().has_no_sign) reasons.push_back("isolated");
  if (status.away) reasons.push_back("away");
  if (status.own.is_leaving) reasons.push_back("leaving");
  answer.ready = reasons.empty();
  if (status.own.is_isolated) answer.warnings.push_back("isolated");
  if (status.own.is_on_probation) answer.warnings.push_back("on probation");
  return answer;
}

std::optional<FaultAnswer> FindFault(const Backend& backend, const StatusView& status) {
  const core::Doubt doubt = backend.doubt();
  FaultAnswer fault{doubt.finding, doubt.remedy};
  if (backend.is_address_gone()) return fault;
  if (status.own.is_isolated) {
    const Duration silence = Duration::Seconds((backend.now() - doubt.since).seconds());
    absl::StrAppend(
        &fault.finding, "; silent for ",
        silence.seconds() < 60 ? absl::StrCat(silence.seconds(), "s") : FormatDuration(silence));
    if (!status.last_join_error.ok())
      absl::StrAppend(&fault.finding, " (", status.last_join_error.Summary(), ")");
    return fault;
  }
  if (status.join == core::JoinState::kJoining && !status.was_member) return JoinFault(status);
  return std::nullopt;
}

std::string RemarkOnOthers(const Backend& backend, const StatusView& status) {
  if (core::Doubt doubt = backend.doubt(); !doubt.finding.empty()) return doubt.finding;
  if (const size_t not_back = backend.awaited().not_back; not_back > 0) {
    return absl::StrCat(not_back, not_back == 1 ? " member is" : " members are", " not back yet");
  }
  if (status.up() > 1 || status.away) return "";
  if (status.joins_only_itself && backend.size() == 1) {
    return "the first host: --join names only this agent (normal if all hosts share one config)";
  }
  const std::string error = status.last_join_error.Line();
  return absl::StrCat("this agent is the only live member", OneFailure(backend, status),
                      error.empty() ? "" : "; ", error);
}

}  // namespace muster::api
