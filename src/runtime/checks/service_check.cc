#include "src/runtime/checks/service_check.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/runtime/checks/check_command.h"
#include "src/runtime/checks/check_text.h"

namespace muster::runtime {
namespace {

// Of a check without a timeout of its own.
constexpr Duration kTimeoutMin = Duration::Seconds(1);
constexpr Duration kTimeoutMax = Duration::Seconds(10);

// The first pause after a failure. Each further one is twice as long, up to `every`. So a program
// that has just started is found soon.
constexpr Duration kRetryAfter = Duration::Millis(100);
// The longest pause after a failure that does not count yet.
constexpr Duration kConfirmAfter = Duration::Seconds(1);
// A failed command waits this long for its cause.
constexpr uint64_t kCausePatienceMs = 1000;
// The name of a check in a reason is short, so that the rest of the reason fits.
constexpr size_t kNameInReasonBytesMax = 30;

// Names the health check, because a bare "exit code 1" could also be that of the application.
std::string ReasonOfRun(const ProgramRun::Result& run) {
  const bool is_sentence = run.problem.starts_with("it ");
  return "the health check " + (is_sentence ? run.problem.substr(3) : "failed with " + run.problem);
}

CheckResult ResultOfRun(const ProgramRun::Result& run) {
  using Kind = CheckResult::Kind;
  if (run.problem.empty()) return {};
  if (run.start_error != 0 && !run.is_late) {
    return {Kind::kSystemError, ReasonOfRun(run), run.start_error};
  }
  const Kind other = run.is_late ? Kind::kTimedOut : Kind::kOther;
  return {.kind = run.exit_code != 0 ? Kind::kExitCode : other,
          .reason = ReasonOfRun(run),
          .number = run.exit_code,
          .output = run.output,
          .lacks_datastore = run.lacks_datastore};
}

}  // namespace

ServiceCheck::ServiceCheck(uv_loop_t* loop, CheckTarget target, Address where, Duration every,
                           Done done)
    : loop_(loop),
      target_(std::move(target)),
      where_(where),
      every_(every),
      done_(std::move(done)),
      pause_(kRetryAfter),
      disk_(loop, kCausePatienceMs) {
  for (const CheckTarget& part : target_.parts()) {
    const bool is_http = part.kind == CheckTarget::Kind::kHttp;
    const auto on_body = [this, &part](const std::string& body) {
      if (&part == failed_part_ && on_body_ && !closed_) on_body_(MaskOutput(part, body));
    };
    http_.push_back(is_http ? std::make_unique<HttpProbe>(loop, &part, on_body) : nullptr);
  }
  Schedule(Duration::Zero());
}

void ServiceCheck::Schedule(Duration delay) {
  delay = std::min(delay, every_);
  // A server that takes one connection at a time must be free again before the next check.
  for (const auto& http : http_) {
    if (http != nullptr) http->CloseWithin(delay / 2);
  }
  timer_.Start(static_cast<uint64_t>(delay.millis_ceil()), [this] { Begin(); });
}

void ServiceCheck::Begin() {
  is_checking_ = true;
  const Duration timeout = target_.timeout.value_or(std::clamp(every_, kTimeoutMin, kTimeoutMax));
  const auto end = [this](const CheckResult& result) { End(result); };
  const CheckTarget& check = current();
  if (check.kind == CheckTarget::Kind::kNone) {
    End({});
  } else if (check.kind == CheckTarget::Kind::kExec) {
    program_.SetVariables({"MUSTER_SERVICE_NAME=" + check.service,
                           "MUSTER_SERVICE_IP=" + where_.IpToString(),
                           absl::StrCat("MUSTER_SERVICE_PORT=", where_.port())});
    program_.KillOrphans();  // unlike a handler, a check has no work to finish
    program_.Start(loop_, {"/bin/sh", "-c", check.text}, open("/dev/null", O_RDONLY | O_CLOEXEC),
                   timeout,
                   [this](const ProgramRun::Result& run) { EndCommand(ResultOfRun(run)); });
  } else if (http_[part_] != nullptr) {
    http_[part_]->Start(where_, timeout, end);
  } else {
    probe_.Start(loop_, check.port == 0 ? where_ : where_.WithPort(check.port), "", timeout, end);
  }
}

void ServiceCheck::EndCommand(const CheckResult& result) {
  if (closed_ || result.kind != CheckResult::Kind::kExitCode) return End(result);
  disk_.Ask([command = current().text] { return FindFaultOfCommand(command); },
            [this, result](const Error& unread, const Error& fault) {
              CheckResult explained = result;
              explained.cause = unread.ok() ? fault : unread;
              End(explained);
            });
}

void ServiceCheck::End(CheckResult result) {
  is_checking_ = false;
  if (closed_) return timer_.Close(closed_);
  if (result.is_well() && part_ + 1U < target_.parts().size()) {
    ++part_;
    return timer_.Start(0, [this] { Begin(); });
  }
  if (!result.is_well()) {
    result.part = part_;
    if (current().port != 0) result.dialed = where_.WithPort(current().port);
    if (!target_.list.empty()) {
      const std::string name = PublicNameOf(current(), kNameInReasonBytesMax);
      result.reason = absl::StrCat("check ", part_ + 1, " (", name, "): ", result.reason);
    }
  }
  part_ = 0;
  EndRound(result);
}

void ServiceCheck::EndRound(const CheckResult& result) {
  failed_part_ = nullptr;
  if (is_well_ && !result.is_well()) {
    // A closed port leaves no doubt.
    if (result.kind != CheckResult::Kind::kRefused && ++failures_ < target_.failures) {
      return Schedule(kConfirmAfter);
    }
    pause_ = kRetryAfter;
  }
  if (!is_well_ && result.is_well()) pause_ = every_;
  is_well_ = result.is_well();
  if (!is_well_) failed_part_ = &target_.parts()[result.part];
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
  if (http_[part_] != nullptr) http_[part_]->Stop();
  probe_.Stop();
  program_.Kill();
}

}  // namespace muster::runtime
