// GET /v1/services/{name}/why: the instances of a service, with what their hosts know about their
// health checks.

#include "src/api/schema/service_why.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/http/rights.h"
#include "src/api/incidents/incidents.h"
#include "src/api/offer/cluster_problems.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/queries.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/model/check_report.h"
#include "src/model/spelling.h"
#include "src/wire/codec.h"

namespace muster::api {
namespace {

using model::CheckReport;

constexpr size_t kExplainedInstancesMax = 1000;
constexpr size_t kQueriedHostsMax = 64;
constexpr Duration kCheckQueryTimeout = Duration::Seconds(3);

// The health check reports of one host, or a note that explains why there are none.
struct HostReports {
  std::vector<CheckReport> reports = {};
  std::string note = {};
};

int UrgencyOf(const ServiceInstance& instance) {
  if (instance.condition.phase == model::Phase::kBroken) return 4;
  if (instance.condition.phase == model::Phase::kLost) return 3;
  if (instance.condition.crashes > 0) return 2;
  return instance.status == ServiceStatus::kUp ? 0 : 1;
}

// Returns the most urgent instances first, and counts all of them in `frame`.
std::vector<ServiceInstance> FindInstances(const Backend& backend, const model::CheckQuery& query,
                                           ServiceWhyAnswer* frame) {
  const std::vector<SharedServices> sets = backend.services()->all_with_lost();
  std::vector<std::tuple<int, size_t, size_t>> found;  // rank, set, index
  for (size_t set = 0; set < sets.size(); ++set) {
    for (size_t index = 0; index < sets[set]->size(); ++index) {
      const ServiceInstance& each = sets[set]->shape()[index];
      if (each.name != query.service || (query.port != 0 && each.port != query.port)) continue;
      if (backend.IndexOf(sets[set]->member()) < 0) continue;
      found.emplace_back(-UrgencyOf(each), set, index);
      if (each.status == ServiceStatus::kUp) ++frame->up;
    }
  }
  frame->total = std::ssize(found);
  std::vector<ServiceInstance> instances(std::min(found.size(), kExplainedInstancesMax));
  std::ranges::partial_sort(found, found.begin() + std::ssize(instances));
  for (size_t i = 0; i < instances.size(); ++i) {
    sets[std::get<1>(found[i])]->Unpack(std::get<2>(found[i]), &instances[i]);
  }
  return instances;
}

// The hint must contain only the spelling suggestion, because the CLI uses it in its own errors.
Error NoListedService(const Backend& backend, const std::string& subject, const std::string& name) {
  std::vector<std::string> names;
  for (const auto& [each, counts] : backend.services()->counts()) {
    if (each != subject) names.push_back(each);
  }
  return {errors::kNoSuchService,
          absl::StrCat("no service named '", subject.substr(0, 200), "' is listed"),
          model::DidYouMean(name, names)};
}

HostReports ReadHostReports(const Backend& backend, const core::QueryResult& result) {
  using Status = core::QueryResult::Status;
  if (result.status == Status::kAnswered) {
    if (auto reports = backend.parts().queries->ReadCheckReports(result.data)) {
      return {.reports = *std::move(reports)};
    }
  }
  if (result.status == Status::kNoHandler || result.status == Status::kTooOld) {
    return {.note = "Its host runs a version before 1.1.0, which does not report health checks."};
  }
  return {.note = "Its host did not report its health check in time; run the command there."};
}

std::string DescribeAbsence(const core::MemberView& member, const FailedMembers& failed) {
  if (member.state == wire::State::kAway) return "Its host is away for planned downtime.";
  if (member.state != wire::State::kFailed) return "Its host has left the cluster.";
  const std::string common = failed.DescribeCommonCause(member);
  return absl::StrCat("Its host has failed: ", MeaningOfReason(wire::ReasonText(member.reason)),
                      ".", common.empty() ? "" : " " + common + ".");
}

std::string DescribeWithheld(const CheckReport& report, const std::string& service) {
  const std::string log =
      report.checker == CheckReport::Checker::kHolder
          ? "see the log of 'muster run' on that host"
          : absl::StrCat("on that host, run: sudo journalctl -u muster | grep service=", service,
                         ":");
  switch (report.withheld) {
    case CheckReport::Withheld::kNeedsOperate:
      return "it needs the 'operate' permission; use sudo, or a token with that permission";
    case CheckReport::Withheld::kLocalOnly:
      return "its host has check-output = \"local\"; on that host, run: sudo muster why " + service;
    case CheckReport::Withheld::kUnencrypted:
      return "it leaves its host only if encryption is on; on that host, run: sudo muster why " +
             service;
    default:
      return "it is only in the log, because its host does not set check-output; " + log;
  }
}

void AddCheckReport(const Backend& backend, const CheckReport& report, InstanceWhy* row) {
  const auto if_any = [](const std::string& text) {
    return text.empty() ? IfSet<std::string>() : text;
  };
  row->check = if_any(report.check);
  row->checked = if_any(backend.TimeText(report.checked_at));
  if (report.checker == CheckReport::Checker::kAgent) {
    row->checked_by = "agent";
  } else if (report.checker == CheckReport::Checker::kHolder) {
    row->checked_by = "process";
    if (report.check.empty()) {
      row->note =
          "It has no health check in the agent. Unless the process that registered it checks it, "
          "as "
          "'muster run' does, it can stay up while it hangs.";
    }
  } else if (report.checker == CheckReport::Checker::kNobody) {
    row->checked_by = "nobody";
    row->note = "It has no health check, so it can stay up while it hangs.";
  }
  const model::CheckFailure& failure = report.failure;
  if (failure.reason.empty()) return;
  row->failure =
      CheckFailureAnswer{backend.TimeText(failure.at), failure.reason, if_any(failure.cause),
                         if_any(failure.advice), if_any(failure.output)};
  if (report.withheld != CheckReport::Withheld::kNo) {
    row->failure->output_note = DescribeWithheld(report, row->service);
  }
}

// The state of one request, which lives as long as its HTTP exchange.
class ServiceInquiry {
 public:
  ServiceInquiry(const Backend& backend, model::CheckQuery query)
      : backend_(backend), query_(std::move(query)) {
    frame_.service = query_.service;
    instances_ = FindInstances(backend, query_, &frame_);
    if (std::string warning = backend.warning(standing::List::kServices); !warning.empty()) {
      frame_.warning = std::move(warning);
    }
  }

  bool is_empty() const { return instances_.empty(); }

  // Returns false if there is nothing to wait for. Otherwise, `done` runs later.
  bool AskHosts(bool may_query, std::function<void()> done) {
    std::vector<HostId> hosts;
    std::optional<FailedMembers> failed;
    for (const ServiceInstance& instance : instances_) {
      const auto [entry, is_new] = hosts_.try_emplace(instance.member);
      if (!is_new) continue;
      const core::MemberView member = *backend_.Find(instance.member);
      if (instance.member == backend_.self()) {
        entry->second.reports = backend_.services()->ReportChecks(query_);
      } else if (!member.is_up()) {
        if (!failed) failed.emplace(backend_);
        entry->second.note = DescribeAbsence(member, *failed);
      } else {
        entry->second.note = "Its host was not queried; run the command there.";
        if (may_query && hosts.size() < kQueriedHostsMax) hosts.push_back(instance.member);
      }
    }
    if (hosts.empty()) return false;
    Queries& queries = *backend_.parts().queries;
    const auto on_result = [this](const HostId& host, const core::QueryResult& result) {
      hosts_[host] = ReadHostReports(backend_, result);
    };
    handle_ = queries
                  .Ask({std::string(Queries::kChecks), queries.WriteCheckQuery(query_),
                        std::move(hosts), kCheckQueryTimeout},
                       {on_result, std::move(done)})
                  .value_or(nullptr);
    return handle_ != nullptr;
  }

  void Cancel() { handle_.reset(); }

  Outcome Respond(Call& call) {
    const auto shape = [&backend = backend_, hosts = std::move(hosts_)](const auto& instance) {
      InstanceWhy row;
      static_cast<ServiceAnswer&>(row) = ServiceShape(backend, instance);
      const HostReports& host = hosts.at(instance.member);
      if (!host.note.empty()) row.note = host.note;
      for (const CheckReport& report : host.reports) {
        if (report.key.port != instance.port || report.key.ip != instance.ip) continue;
        AddCheckReport(backend, report, &row);
      }
      return row;
    };
    return call.List(std::move(instances_), shape, frame_, &ServiceWhyAnswer::instances);
  }

 private:
  const Backend& backend_;
  const model::CheckQuery query_;
  ServiceWhyAnswer frame_;
  std::vector<ServiceInstance> instances_;
  std::map<HostId, HostReports> hosts_;
  Queries::Handle handle_;
};

}  // namespace

Outcome ExplainService(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const bool is_local, call.target().Flag("local"));
  const ServiceKey key = model::SplitServiceKey(call.subject());
  const std::string& name = key.port == 0 ? call.subject() : key.name;
  const bool may_operate = !CheckPermission(call.request(), Right::kOperate, context.access);
  const auto inquiry = std::make_shared<ServiceInquiry>(
      context.backend, model::CheckQuery{name, key.port, may_operate});
  if (inquiry->is_empty()) return MakeError(NoListedService(context.backend, call.subject(), name));
  const auto respond = [&call, weak = std::weak_ptr(inquiry)]() -> Outcome {
    const std::shared_ptr<ServiceInquiry> alive = weak.lock();
    return alive == nullptr ? Outcome(kLater) : alive->Respond(call);
  };
  const bool may_query = !is_local && context.check_queries < kCheckQueriesMax;
  if (!inquiry->AskHosts(may_query, call.Later(respond))) return respond();
  call.CountIn(&context.check_queries);
  call.exchange()->OnDone([inquiry] { inquiry->Cancel(); });
  return kLater;
}

}  // namespace muster::api
