#include "src/runtime/checks/service_check.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/runtime/checks/port_probe.h"
#include "src/runtime/programs/program_run.h"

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
  return absl::InvalidArgumentError(absl::StrCat("'", ToAbsl(text), "' is not a check",
                                                 "; write tcp, http:/PATH or exec:COMMAND"));
}

struct ServiceCheck::Impl {
  CheckTarget target;
  Address where;
  Duration every;
  Done done;
  uv_timer_t timer = {};         // for the next check
  Duration pause = kRetryAfter;  // after the next result
  bool is_well = false;
  int failures = 0;  // in a row, that have not counted yet
  bool is_checking = false;
  PortProbe probe;
  ProgramRun program;
  std::function<void()> closed;  // set: no result comes any more

  void Schedule(Duration delay) {
    uv_timer_start(
        &timer, [](uv_timer_t* self) { static_cast<Impl*>(self->data)->Begin(); },
        static_cast<uint64_t>(delay.millis_ceil()), 0);
  }
  void Begin() {
    is_checking = true;
    const Duration timeout = std::clamp(every, kTimeoutMin, kTimeoutMax);
    if (target.kind == CheckTarget::Kind::kExec) {
      program.Start(timer.loop, {"/bin/sh", "-c", target.text},
                    open("/dev/null", O_RDONLY | O_CLOEXEC), timeout,
                    [this](const ProgramRun::Result& result) { End(result.problem); });
    } else {
      probe.Start(timer.loop, where, target.text, timeout,
                  [this](const std::string& problem) { End(problem); });
    }
  }
  void End(const std::string& problem) {
    is_checking = false;
    if (closed) return CloseTimer();
    if (is_well && !problem.empty()) {
      // A closed port leaves no doubt.
      if (problem != uv_strerror(UV_ECONNREFUSED) && ++failures < target.failures) {
        return Schedule(std::min(every, kConfirmAfter));
      }
      pause = kRetryAfter;
    }
    if (!is_well && problem.empty()) pause = every;
    is_well = problem.empty();
    failures = 0;
    Schedule(std::min(pause, every));
    pause = std::min(pause * 2, every);
    done(problem);
  }
  void CloseTimer() {
    uv_close(reinterpret_cast<uv_handle_t*>(&timer), [](uv_handle_t* handle) {
      const auto last = std::move(static_cast<Impl*>(handle->data)->closed);
      last();
    });
  }
};

ServiceCheck::ServiceCheck(uv_loop_t* loop, CheckTarget target, Address where, Duration every,
                           Done done)
    : impl_(std::make_unique<Impl>()) {
  impl_->target = std::move(target);
  impl_->where = where;
  impl_->every = every;
  impl_->done = std::move(done);
  uv_timer_init(loop, &impl_->timer);
  impl_->timer.data = impl_.get();
  impl_->Schedule(Duration::Zero());
}

ServiceCheck::~ServiceCheck() = default;

void ServiceCheck::Hurry() {
  impl_->pause = kRetryAfter;
  if (!impl_->is_checking && !impl_->closed) impl_->Schedule(std::min(kRetryAfter, impl_->every));
}

void ServiceCheck::MoveTo(const Address& where) { impl_->where = where; }

void ServiceCheck::Close(std::function<void()> done) {
  impl_->closed = std::move(done);
  uv_timer_stop(&impl_->timer);
  if (!impl_->is_checking) return impl_->CloseTimer();
  impl_->probe.Stop();
  impl_->program.Kill();
}

}  // namespace muster::runtime
