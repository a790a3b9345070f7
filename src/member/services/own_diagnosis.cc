// The part of OwnServices that explains why an instance is down: in the log, for `muster doctor`,
// and for `muster why`.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/member/services/error_codes.h"
#include "src/member/services/own_services.h"
#include "src/member/services/service_doctor.h"
#include "src/model/error_codes.h"
#include "src/model/service_reasons.h"
#include "src/runtime/checks/check_cause.h"
#include "src/runtime/checks/check_text.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/event_log.h"
#include "src/runtime/peer_target.h"
#include "src/runtime/programs/environment.h"

namespace muster::member {

using model::CheckFailure;
using model::CheckReport;
using model::ServiceStatus;

std::string OwnServices::Clean(std::string reason) {
  reason.resize(std::min(reason.size(), kReasonBytesMax));
  std::replace_if(
      reason.begin(), reason.end(),
      [](char c) { return static_cast<uint8_t>(c) < ' ' || c == 0x7f; }, '?');
  return reason;
}

void OwnServices::NoteResult(Own* own) const {
  own->checked_at = host_->Now();
  if (own->result->is_well()) return;
  CheckFailure& failure = own->failures.Fail(host_->Now(), own->order.reason);
  // Only the output of a command is stored here. An HTTP body arrives later, in HandleBody().
  const runtime::CheckTarget& check = own->check->target().parts()[own->result->part];
  if (check.kind != runtime::CheckTarget::Kind::kExec) return;
  failure.output = runtime::MaskOutput(check, own->result->output);
}

void OwnServices::HandleBody(const Key& key, const std::string& body) {
  Own& own = services_.at(key);
  own.failures.Fail(host_->Now(), own.order.reason).output = body;
  if (body.empty() || !std::exchange(own.logs_next_body, false)) return;
  runtime::Log(LevelOfFailure(own), runtime::LogLine()
                                        .Add("event", "service.output")
                                        .Add("service", key.ToString())
                                        .Add("reason", own.order.reason)
                                        .Add("output", runtime::PlainLine(body))
                                        .text());
}

[[gnu::cold]] absl::Status OwnServices::NoteCheck(const model::ServiceKey& key,
                                                  const std::string& check,
                                                  const CheckFailure& failure) {
  const auto found = services_.find(key);
  if (found == services_.end() || found->second.holder == 0 || !found->second.order.check.empty()) {
    return Error(errors::kNoSuchService,
                 "no process on this host holds " + key.ToString() + " and checks it itself",
                 "register it with hold=1 and without a check first");
  }
  Own& own = found->second;
  own.holder_check = model::Truncate(check, CheckFailure::kTextBytesMax);
  if (failure.reason.empty()) return absl::OkStatus();
  CheckFailure& noted = own.failures.Fail(host_->Now(), Clean(failure.reason));
  noted.cause = model::Truncate(failure.cause, CheckFailure::kTextBytesMax);
  noted.advice = model::Truncate(failure.advice, CheckFailure::kTextBytesMax);
  noted.output = model::Truncate(failure.output, CheckFailure::kOutputBytesMax);
  return absl::OkStatus();
}

// A planned stop, and the start that follows it, are logged as information, not as warnings.
runtime::LogLevel OwnServices::LevelOfFailure(const Own& own) const {
  const model::Phase phase = own.life.phase(DowntimeOf(own.order.key()));
  const bool is_planned =
      phase == model::Phase::kStopped || (phase == model::Phase::kStarting && own.life.was_up());
  return is_planned ? runtime::LogLevel::kInfo : runtime::LogLevel::kWarning;
}

void OwnServices::LogStatus(Own* own) const {
  runtime::LogLine line;
  line.Add("event", absl::StrCat("service.", kStatusNames[static_cast<size_t>(own->order.status)]))
      .Add("service", own->order.key().ToString());
  const bool is_down = own->order.status == ServiceStatus::kDown;
  own->is_logged_as_planned = is_down && LevelOfFailure(*own) == runtime::LogLevel::kInfo;
  if (!is_down) return runtime::LogInfo(line.text());
  line.Add("reason", own->order.reason);
  AddDiagnosis(*own, &line);
  own->logs_next_body = true;
  runtime::Log(LevelOfFailure(*own), line.text());
}

void OwnServices::LogBroken(Own* own, std::string_view detail) const {
  own->is_logged_as_planned = false;
  runtime::LogLine line;
  line.Add("event", "service.broken")
      .Add("service", own->order.key().ToString())
      .Add("reason", own->order.reason)
      .Add("detail", detail)
      .Add("start_period", FormatDuration(own->order.start_period));
  const CheckFailure failure = ReportOf(own->order.key(), *own).failure;
  if (!failure.cause.empty()) line.Add("note", failure.cause);
  if (!failure.advice.empty()) line.Add("try", failure.advice);
  if (!failure.output.empty()) line.Add("output", runtime::PlainLine(failure.output));
  runtime::LogWarning(line.text());
}

void OwnServices::AddDiagnosis(const Own& own, runtime::LogLine* line) const {
  // Skip a status that was set through the API: the client knows the cause, and could trigger this
  // diagnosis at any rate.
  if (!own.result) return;
  const Error cause = FindCause(own);
  if (!cause.ok()) line->Add("cause", cause.code).Add("detail", cause.fact);
  if (!cause.remedy.empty()) line->Add("try", cause.remedy);
  const std::string& output = own.failures.latest().output;
  if (!own.result->output.empty() && !output.empty()) {
    line->Add("output", runtime::PlainLine(output));
  }
  if (own.result->lacks_datastore) line->Add("note", runtime::kDatastoreWithheld);
}

Error OwnServices::FindCause(const Own& own) const {
  const Address where = Where(own.order.key());
  if (own.result) {
    return runtime::FindCause(own.check->target(), where, *own.result,
                              [this] { return host_->CurrentListeners(); });
  }
  if (own.is_gone()) {
    return {errors::kNoListener, "no process holds its registration",
            "start the service again; if it is already running, look for a failing health check in "
            "its log; to remove it, run 'muster deregister " +
                own.order.key().ToArguments() + "'"};
  }

  // The status was set through the API. The service may not use TCP, so a missing listener is not a
  // fault; report only a listener on the wrong address.
  Error fault = runtime::FindListenerFault(
      host_->CurrentListeners(), where, runtime::IsLocalIp(where),
      own.order.ip.is_set() ? runtime::AddressOf::kService : runtime::AddressOf::kHost);
  return fault.Is(errors::kListensElsewhere) ? fault : Error();
}

std::vector<model::Finding> OwnServices::Examine() const {
  std::vector<DownService> named;
  const size_t total = services_.size();
  size_t down = 0;
  std::vector<std::string> expected;  // instances whose downtime is planned
  for (const auto& [key, own] : services_) {
    if (own.order.status != ServiceStatus::kDown || own.is_unchecked()) continue;
    // An instance that is starting is excused only after `away`. Otherwise, it is reported, because
    // scripts run `doctor` to verify a new release.
    const model::Phase phase = own.life.phase(DowntimeOf(key));
    if (phase == model::Phase::kStopped ||
        (phase == model::Phase::kStarting && own.life.is_returning())) {
      expected.push_back(absl::StrCat(key.ToString(), " is ", model::PhaseName(phase)));
      continue;
    }
    if (++down > kDownServicesNamed) continue;
    Error cause = FindCause(own);
    if (own.result && (!own.failures.latest().output.empty() || own.result->lacks_datastore)) {
      cause = cause.OrTry(
          "see the health check's output in the agent's log: sudo journalctl -u muster | grep "
          "service=" +
          key.name + ":");
    } else if (own.holder != 0 && own.order.check.empty()) {
      cause = cause.OrTry("see the log of the process that registered it, such as 'muster run'");
    }
    named.push_back({key.ToString(), own.order.reason, std::move(cause)});
  }
  std::vector<model::Finding> rows;
  if (total > 0) rows.push_back(ServicesRow(named, down, total, expected));
  if (std::optional<model::Finding> row = maintenance_.Row()) rows.push_back(*std::move(row));
  return rows;
}

[[gnu::cold]] CheckReport OwnServices::ReportOf(const Key& key, const Own& own) const {
  CheckReport report = {.key = key, .failure = own.failures.latest()};
  if (!own.order.check.empty()) {
    const auto target = runtime::ParseCheck(own.order.check, own.order.check_options, own.source());
    const bool is_none = target->kind == runtime::CheckTarget::Kind::kNone;
    report.checker = is_none ? CheckReport::Checker::kNobody : CheckReport::Checker::kAgent;
    if (!is_none) report.check = runtime::PublicNameOf(*target);
    if (!is_none && own.result) report.checked_at = own.checked_at;
  } else if (own.owner != Owner::kProgram || own.holder_check == "none") {
    report.checker = CheckReport::Checker::kNobody;
  } else if (own.holder != 0 || !own.holder_check.empty()) {
    report.checker = CheckReport::Checker::kHolder;
    report.check = own.holder_check;
  }
  CheckFailure& failure = report.failure;
  const bool is_present = !failure.reason.empty() && failure.reason == own.order.reason;
  if (model::KindOfReason(failure.reason) == model::ReasonKind::kFailedApplication) {
    failure.advice = "see the log of the application or its supervisor on that host";
  } else if (is_present && failure.cause.empty() && !own.is_gone()) {
    const Error cause = FindCause(own);
    failure.cause = cause.fact;
    failure.advice = cause.remedy;
  }
  if (is_present && maintenance_.Covers(key)) {
    failure.cause.insert(0,
                         failure.cause.empty() ? "it is in maintenance" : "it is in maintenance; ");
    if (own.life.phase(DowntimeOf(key)) == model::Phase::kStopped) failure.advice.clear();
  }
  for (std::string* text : {&report.check, &failure.cause, &failure.advice}) {
    *text = model::Truncate(*text, CheckFailure::kTextBytesMax);
  }
  return report;
}

[[gnu::cold]] std::vector<CheckReport> OwnServices::ReportChecks(const std::string& name,
                                                                 uint16_t port) const {
  std::vector<CheckReport> reports;
  for (const bool is_down : {true, false}) {
    for (const Key& key : FindKeys(name, port)) {
      const Own& own = services_.at(key);
      if ((own.order.status == ServiceStatus::kDown) != is_down) continue;
      reports.push_back(ReportOf(key, own));
    }
  }
  return reports;
}

}  // namespace muster::member
