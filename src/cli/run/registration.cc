#include "src/cli/run/registration.h"

#include <utility>

#include "absl/status/status.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/service_key.h"
#include "src/api/schema/services.h"
#include "src/base/error_codes.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/terminal_text.h"
#include "src/model/service_fields.h"
#include "src/model/service_reasons.h"

namespace muster::cli {
namespace {

constexpr uint64_t kRetryMs = 200;
// For an answer of the agent, except the one that holds the service.
constexpr Duration kAnswerFor = Duration::Seconds(2);
// The agent can read a request after it has lost our connection. Then it must not register the
// service again, for ever.
constexpr char kUpdate[] = "?update=1";

api::ServiceRequest RequestFor(const Plan& plan, const Registration::State& state) {
  api::ServiceRequest request;
  if (plan.ip.is_set()) request.address = plan.ip.IpToString();
  request.check = "";  // somebody can have registered the service with one
  request.status = state.status;
  if (!state.reason.empty()) request.reason = state.reason;
  return request;
}

std::string RegistrationBody(const Plan& plan, const Registration::State& state) {
  api::ServiceRequest request = RequestFor(plan, state);
  request.tags = plan.tags;
  api::ReadJson(model::WriteServiceFields(plan.attributes), &request);
  return BodyOf(std::move(request));
}

// 172.17.0.0/16
bool IsOnDockerNetwork(const Address& ip) { return ip.is_v4() && ip.v4() >> 16 == 0xac11; }

}  // namespace

Registration::Registration(uv_loop_t* loop, const Plan* plan, Output* output, Connect connect,
                           Hooks hooks)
    : loop_(loop),
      plan_(plan),
      path_("/v1/services/" + api::Client::EscapePath(plan->service)),
      output_(output),
      connect_(std::move(connect)),
      hooks_(std::move(hooks)) {}

void Registration::Start() {
  retry_.Start(0, [this] { Seek(); });
}

void Registration::Seek() {
  step_ = Step::kSeeking;
  StartPatience();
  if (!client_) {
    const Result<api::Client> client = connect_();
    if (!client.ok()) {
      return Miss(client.failure(), client.failure().exit != ExitCode::kUnreachable);
    }
    url_ = client->url();
    client_.emplace(loop_, *client);
    agent_ = client->Another();
  }
  client_->Send(
      {.method = "GET",
       .path = kStatusPath,
       .timeout = kAnswerFor,
       .done = [this](const absl::StatusOr<api::Response>& response) { TakeStatus(response); }});
}

void Registration::TakeStatus(const absl::StatusOr<api::Response>& response) {
  if (step_ == Step::kEnded) return;
  if (const std::optional<Failure> failure = FailureOfAnswer(response, url_, kAnswerFor)) {
    return Miss(*failure, IsRefusal(response));
  }
  const auto status = api::ReadAnswer<api::StatusAnswer>(response->body);
  const absl::StatusOr<Address> host = Address::Parse(status ? std::string(status->address) : "");
  if (!host.ok()) {
    return Miss({errors::kNotAnAgent, "the agent at " + url_ + " does not report its address", "",
                 "check that --agent is the address of a muster agent"},
                false);
  }
  if (const absl::Status fits = api::CheckServiceIp(plan_->ip, *host); !fits.ok()) {
    return Miss({ExitCode::kUsage, Error::Of(fits).During("bad value for --address")}, true);
  }
  // If the agent is in that range too, it is the cluster's own network.
  if (IsOnDockerNetwork(plan_->ip) && !IsOnDockerNetwork(*host) && !host->is_loopback() &&
      !std::exchange(has_warned_of_address_, true)) {
    output_->Talk("warning: " + plan_->ip.IpToString() +
                  " is in the range of Docker's default network, which other hosts usually cannot "
                  "reach\n  try: publish the container's port, and remove --address");
  }
  step_ = Step::kReady;
  hooks_.tried(plan_->ip.is_set() ? plan_->ip : *host);
  if (step_ != Step::kReady) return;
  if (wanted_) {
    Hold();
  } else {
    patience_.Stop();
  }
}

void Registration::Hold() {
  step_ = Step::kHolding;
  StartPatience();
  told_ = wanted_;
  const std::string path = path_ + (plan_->ends_with_host ? "?hold=1&notices=1" : "?hold=1") +
                           (wanted_->is_overdue ? "&overdue=1" : "");
  const std::string body = RegistrationBody(*plan_, *wanted_);
  hold_ = client_->Send({.method = "PUT",
                         .path = path,
                         .body = body,
                         .on_line = [this](std::string_view line) { HandleLine(line); },
                         .done =
                             [this, path, body](const absl::StatusOr<api::Response>& response) {
                               HandleLoss(response, {path, body});
                             }});
}

// The agent answers with one line, and keeps the connection open.
void Registration::HandleLine(std::string_view line) {
  if (!is_held_) {
    const auto service = api::ReadAnswer<api::ServiceAnswer>(line);
    const model::ReasonKind kind = model::KindOfReason(service ? service->reason : "");
    const bool is_drained =
        kind == model::ReasonKind::kMaintenance || kind == model::ReasonKind::kHostMaintenance;
    if (is_drained && step_ != Step::kEnded) {
      output_->Talk("warning: " + plan_->service + " is draining, because it is in " +
                    TerminalSafe(service->reason));
    }
    return HandleHeld();
  }
  const auto host = api::ReadAnswer<api::HostNotice>(line);
  if (host && step_ != Step::kEnded) hooks_.noticed(host->notice);
}

void Registration::HandleHeld() {
  if (is_held_ || step_ == Step::kEnded) return;
  is_held_ = was_held_ = true;
  can_refuse_ = false;
  patience_.Stop();
  if (std::exchange(has_warned_, false)) output_->Talk(plan_->service + " is registered");
  output_->Detail("the agent at " + url_ + " has registered " + plan_->service);
  AskForCrashReports();
  told_check_.clear();
  TellCheck();
  // The status can have changed on the way. Before this answer, a change would have registered the
  // service a second time, without this connection.
  Tell();
}

// From now on, the agent takes it for a crash if this process is killed. This is a request of its
// own, because older agents reject it, and because a stop cannot be announced before the agent has
// confirmed the registration.
void Registration::AskForCrashReports() {
  api::ServiceRequest request;
  if (plan_->ip.is_set()) request.address = plan_->ip.IpToString();
  if (plan_->start_period != model::ServiceAttributes().start_period) {
    request.start_period = std::to_string(plan_->start_period.millis()) + "ms";
  }
  client_->Send({.method = "PUT",
                 .path = path_ + kUpdate + "&crash=1",
                 .body = BodyOf(std::move(request)),
                 .timeout = kAnswerFor,
                 .done = [](const absl::StatusOr<api::Response>&) {}});
}

void Registration::HandleLoss(const absl::StatusOr<api::Response>& response,
                              const SentRequest& sent) {
  if (step_ == Step::kEnded) return;
  // An older agent does not list an application that has never been up, and no agent lets it
  // replace another registration. That is no reason to stop the application.
  if (!is_held_ && told_ && told_->is_overdue && IsRefusal(response)) {
    step_ = Step::kReady;
    patience_.Stop();
    if (!wanted_->is_overdue) return Hold();
    return wanted_.reset();
  }
  is_held_ = false;
  client_->Cancel(std::exchange(update_, 0));
  const std::optional<Failure> failure = FailureOfAnswer(response, url_, kAnswerFor);
  const Failure closed = {errors::kAgentStopping, "the agent at " + url_ + " has stopped", "", ""};
  Miss(ExplainOlderAgent(failure.value_or(closed), url_, sent), IsRefusal(response));
}

void Registration::Set(State state) {
  wanted_ = std::move(state);
  if (step_ == Step::kReady) Hold();
  if (step_ == Step::kHolding) Tell();
}

void Registration::Tell() {
  if (!is_held_ || update_ != 0 || told_ == wanted_) return;
  told_ = wanted_;
  update_ = client_->Send(
      {.method = "PUT",
       .path = path_ + kUpdate,
       .body = BodyOf(RequestFor(*plan_, *wanted_)),
       .timeout = kAnswerFor,
       .done = [this](const absl::StatusOr<api::Response>& response) { HandleTold(response); }});
}

void Registration::DescribeCheck(api::OwnCheckRequest check) {
  check_ = BodyOf(std::move(check));
  TellCheck();
}

// An error is ignored, because agents before 1.1.0 lack this route.
void Registration::TellCheck() {
  if (!is_held_ || step_ == Step::kEnded || is_telling_check_ || told_check_ == check_) return;
  told_check_ = check_;
  is_telling_check_ = true;
  const std::string address = plan_->ip.is_set() ? plan_->ip.IpToString() : "";
  client_->Send({.method = "PUT",
                 .path = WithQuery(path_ + "/check", {{"address", address}}),
                 .body = check_,
                 .timeout = kAnswerFor,
                 .done = [this](const absl::StatusOr<api::Response>& response) {
                   is_telling_check_ = false;
                   if (response.ok()) return TellCheck();
                   told_check_.clear();  // the next result is sent even if it is the same
                 }});
}

void Registration::HandleTold(const absl::StatusOr<api::Response>& response) {
  update_ = 0;
  if (!FailureOfAnswer(response, url_, kAnswerFor)) return Tell();
  told_.reset();
  if (response.ok() && response->status == 404) {
    // Somebody has removed the service, but the program runs on.
    client_->Cancel(hold_);
    is_held_ = false;
    step_ = Step::kSeeking;
  }
  Retry();
}

// A busy agent (429) is no reason to stop the application, however long it stays busy.
bool Registration::IsRefusal(const absl::StatusOr<api::Response>& response) const {
  if (!response.ok()) return absl::IsPermissionDenied(response.status());
  const int status = response->status;
  return status >= 400 && status < 500 && status != 429;
}

void Registration::Miss(const Failure& failure, bool is_refusal) {
  step_ = Step::kSeeking;
  problem_ = failure.Summary();
  remedy_ = failure.remedy;
  if (is_refusal && can_refuse_) {
    patience_.Stop();
    return hooks_.refused(failure);
  }
  const bool is_away =
      failure.exit == ExitCode::kUnreachable || failure.exit == ExitCode::kTimedOut;
  if (is_away) can_refuse_ = false;
  Retry();
  hooks_.tried(failure);
}

void Registration::Retry() {
  retry_.Start(kRetryMs, [this] { step_ == Step::kHolding ? Tell() : Seek(); });
}

void Registration::StartPatience() {
  if (has_warned_ || patience_.is_active()) return;
  patience_.Start(static_cast<uint64_t>(plan_->warn_without_agent_after.millis()), [this] {
    has_warned_ = true;
    output_->Talk("warning: " + plan_->service + " is not registered yet: " +
                  (problem_.empty() ? "the agent is not responding" : TerminalSafe(problem_)) +
                  (remedy_.empty() ? "" : "\n  try: " + TerminalSafe(remedy_)));
  });
}

void Registration::End(const std::string& reason) {
  const Step last = std::exchange(step_, Step::kEnded);
  if (last == Step::kEnded) return;
  patience_.Close();
  const bool has_failed = model::KindOfReason(reason) == model::ReasonKind::kFailedApplication;
  if (!client_ || !(is_held_ || has_failed)) return Disconnect();
  client_->Cancel(is_held_ ? update_ : hold_);
  // An instance that the agent does not have is registered now, to make its failure visible.
  const State down = {"down", reason};
  const std::string path = path_ + (is_held_ ? kUpdate : "?hold=1");
  const std::string body =
      is_held_ ? BodyOf(RequestFor(*plan_, down)) : RegistrationBody(*plan_, down);
  const auto stop_waiting = [this, path, body] {
    agent_->SendAndClose("PUT", path, body);
    Disconnect();
  };
  // The agent has not responded to the previous request either.
  if (!is_held_ && last != Step::kReady) return stop_waiting();
  retry_.Start(static_cast<uint64_t>(plan_->last_word_for.millis()), stop_waiting);
  // The client cannot be closed while it delivers a line.
  const auto finish = [this](const auto&) { retry_.Start(0, [this] { Disconnect(); }); };
  client_->Send({.method = "PUT", .path = path, .body = body, .on_line = finish, .done = finish});
}

void Registration::Disconnect() {
  retry_.Close();
  if (client_) client_->Close();
}

}  // namespace muster::cli
