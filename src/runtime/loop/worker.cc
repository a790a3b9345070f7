#include "src/runtime/loop/worker.h"

#include <pthread.h>

#include <ctime>
#include <utility>

#include "src/base/check.h"
#include "src/runtime/loop/thread_owner.h"

namespace muster::runtime {
namespace {

// Set while this thread runs a normal job.
thread_local Worker* interruptible = nullptr;

}  // namespace

Worker::~Worker() {
  MUSTER_CHECK(is_idle());
  std::unique_lock held(mutex_);
  is_over_ = true;
  held.unlock();
  wake_.notify_one();
  if (thread_) uv_thread_join(&*thread_);
}

void Worker::Push(std::function<void()> work, std::function<void()> done, Rank rank) {
  std::unique_lock held(mutex_);
  if (open_jobs_++ == 0) {
    has_ended_.Open(this, uv_async_init, loop_, [](uv_async_t* async) {
      static_cast<Worker*>(async->data)->RunDoneCallbacks();
    });
  }
  waiting_[rank].push_back({std::move(work), std::move(done)});
  held.unlock();
  wake_.notify_one();
  const auto serve = [](void* self) {
    auto* const worker = static_cast<Worker*>(self);
    thread_owner = worker->owner_;
    worker->Serve();
  };
  if (thread_ || uv_thread_create(&thread_.emplace(), serve, this) == 0) return;
  // No thread could be created. Run this job on the event loop; the next Push() tries again.
  thread_.reset();
  RunNext(rank);
}

Duration Worker::cpu_time() const {
  clockid_t clock = 0;
  timespec used{};
  if (thread_ && pthread_getcpuclockid(*thread_, &clock) == 0) clock_gettime(clock, &used);
  return Duration::Seconds(used.tv_sec) + Duration::Micros(used.tv_nsec / 1000);
}

void Worker::Serve() {
  while (true) {
    if (RunNext(kUrgent) || RunNext(kNormal)) continue;
    std::unique_lock held(mutex_);
    if (is_over_) return;
    if (waiting_[kUrgent].empty() && waiting_[kNormal].empty()) wake_.wait(held);
  }
}

bool Worker::RunNext(Rank rank) {
  std::unique_lock held(mutex_);
  if (waiting_[rank].empty()) return false;
  Job job = std::move(waiting_[rank].front());
  waiting_[rank].pop_front();
  held.unlock();
  Worker* const outer = std::exchange(interruptible, rank == kNormal ? this : nullptr);
  job.work();
  interruptible = outer;
  held.lock();
  ended_.push_back(std::move(job));
  uv_async_send(has_ended_.get());
  return true;
}

void Worker::GiveWay() {
  while (interruptible != nullptr && interruptible->RunNext(kUrgent)) continue;
}

void Worker::RunDoneCallbacks() {
  std::unique_lock held(mutex_);
  const std::vector<Job> ended = std::exchange(ended_, {});
  held.unlock();
  for (const Job& job : ended) job.done();
  open_jobs_ -= ended.size();
  if (is_idle()) has_ended_.Close();
}

}  // namespace muster::runtime
