#include "src/runtime/loop/errands.h"

#include <pthread.h>

#include <algorithm>
#include <cerrno>
#include <mutex>

#include "src/base/error_codes.h"
#include "src/base/system_error.h"
#include "src/runtime/loop/thread_owner.h"

namespace muster::runtime {
namespace {

constexpr char kRaiseThreadLimit[] =
    "raise the limit for threads: TasksMax= in the systemd unit, the container's limit for "
    "processes, or ulimit -u";

}  // namespace

// The state that the event loop shares with a thread, which can outlive the Errands object.
struct Errands::Desk {
  std::function<void()> work;
  void* owner = thread_owner;
  std::mutex lock;
  uv_async_t* has_ended = nullptr;  // null once the handle is closed
};

Error Errands::ErrorOf(int error) {
  if (error == 0) return {};
  if (error != ETIMEDOUT) {
    return SystemError(error).At("cannot start a thread").OrTry(kRaiseThreadLimit);
  }
  return {errors::kDiskHangs, "the disk is not responding",
          "check the disks and network mounts of this host"};
}

void Errands::Push(std::function<void()> work, Done done) {
  if (is_closed_) return;
  uv_update_time(loop_);
  jobs_.push_back({std::move(work), std::move(done), timer_.now_ms()});
  if (jobs_.size() == 1) Advance();
}

void Errands::Advance() {
  timer_.Stop();
  if (jobs_.empty()) return;
  if (const int error = desk_ == nullptr ? BeginFirst() : 0; error != 0) {
    return timer_.Start(0, [this, error] { EndFirst(error); });
  }
  if (patience_ms_ == kForEver) return;
  const uint64_t waited_ms = std::min(timer_.now_ms() - jobs_.front().since_ms, patience_ms_);
  timer_.Start(patience_ms_ - waited_ms, [this] {
    if (desk_ != nullptr) uv_unref(has_ended_.base());
    EndFirst(ETIMEDOUT);
  });
}

int Errands::BeginFirst() {
  has_ended_.Open(this, uv_async_init, loop_,
                  [](uv_async_t* async) { static_cast<Errands*>(async->data)->HandleThreadEnd(); });
  desk_ = std::make_shared<Desk>();
  desk_->work = std::exchange(jobs_.front().work, nullptr);
  desk_->has_ended = has_ended_.get();
  auto* const shared = new std::shared_ptr<Desk>(desk_);
  const uv_thread_options_t options = {UV_THREAD_HAS_STACK_SIZE, stack_bytes_};
  uv_thread_t thread{};
  if (const int error = uv_thread_create_ex(&thread, &options, Serve, shared); error != 0) {
    delete shared;
    desk_ = nullptr;
    has_ended_.Close();
    return -error;
  }
  pthread_detach(thread);
  is_first_running_ = true;
  return 0;
}

void Errands::Serve(void* shared_desk) {
  const std::unique_ptr<std::shared_ptr<Desk>> shared(
      static_cast<std::shared_ptr<Desk>*>(shared_desk));
  Desk& desk = **shared;
  thread_owner = desk.owner;
  std::exchange(desk.work, nullptr)();
  const std::lock_guard held(desk.lock);
  if (desk.has_ended != nullptr) uv_async_send(desk.has_ended);
}

void Errands::HandleThreadEnd() {
  {
    // The lock also makes the results of the thread visible here.
    const std::lock_guard held(desk_->lock);
    has_ended_.Close();
  }
  desk_ = nullptr;
  is_first_running_ ? EndFirst(0) : Advance();
}

void Errands::EndFirst(int error) {
  const Done done = std::move(jobs_.front().done);
  jobs_.pop_front();
  is_first_running_ = false;
  Advance();
  done(error);
}

void Errands::Close() {
  is_closed_ = true;
  jobs_.clear();
  timer_.Close();
  if (desk_ == nullptr) return;
  const std::shared_ptr<Desk> desk = std::exchange(desk_, nullptr);
  const std::lock_guard held(desk->lock);
  desk->has_ended = nullptr;
  has_ended_.Close();
}

}  // namespace muster::runtime
