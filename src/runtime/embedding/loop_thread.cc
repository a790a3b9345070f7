#include "src/runtime/embedding/loop_thread.h"

#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <exception>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "src/base/check.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/runtime/embedding/error_codes.h"
#include "src/runtime/loop/thread_owner.h"

namespace muster::runtime {
namespace {

thread_local bool runs_loop = false;

LoopThread* Owner() { return static_cast<LoopThread*>(thread_owner); }

Error Broken(std::string_view fact) {
  return {errors::kMemberBroken, "the member has stopped because of an internal error in Muster",
          std::string(absl::StripAsciiWhitespace(ToAbsl(fact))),
          "close it and open it again; please report this message"};
}

}  // namespace

// Routes each log line to the sink of the LoopThread that owns the calling thread.
class LoopThread::Router final : public LogSink {
 public:
  bool Wants(LogLevel level) const override {
    return Owner() != nullptr && Owner()->hooks_.log->Wants(level);
  }
  void Write(LogLevel level, std::string_view line) override {
    Owner()->hooks_.log->Write(level, line);
  }
};

absl::Status LoopThread::Start(Hooks hooks) {
  // Never destroyed: members may still run while the program exits.
  [[maybe_unused]] static const Router* const router = [] {
    auto* const made = new Router;
    SetLogSink(made);
    SetCheckPrinter(OnFailedCheck);
    return made;
  }();
  hooks_ = std::move(hooks);
  if (const int error = uv_loop_init(&loop_); error != 0) return SystemError(-error);
  // This cannot fail, because the handle reuses a descriptor that the loop already has.
  wake_.Open(this, uv_async_init, &loop_,
             [](uv_async_t* wake) { static_cast<LoopThread*>(wake->data)->RunTasks(); });
  takes_tasks_ = true;
  const auto run = [](void* self) -> void* {
    static_cast<LoopThread*>(self)->Run();
    return nullptr;
  };
  // The new thread inherits a full signal mask, so it receives none of the application's signals,
  // and SIGPIPE is harmless.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const int error = pthread_create(&thread_, nullptr, run, this);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (error == 0) return absl::OkStatus();
  wake_.Close();
  uv_run(&loop_, UV_RUN_DEFAULT);
  uv_loop_close(&loop_);
  return SystemError(error).At("cannot start a thread");
}

absl::Status LoopThread::Call(Task task) {
  // The result is an Error, because copies of an absl::Status would share memory between threads.
  const auto result = std::make_shared<std::optional<Error>>();
  Post([this, result, task = std::move(task)] {
    task([this, result](const absl::Status& status) {
      const std::lock_guard held(mutex_);
      *result = Error::Of(status);
      changed_.notify_all();
    });
  });
  std::unique_lock held(mutex_);
  changed_.wait(held, [&] { return result->has_value() || end_.has_value(); });
  return result->value_or(end_.value_or(Error()));
}

bool LoopThread::Join() {
  std::unique_lock held(mutex_);
  changed_.wait(held, [this] { return end_.has_value(); });
  const bool has_ended = !is_given_up_;
  held.unlock();
  has_ended ? pthread_join(thread_, nullptr) : pthread_detach(thread_);
  return has_ended;
}

void LoopThread::Quit(const Error& why) {
  why_ = why;
  patience_.Start(kQuitMs, [this] { End(why_, true); });
  const std::lock_guard held(mutex_);
  takes_tasks_ = false;
  wake_.Close();
}

void LoopThread::Post(std::function<void()> task) {
  const std::lock_guard held(mutex_);
  if (!takes_tasks_) return;
  tasks_.push_back(std::move(task));
  uv_async_send(wake_.get());
}

// Runs only the tasks that are queued now, so that busy callers cannot starve the loop's sockets.
void LoopThread::RunTasks() {
  std::unique_lock held(mutex_);
  const std::deque<std::function<void()>> tasks = std::exchange(tasks_, {});
  held.unlock();
  for (const std::function<void()>& task : tasks) {
    if (why_.ok()) task();
  }
}

void LoopThread::Run() {
  thread_owner = this;
  runs_loop = true;
  pthread_setname_np(pthread_self(), "muster");
  try {
    uv_run(&loop_, UV_RUN_DEFAULT);
    patience_.Stop();
    hooks_.on_drained();
    uv_run(&loop_, UV_RUN_DEFAULT);
  } catch (const std::exception& exception) {
    return Break(Broken(exception.what()));
  }
  MUSTER_CHECK(uv_loop_close(&loop_) == 0);
  End(why_, false);
}

// On the library's threads, this never returns, so that the failed check does not abort the
// application.
void LoopThread::OnFailedCheck(std::string_view line) {
  LoopThread* const self = Owner();
  if (self == nullptr) {
    std::fwrite(line.data(), 1, line.size(), stderr);
    return;
  }
  const auto park = [self, why = Broken(line)] {
    if (runs_loop) self->Break(why);
    while (true) pause();
  };
  if (!runs_loop) self->Post(park);
  park();
}

void LoopThread::Break(const Error& why) {
  hooks_.on_broken();
  End(why, true);
}

void LoopThread::End(const Error& why, bool is_given_up) {
  std::unique_lock held(mutex_);
  if (end_) return;  // already abandoned, but the hung disk has recovered
  takes_tasks_ = false;
  held.unlock();
  hooks_.on_end(why);
  held.lock();
  end_ = why;
  is_given_up_ = is_given_up;
  changed_.notify_all();
}

}  // namespace muster::runtime
