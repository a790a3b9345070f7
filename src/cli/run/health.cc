#include "src/cli/run/health.h"

#include <string>
#include <utility>

#include "src/base/secret_text.h"
#include "src/cli/common/terminal_text.h"
#include "src/runtime/checks/check_cause.h"
#include "src/runtime/checks/check_text.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/checks/listeners.h"
#include "src/runtime/peer_target.h"

namespace muster::cli {

Health::Health(uv_loop_t* loop, const Plan* plan, Output* output, Changed changed)
    : loop_(loop), plan_(plan), output_(output), changed_(std::move(changed)) {}

void Health::Watch(const Address& host) {
  const Address where = host.WithPort(plan_->port);
  if (is_closed_ || where == where_) return;
  StopCheck();
  where_ = where;
  if (plan_->has_default_check && !runtime::IsLocalIp(where) &&
      !std::exchange(has_noted_proxy_, true)) {
    output_->Talk("note: the default health check only connects to " + where.ToString() +
                  ", which is not a local address\n"
                  "  a proxy, such as Docker's for a published port, may accept the connection "
                  "while the program is not listening\n"
                  "  try: add --check http:/PATH, or --check tcp if there is no proxy");
  }
  looked_ms_ = uv_now(loop_);
  check_ = new runtime::ServiceCheck(loop_, plan_->check, where, plan_->every,
                                     [this](const runtime::CheckResult& result) { Take(result); });
  check_->OnBody([this](const std::string& body) { TakeBody(body); });
}

void Health::Hurry() {
  if (check_ != nullptr) check_->Hurry();
}

void Health::StopCheck() {
  runtime::ServiceCheck* const check = std::exchange(check_, nullptr);
  if (check != nullptr) check->Close([check] { delete check; });
}

void Health::Close() {
  is_closed_ = true;
  StopCheck();
}

void Health::Take(const runtime::CheckResult& result) {
  if (!has_answered_ && !result.is_well()) return TakeEarlyFailure(result);
  // The reason can change while the instance stays down.
  if (result.is_well() == is_well_) {
    if (!is_well_) Report(result);
    return;
  }
  is_well_ = result.is_well();
  prints_next_body_ = false;
  if (!is_well_) {
    Warn(plan_->service + " is down: " + result.reason, FindCause(result), result);
  } else if (has_answered_ || has_warned_ || is_overdue_) {
    output_->Talk(plan_->service + " is up");
  }
  has_answered_ = true;
  Report(result);
}

void Health::TakeBody(const std::string& body) {
  if (!body.empty() && std::exchange(prints_next_body_, false)) {
    output_->Talk("warning: " + plan_->service +
                  " responded to its health check with: " + runtime::PlainLine(body));
  }
  if (!latest_.reason) return;
  latest_.output = body;
  changed_(latest_);
}

void Health::Report(const runtime::CheckResult& result) {
  const api::OwnCheckRequest previous =
      std::exchange(latest_, {.check = runtime::PublicNameOf(plan_->check)});
  if (!result.is_well()) {
    const Error cause = FindCause(result);
    latest_.reason = result.reason;
    latest_.cause = cause.fact;
    latest_.advice = cause.remedy;
    latest_.output = runtime::MaskOutput(plan_->check.parts()[result.part], result.output);
    // The previous HTTP body stays until the next one arrives.
    const bool awaits_body = result.kind == runtime::CheckResult::Kind::kHttpStatus;
    if (awaits_body && previous.reason == result.reason) latest_.output = previous.output;
  }
  changed_(latest_);
}

void Health::TakeEarlyFailure(const runtime::CheckResult& result) {
  WarnOfSilence(result);
  if (uv_now(loop_) - began_ms_ < static_cast<uint64_t>(plan_->start_period.millis())) return;
  if (!std::exchange(is_overdue_, true)) {
    output_->Talk("warning: " + plan_->service + " has not come up within its start period of " +
                  FormatSpan(plan_->start_period) + ": " + TerminalSafe(result.reason) +
                  "\n  try: if the program needs longer, increase --start-period");
    prints_next_body_ = true;
  }
  Report(result);
}

// A program that starts slowly gets a second warning if it then listens on the wrong address.
void Health::WarnOfSilence(const runtime::CheckResult& result) {
  const auto patience = static_cast<uint64_t>(plan_->warn_without_answer_after.millis());
  if ((has_warned_ && !awaits_listener_) || uv_now(loop_) - looked_ms_ < patience) return;
  looked_ms_ = uv_now(loop_);
  Error cause = FindCause(result);
  const runtime::CheckTarget& check = plan_->check.parts()[result.part];
  const bool goes_elsewhere = check.server.is_set() || check.port != 0;  // than to where_
  if (cause.ok() && !goes_elsewhere) {
    cause = runtime::FindListenerFault(
        runtime::Listeners::OfThisHost(), where_, runtime::IsLocalIp(where_),
        plan_->ip.is_set() ? runtime::AddressOf::kService : runtime::AddressOf::kHost);
  }
  awaits_listener_ = cause.Is(errors::kNoListener);
  if (std::exchange(has_warned_, true) && !cause.Is(errors::kListensElsewhere)) return;
  if (awaits_listener_) {
    cause.remedy = "wait if the program is still starting, or correct the port in ";
    cause.remedy += check.port != 0 ? "--check" : "--service";
  }
  const std::string text = runtime::SplitChecks(plan_->check_text)[result.part];
  const bool is_http = check.kind == runtime::CheckTarget::Kind::kHttp;
  Warn(plan_->service + " is not up yet: the health check '" +
           (is_http ? WithoutSecrets(text) : text) +
           (goes_elsewhere ? "'" : "' at " + where_.ToString()) + " reports '" + result.reason +
           "'",
       cause, result);
}

Error Health::FindCause(const runtime::CheckResult& result) const {
  const Error cause =
      runtime::FindCause(plan_->check, where_, result, runtime::Listeners::OfThisHost);
  if (!plan_->ip.is_set() && !cause.ok() && !plan_->check.parts()[result.part].server.is_set() &&
      !runtime::IsLocalIp(where_) && result.kind == runtime::CheckResult::Kind::kRefused) {
    return cause.WithRemedy(
        "if other hosts can reach this container, add --address with its interface, such as "
        "--address eth0; otherwise publish its port");
  }
  // The program runs, so the usual remedy does not fit.
  return cause.Is(errors::kNoListener) ? cause.WithRemedy("") : cause;
}

void Health::Warn(const std::string& warning, const Error& cause,
                  const runtime::CheckResult& result) {
  std::string text = "warning: " + TerminalSafe(warning);
  const std::string output = runtime::PlainLine(result.output);
  if (!cause.fact.empty()) text += "\n  " + TerminalSafe(cause.fact);
  if (!output.empty()) text += "\n  the check printed: " + output;
  if (!cause.remedy.empty()) text += "\n  try: " + TerminalSafe(cause.remedy);
  output_->Talk(text);
  prints_next_body_ = true;
}

}  // namespace muster::cli
