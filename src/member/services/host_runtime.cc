#include "src/member/services/host_runtime.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "src/runtime/loop/clock.h"
#include "src/runtime/loop/timer.h"

namespace muster::member {
namespace {

class LoopCheck final : public HostRuntime::Check {
 public:
  explicit LoopCheck(std::unique_ptr<runtime::ServiceCheck> check) : check_(std::move(check)) {}
  LoopCheck(const LoopCheck&) = delete;
  LoopCheck& operator=(const LoopCheck&) = delete;
  ~LoopCheck() override {
    runtime::ServiceCheck* const check = check_.release();
    check->Close([check] { delete check; });
  }

  const runtime::CheckTarget& target() const override { return check_->target(); }
  void MoveTo(const Address& where) override { check_->MoveTo(where); }
  void OnBody(const runtime::ResponseDrain::BodyHandler& handler) override {
    check_->OnBody(handler);
  }

 private:
  std::unique_ptr<runtime::ServiceCheck> check_;
};

class LoopRuntime final : public HostRuntime {
 public:
  explicit LoopRuntime(uv_loop_t* loop) : loop_(loop), timer_(loop, runtime::Timer::kBackground) {}

  TimePoint Now() const override { return runtime::MonotonicNow(); }
  int64_t UnixMicros() const override { return runtime::UnixMicrosNow(); }

  void WakeAt(TimePoint time, std::function<void()> action) override {
    if (time.is_never()) return timer_.Stop();
    const Duration delay = std::max(time - Now(), Duration::Millis(1));
    timer_.Start(static_cast<uint64_t>(delay.millis_ceil()), std::move(action));
  }

  std::unique_ptr<Check> StartCheck(runtime::CheckTarget target, const Address& where,
                                    Duration every, runtime::ServiceCheck::Done done) override {
    return std::make_unique<LoopCheck>(std::make_unique<runtime::ServiceCheck>(
        loop_, std::move(target), where, every, std::move(done)));
  }

  // Caches the scan for one loop iteration, because many services can go down at the same time.
  const runtime::Listeners& CurrentListeners() override {
    const uint64_t now_ms = uv_now(loop_);
    if (std::exchange(scanned_ms_, now_ms) != now_ms) listeners_ = runtime::Listeners::OfThisHost();
    return listeners_;
  }

  void Close() override { timer_.Close(); }

 private:
  uv_loop_t* const loop_;
  runtime::Timer timer_;
  runtime::Listeners listeners_;
  std::optional<uint64_t> scanned_ms_;
};

}  // namespace

std::unique_ptr<HostRuntime> MakeHostRuntime(uv_loop_t* loop) {
  return std::make_unique<LoopRuntime>(loop);
}

}  // namespace muster::member
