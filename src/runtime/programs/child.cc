#include "src/runtime/programs/child.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <fstream>
#include <mutex>
#include <set>
#include <tuple>
#include <utility>

#include "src/base/strings.h"
#include "src/runtime/programs/descriptor_limit.h"
#include "src/runtime/programs/descriptors.h"
#include "src/runtime/programs/parent_death_signal.h"
#include "src/runtime/programs/process_groups.h"
#include "src/runtime/programs/program_check.h"

namespace muster::runtime {
namespace {

constexpr size_t kChildStackBytes = size_t{256} * 1024;

constexpr char kOomScoreFile[] = "/proc/self/oom_score_adj";

// Makes the OOM killer choose this program and its children before the agent.
void VolunteerForOomKiller(bool is_undumpable) {
  if (is_undumpable) prctl(PR_SET_DUMPABLE, 1);
  const int score = open(kOomScoreFile, O_WRONLY | O_CLOEXEC);
  if (is_undumpable) prctl(PR_SET_DUMPABLE, 0);
  if (score < 0) return;
  std::ignore = write(score, "1000", 4);
  close(score);
}

void* ReapOnThread(void* id) {
  const std::unique_ptr<pid_t> child(static_cast<pid_t*>(id));
  waitpid(*child, nullptr, 0);
  return nullptr;
}

}  // namespace

// The state shared by the event loop, the spawning thread, and the child until it calls exec.
struct Child::SharedState {
  // The states whose threads are running. It is never destroyed, because they can outlive main().
  struct Registry {
    std::mutex lock;
    std::set<SharedState*> lives;
  };
  static Registry& All() {
    static auto* const all = new Registry;
    return *all;
  }

  void Run();
  pid_t Fork(char* const* arguments, char* const* environment, int report);
  [[noreturn]] void Become(char* const* arguments, char* const* environment, int report);
  int Spawn();
  void Await();
  void CloseStreams();
  void Kill();

  Order order;
  End end;
  bool is_undumpable = false;  // if so, root owns our files in /proc
  ParentDeathSignal death_signal;
  std::mutex reaping;  // prevents signalling a process that has reused the id
  std::atomic<pid_t> group = 0;
  std::atomic<bool> is_killed = false;
};

void Child::SharedState::Run() {
  // Block all signals, so that none of our handlers runs in the child, which shares our memory.
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, nullptr);
  {
    const std::lock_guard held(All().lock);
    All().lives.insert(this);
  }
  end.start_error = order.error != 0 ? order.error : Spawn();
  CloseStreams();
  const bool is_cancelled = is_killed;
  if (group != 0) Await();
  death_signal.Release();
  {
    const std::lock_guard held(All().lock);
    All().lives.erase(this);
  }
  if (end.start_error != 0) {
    end.fault = FindProgramFault(order.path);
  } else if (is_cancelled && end.signal == SIGKILL) {
    end.start_error = ECANCELED;
  }
}

int Child::SharedState::Spawn() {
  if (const int error = death_signal.Open(SIGKILL); error != 0) return error;
  // The child writes one byte after setsid(), and its errno if exec fails. Shared memory is not
  // enough, because emulators and sanitizers turn vfork() into fork().
  int report[2];
  if (pipe2(report, O_CLOEXEC) != 0) return errno;
  const std::vector<char*> arguments = PointersTo(order.arguments);
  const std::vector<char*> environment = PointersTo(order.environment);
  is_undumpable = prctl(PR_GET_DUMPABLE) != 1 && access(kOomScoreFile, W_OK) != 0;
  const pid_t child = Fork(arguments.data(), environment.data(), report[1]);
  int error = child < 0 ? errno : 0;
  close(report[1]);
  if (child > 0) {
    char has_group = 0;
    std::ignore = read(report[0], &has_group, 1);
    group = child;
    if (is_killed) Kill();
    std::ignore = read(report[0], &error, sizeof error);
  }
  close(report[0]);
  return error;
}

// Not inlined, because the vfork() child runs on this stack and needs its own frame.
[[gnu::noinline]] pid_t Child::SharedState::Fork(char* const* arguments, char* const* environment,
                                                 int report) {
  // The dumpable flag belongs to the address space, so a child that changes it needs a copy. Unlike
  // fork(), _Fork() takes no malloc() lock.
  const pid_t child = is_undumpable ? _Fork() : vfork();
  if (child == 0) Become(arguments, environment, report);
  return child;
}

// Only system calls are allowed here: no lock, and no allocation.
void Child::SharedState::Become(char* const* arguments, char* const* environment, int report) {
  const pid_t self = setsid();
  death_signal.SetTarget(-self);
  group = self;
  std::ignore = write(report, "g", 1);
  if (is_killed) kill(self, SIGKILL);
  for (size_t stream = 0; stream < order.streams.size(); ++stream) {
    dup2(order.streams[stream], static_cast<int>(stream));
  }
  // Do not rely on O_CLOEXEC: if exec hangs, the child must not hold our sockets, locks or pipes.
  CloseOwnDescriptors(report);
  UseFirstDescriptorLimit();
  VolunteerForOomKiller(is_undumpable);
  for (int number = 1; number < NSIG; ++number) signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  execvpe(order.path.c_str(), arguments, environment);
  const int error = errno;
  std::ignore = write(report, &error, sizeof error);
  _exit(kProgramNotFound);
}

void Child::SharedState::Await() {
  const pid_t child = group;
  siginfo_t info{};
  while (waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOWAIT) != 0 && errno == EINTR) {
  }
  (info.si_code == CLD_EXITED ? end.exit_code : end.signal) = info.si_status;
  // Until the child is reaped, no other session can get its id.
  const bool was_killed = is_killed && end.signal == SIGKILL;
  if (was_killed || (order.kills_orphans && end.signal != 0)) ProcessGroups(child, child).Kill();
  {
    const std::lock_guard held(reaping);
    group = 0;
  }
  waitpid(child, nullptr, 0);
}

void Child::SharedState::CloseStreams() {
  const auto [input, output, errors] = std::exchange(order.streams, {-1, -1, -1});
  for (const int fd : {input, output, errors == output ? -1 : errors}) {
    if (fd >= 0) close(fd);
  }
}

void Child::SharedState::Kill() {
  is_killed = true;
  const std::lock_guard held(reaping);
  if (const pid_t leader = group; leader > 0) kill(-leader, SIGKILL);
}

void Child::Start(uv_loop_t* loop, Order order, Done done) {
  // If we inherited an ignored SIGCHLD, the kernel would discard the child's exit code.
  struct sigaction action {};
  sigaction(SIGCHLD, nullptr, &action);
  if (action.sa_handler == SIG_IGN) signal(SIGCHLD, SIG_DFL);
  shared_ = std::make_shared<SharedState>();
  shared_->order = std::move(order);
  thread_.emplace(loop, Errands::kForEver, kChildStackBytes)
      .Push([life = shared_] { life->Run(); },
            [this, done = std::move(done)](int error) {
              const std::shared_ptr<SharedState> life = std::exchange(shared_, nullptr);
              life->CloseStreams();
              if (error != 0) life->end.start_error = error;
              done(life->end);
            });
}

void Child::Kill() {
  if (shared_ != nullptr) shared_->Kill();
}

void Child::KillAll() {
  const std::lock_guard all_held(SharedState::All().lock);
  for (SharedState* const life : SharedState::All().lives) {
    life->is_killed = true;
    const std::lock_guard held(life->reaping);
    if (const pid_t leader = life->group; leader > 0) ProcessGroups(leader, leader).Kill();
  }
}

void Child::ReapInherited() {
  while (waitpid(-1, nullptr, WNOHANG) > 0) {
  }
  // On a busy host or a hung disk, a killed child can outlast our startup, so a thread reaps it.
  std::ifstream children("/proc/thread-self/children");
  for (pid_t child = 0; children >> child;) {
    auto* const id = new pid_t(child);
    pthread_t thread{};
    if (pthread_create(&thread, nullptr, ReapOnThread, id) == 0) {
      pthread_detach(thread);
    } else {
      delete id;
    }
  }
}

bool Child::Includes(pid_t process) const {
  const pid_t leader = shared_ != nullptr ? shared_->group.load() : 0;
  // The session id finds a process whose parent has exited. The ancestors find one that has left
  // the session, as under sudo.
  for (; leader > 0 && process > 1; process = ParentOf(process)) {
    if (getsid(process) == leader) return true;
  }
  return false;
}

}  // namespace muster::runtime
