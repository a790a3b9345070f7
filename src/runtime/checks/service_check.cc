#include "src/runtime/checks/service_check.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/base/secret_text.h"
#include "src/base/strings.h"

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

}  // namespace

absl::StatusOr<CheckTarget> ParseCheck(std::string_view text) {
  if (text == "tcp") return CheckTarget();
  if (text.starts_with(kHttp) && IsPath(text.substr(kHttp.size()))) {
    return CheckTarget{CheckTarget::Kind::kHttp, std::string(text.substr(kHttp.size()))};
  }
  if (text.starts_with(kExec) && text.size() > kExec.size()) {
    return CheckTarget{CheckTarget::Kind::kExec, std::string(text.substr(kExec.size()))};
  }
  return absl::InvalidArgumentError(absl::StrCat("'", WithoutSecrets(text), "' is not a check",
                                                 "; write tcp, http:/PATH or exec:COMMAND"));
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
                   timeout, [this](const ProgramRun::Result& result) { End(result.problem); });
  } else {
    probe_.Start(loop_, where_, target_.text, timeout,
                 [this](const std::string& problem) { End(problem); });
  }
}

void ServiceCheck::End(const std::string& problem) {
  is_checking_ = false;
  if (closed_) return timer_.Close(closed_);
  if (is_well_ && !problem.empty()) {
    // A closed port leaves no doubt.
    if (problem != uv_strerror(UV_ECONNREFUSED) && ++failures_ < target_.failures) {
      return Schedule(kConfirmAfter);
    }
    pause_ = kRetryAfter;
  }
  if (!is_well_ && problem.empty()) pause_ = every_;
  is_well_ = problem.empty();
  failures_ = 0;
  Schedule(pause_);
  pause_ = std::min(pause_ * 2, every_);
  done_(problem);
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
