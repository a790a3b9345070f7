#include "src/member/services/maintenance.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/base/error.h"
#include "src/base/status_macros.h"
#include "src/member/services/error_codes.h"
#include "src/model/error_codes.h"
#include "src/model/service_reasons.h"

namespace muster::member {

absl::Status Maintenance::CheckReason(const std::string& reason) {
  if (reason.size() > kReasonMax) {
    return Error(
        errors::kBadService,
        absl::StrCat("the reason has ", reason.size(), " bytes, and the limit is ", kReasonMax),
        "shorten the reason");
  }
  if (std::ranges::none_of(reason, absl::ascii_iscntrl)) return absl::OkStatus();
  return Error(errors::kBadService, "the reason contains a control character",
               "write one line of text");
}

absl::Status Maintenance::Begin(const model::ServiceKey& key, Request request) {
  MUSTER_RETURN_IF_ERROR(CheckReason(request.reason));
  const auto old = state_.services.find(key);
  if (old != state_.services.end()) {
    request.is_by_operator |= old->second.is_by_operator;
  } else if (state_.services.size() >= kServicesMax) {
    return Error(errors::kTooManyServices,
                 absl::StrCat(kServicesMax, " services are in maintenance, and that is the limit"),
                 "choose one in 'muster doctor', and run 'muster maintenance NAME:PORT --end'");
  }
  state_.services[key] = std::move(request);
  return absl::OkStatus();
}

bool Maintenance::EndUnlessByOperator(const model::ServiceKey& key) {
  const auto found = state_.services.find(key);
  if (found == state_.services.end() || found->second.is_by_operator) return false;
  state_.services.erase(found);
  return true;
}

absl::Status Maintenance::SetForAll(const std::optional<std::string>& reason) {
  MUSTER_RETURN_IF_ERROR(CheckReason(reason.value_or("")));
  state_.of_all = reason;
  return absl::OkStatus();
}

void Maintenance::Show(model::ServiceInstance* service) const {
  if (!Covers(service->key()) || service->status == model::ServiceStatus::kDown) return;
  const auto single = state_.services.find(service->key());
  const bool is_single = single != state_.services.end();
  const std::string& reason = is_single ? single->second.reason : *state_.of_all;
  service->status = model::ServiceStatus::kDraining;
  service->reason = absl::StrCat(is_single ? model::kInMaintenance : model::kAllInMaintenance,
                                 reason.empty() ? "" : ": ", reason);
}

std::optional<model::Finding> Maintenance::Row() const {
  std::vector<std::string> parts;
  const auto add = [&parts](const std::string& what, const std::string& reason) {
    parts.push_back(reason.empty() ? what : absl::StrCat(what, " (", reason, ")"));
  };
  if (state_.of_all) add("all services of this host", *state_.of_all);
  for (const auto& [key, request] : state_.services) add(key.ToString(), request.reason);
  if (parts.empty()) return std::nullopt;
  return model::Finding{"maintenance", "drained: " + absl::StrJoin(parts, ", ")};
}

}  // namespace muster::member
