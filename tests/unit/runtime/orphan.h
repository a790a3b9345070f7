#pragma once

#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include <functional>

#include "src/runtime/programs/descriptors.h"

namespace muster::runtime {

// Runs `start` in a process that is killed as soon as it has forked. True if the program that it
// has started ends too. That program must run for more than 10 s by itself.
inline bool EndsWithParentKilledAtFork(const std::function<void(uv_loop_t* loop)>& start) {
  // The program and its children inherit the writing end, as it is or as standard error.
  int held[2];
  if (pipe(held) != 0) return false;
  const pid_t parent = fork();
  if (parent == 0) {
    dup2(held[1], STDERR_FILENO);
    NoteGivenDescriptors();
    pthread_atfork(
        nullptr, [] { raise(SIGKILL); }, nullptr);
    uv_loop_t loop;
    uv_loop_init(&loop);
    start(&loop);
    // A thread starts the program with vfork(), which has no such hook.
    siginfo_t child{};
    while (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) != 0) sched_yield();
    raise(SIGKILL);
  }
  close(held[1]);
  int status = 0;
  const bool was_killed = waitpid(parent, &status, 0) == parent && WIFSIGNALED(status);
  pollfd end = {held[0], POLLIN, 0};
  const bool has_ended = poll(&end, 1, 10'000) == 1;
  close(held[0]);
  return was_killed && has_ended;
}

}  // namespace muster::runtime
