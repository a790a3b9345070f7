#include "src/runtime/checks/service_check.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "src/base/secret_text.h"
#include "src/runtime/checks/error_codes.h"

namespace muster::runtime {
namespace {

constexpr std::string_view kHttp = "http:";
constexpr std::string_view kExec = "exec:";

// A check that takes longer has failed.
constexpr Duration kTimeoutMin = Duration::Seconds(1);
constexpr Duration kTimeoutMax = Duration::Seconds(10);

// The first pause after a failure. Each further one is twice as long, up to `every`. So a program
// that has just started is found soon.
constexpr Duration kRetryAfter = Duration::Millis(100);
// The longest pause after a failure that does not count yet.
constexpr Duration kConfirmAfter = Duration::Seconds(1);

// Blanks and control characters would break the request.
bool IsPath(std::string_view text) {
  return text.starts_with('/') &&
         std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7f; });
}

const char* RemedyForCheck(std::string_view text, bool offers_exec) {
  if (text.starts_with("tcp:")) return "write only tcp: the check uses the port of the service";
  if (text.starts_with("https:")) {
    return offers_exec ? "checks have no TLS: write tcp, or exec:curl -fsS URL"
                       : "checks have no TLS: write tcp";
  }
  if (text.starts_with("http:/") && !text.starts_with("http://")) {
    return "percent-encode spaces and special characters in the path, such as %20";
  }
  if (text.starts_with(kHttp)) return "write only a path after 'http:', such as http:/health";
  return offers_exec ? "write tcp, http:/PATH or exec:COMMAND" : "write tcp or http:/PATH";
}

CheckResult ResultOfRun(const ProgramRun::Result& run) {
  using Kind = CheckResult::Kind;
  if (run.problem.empty()) return {};
  if (run.start_error != 0) return {Kind::kSystemError, run.problem, run.start_error};
  if (run.exit_code != 0) return {Kind::kExitCode, run.problem, run.exit_code, run.output};
  return {run.is_late ? Kind::kTimedOut : Kind::kOther, run.problem, 0, run.output};
}

}  // namespace

absl::StatusOr<CheckTarget> ParseCheck(std::string_view text, const CheckOptions&,
                                       CheckSource source) {
  const bool offers_exec = source != CheckSource::kApi;
  if (text == "tcp") return CheckTarget();
  if (text.starts_with(kHttp) && IsPath(text.substr(kHttp.size()))) {
    return CheckTarget{CheckTarget::Kind::kHttp, std::string(text.substr(kHttp.size()))};
  }
  if (text.starts_with(kExec) && text.size() > kExec.size()) {
    return CheckTarget{CheckTarget::Kind::kExec, std::string(text.substr(kExec.size()))};
  }
  return Error(errors::kBadCheck, "'" + WithoutSecrets(text) + "' is not a check",
               RemedyForCheck(text, offers_exec));
}

ServiceCheck::ServiceCheck(uv_loop_t* loop, CheckTarget target, Address where, Duration every,
                           Done done)
    : loop_(loop),
      target_(std::move(target)),
      where_(where),
      every_(every),
      done_(std::move(done)),
      pause_(kRetryAfter) {
  Schedule(Duration::Zero());
}

void ServiceCheck::Schedule(Duration delay) {
  timer_.Start(static_cast<uint64_t>(std::min(delay, every_).millis_ceil()), [this] { Begin(); });
}

void ServiceCheck::Begin() {
  is_checking_ = true;
  const Duration timeout = std::clamp(every_, kTimeoutMin, kTimeoutMax);
  if (target_.kind == CheckTarget::Kind::kExec) {
    program_.Start(loop_, {"/bin/sh", "-c", target_.text}, open("/dev/null", O_RDONLY | O_CLOEXEC),
                   timeout, [this](const ProgramRun::Result& run) { End(ResultOfRun(run)); });
  } else {
    probe_.Start(loop_, where_, target_.text, timeout,
                 [this](const CheckResult& result) { End(result); });
  }
}

void ServiceCheck::End(const CheckResult& result) {
  is_checking_ = false;
  if (closed_) return timer_.Close(closed_);
  if (is_well_ && !result.is_well()) {
    // A closed port leaves no doubt.
    if (result.kind != CheckResult::Kind::kRefused && ++failures_ < target_.failures) {
      return Schedule(kConfirmAfter);
    }
    pause_ = kRetryAfter;
  }
  if (!is_well_ && result.is_well()) pause_ = every_;
  is_well_ = result.is_well();
  failures_ = 0;
  Schedule(pause_);
  pause_ = std::min(pause_ * 2, every_);
  done_(result);
}

void ServiceCheck::Hurry() {
  pause_ = kRetryAfter;
  if (!is_checking_) Schedule(kRetryAfter);
}

void ServiceCheck::Close(std::function<void()> done) {
  closed_ = std::move(done);
  if (!is_checking_) return timer_.Close(closed_);
  probe_.Stop();
  program_.Kill();
}

}  // namespace muster::runtime
