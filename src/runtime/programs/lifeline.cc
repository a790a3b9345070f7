#include "src/runtime/programs/lifeline.h"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "src/runtime/programs/descriptors.h"

namespace muster::runtime {
namespace {

// Set while this thread is in Lifeline::Spawn().
thread_local const Lifeline* spawning = nullptr;
thread_local bool spawns_group = false;

// The child has no group of its own yet. It has one when exec closes its ends of the pipe, and no
// signal comes before that.
void PrepareChild() {
  if (spawning == nullptr) return;
  spawning->Tie(spawns_group ? -getpid() : getpid());
  CloseOwnDescriptorsOnExec();
}

}  // namespace

int Lifeline::Open(int signal) {
  Release();
  if (pipe2(ends_, O_CLOEXEC) != 0) return errno;
  for (const int end : ends_) {
    fcntl(end, F_SETSIG, signal);
    fcntl(end, F_SETFL, O_ASYNC);
  }
  return 0;
}

void Lifeline::Tie(pid_t target) const {
  for (const int end : ends_) fcntl(end, F_SETOWN, target);
}

int Lifeline::Spawn(uv_loop_t* loop, uv_process_t* process,
                    const uv_process_options_t& options) const {
  // uv_spawn has no hook that runs in the child, but it calls fork().
  [[maybe_unused]] static const int registered = pthread_atfork(nullptr, nullptr, PrepareChild);
  spawning = this;
  spawns_group = (options.flags & UV_PROCESS_DETACHED) != 0;
  const int error = uv_spawn(loop, process, &options);
  spawning = nullptr;
  // A libuv that uses posix_spawn() runs no fork handlers.
  if (error == 0) Tie(spawns_group ? -process->pid : process->pid);
  return error;
}

void Lifeline::Release() {
  if (ends_[0] < 0) return;
  Tie(0);
  for (int& end : ends_) close(std::exchange(end, -1));
}

}  // namespace muster::runtime
