#include "src/cli/run/reaper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/cli/run/process_one.h"
#include "src/cli/run/process_tree.h"
#include "src/cli/run/stop_sequence.h"
#include "src/runtime/programs/descriptors.h"
#include "src/runtime/programs/parent_death_signal.h"
#include "src/runtime/programs/program_check.h"

namespace muster::cli {
namespace {

// A stop has to poll, because the kernel reports neither an adopted orphan nor a closed port.
constexpr int kStopPollMs = 100;
// How long loggers and cleanup jobs may run before they are signalled. This is shorter than the 10
// s after which Docker and supervisord send SIGKILL.
constexpr Duration kFinishTime = Duration::Seconds(5);
constexpr Duration kNameRemainingAfter = Duration::Seconds(2);
// The wait is limited, because another user's process, or one in disk I/O, can survive SIGKILL.
constexpr Duration kWaitAfterKill = Duration::Seconds(5);
constexpr int kWaitForOutputMs = 100;
constexpr size_t kNamedProcessesMax = 8;
// systemd signals the processes of a unit one by one. If `muster run` and the reaper receive the
// same signal within this time, the application has received it, too.
constexpr Duration kSameSignalWithin = Duration::Millis(100);
// Keeps a flood of signals from filling the socket to `muster run`.
constexpr size_t kHeldSignalsMax = 64;

bool IsSuspension(int signal) {
  return signal == SIGTSTP || signal == SIGTTIN || signal == SIGTTOU;
}

TimePoint MonotonicNow() { return TimePoint::FromMicros(static_cast<int64_t>(uv_hrtime() / 1000)); }

// Renames the reaper, so that killing `muster run` by name or command line does not kill it, too.
void SetReaperTitle() {
  constexpr char kTitle[] = "run-reaper";
  prctl(PR_SET_NAME, kTitle);
  std::ifstream file("/proc/self/cmdline");
  const std::string arguments(std::istreambuf_iterator<char>(file), {});
  if (arguments.size() >= sizeof kTitle &&
      std::mismatch(arguments.begin(), arguments.end(), program_invocation_name).first ==
          arguments.end()) {
    std::strncpy(program_invocation_name, kTitle, arguments.size());
  }
}

std::string NameProcesses(const StopSequence::Processes& processes) {
  std::string text;
  for (size_t i = 0; i < processes.size(); ++i) {
    if (i == kNamedProcessesMax) return absl::StrCat(text, " and ", processes.size() - i, " more");
    absl::StrAppend(&text, i == 0 ? "" : ", ", processes[i]->name, " (pid ", processes[i]->id, ")");
  }
  return text;
}

class Reaper {
 public:
  Reaper(const Application* application, int channel) : app_(*application), channel_(channel) {}

  void Run(pid_t supervisor) {
    if (const int error = Spawn(supervisor); error != 0) {
      return Report({ReaperReport::kStartFailed, error});
    }
    commands_ = {command_};
    Report({ReaperReport::kSupervising, command_});
    while (!is_done_) {
      pollfd ready[] = {{signals_, POLLIN, 0}, {channel_, POLLIN, 0}};
      poll(ready, std::size(ready), stop_ || !held_.empty() ? kStopPollMs : -1);
      ReadSignals(supervisor);
      Reap();
      if (ready[1].revents != 0) ReadRequest();
      ReportHeldSignals();
      if (stop_) ContinueStop();
    }
  }

 private:
  using Cause = StopSequence::Cause;
  // A signal that is forwarded to the application unless `muster run` receives it, too.
  struct HeldSignal {
    int number = 0;
    TimePoint received_at;
    bool is_reported = false;
  };

  // Starts the command, and returns 0 or an errno. uv_spawn() is unsuitable, because the command's
  // environment must contain its own PID.
  int Spawn(pid_t supervisor) {
    sigset_t all;
    sigfillset(&all);
    signals_ = signalfd(-1, &all, SFD_NONBLOCK | SFD_CLOEXEC);
    int result[2];  // a successful exec closes it; a failed one writes the errno
    if (signals_ < 0 || pipe2(result, O_CLOEXEC) != 0) return errno;
    if (const int error = death_signal_.Open(app_.stop_signal); error != 0) return error;
    // fork() would run libuv's handler, which closes descriptor numbers that we have reused.
    // _Fork() would not, but it requires glibc 2.34.
    command_ = static_cast<pid_t>(syscall(SYS_clone, SIGCHLD, nullptr, nullptr, nullptr, nullptr));
    if (command_ < 0) return errno;
    if (command_ == 0) Execute(supervisor, result[1]);
    close(result[1]);
    int error = 0;
    if (read(result[0], &error, sizeof error) > 0) waitpid(command_, nullptr, 0);
    close(result[0]);
    return error;
  }

  [[noreturn]] void Execute(pid_t supervisor, int result) const {
    death_signal_.SetTarget(getpid());
    TakeOverFromParent(supervisor);
    if (!app_.notify_socket.empty()) setenv("NOTIFY_SOCKET", app_.notify_socket.c_str(), 1);
    sigprocmask(SIG_SETMASK, &app_.blocked, nullptr);
    const std::vector<char*> arguments = PointersTo(app_.command);
    execvp(arguments[0], arguments.data());
    const int error = errno;
    std::ignore = write(result, &error, sizeof error);
    _exit(runtime::kProgramNotFound);
  }

  void Report(ReaperReport report) const { send(channel_, &report, sizeof report, MSG_NOSIGNAL); }
  // Drops the line if nobody reads standard error, because a blocked write would halt the stop.
  void Print(const std::string& line) const {
    pollfd output = {STDERR_FILENO, POLLOUT, 0};
    if (poll(&output, 1, kWaitForOutputMs) != 0) app_.print(line);
  }
  ProcessTrees Snapshot() const {
    return ReadChildProcesses(command_, app_.port, app_.is_socket_activated);
  }

  void ReadSignals(pid_t supervisor) {
    signalfd_siginfo info;
    for (int i = 0; i < NSIG && read(signals_, &info, sizeof info) == sizeof info; ++i) {
      const int number = static_cast<int>(info.ssi_signo);
      const pid_t sender = static_cast<pid_t>(info.ssi_pid);
      if (number == SIGCHLD || sender == supervisor || sender == getpid()) continue;
      if (number == SIGTERM || number == SIGINT || number == app_.stop_signal) {
        if (stop_signals_.empty()) has_stopped_itself_ = sender == command_;
        stop_signals_.insert(number);
      }
      // Do not forward SIGCONT after a suspension, because the shell resumes the whole group.
      if (number == SIGCONT && DropSuspensions()) continue;
      if (info.ssi_code == SI_KERNEL && IsSuspension(number)) is_suspended_by_terminal_ = true;
      // A signal from the terminal goes to the whole process group.
      if (info.ssi_code == SI_KERNEL || held_.size() == kHeldSignalsMax) continue;
      const TimePoint now = MonotonicNow();
      if (now >= shared_until_[number]) held_.push_back({number, now});
    }
  }

  void ReportHeldSignals() {
    for (HeldSignal& held : held_) {
      if (MonotonicNow() - held.received_at < kSameSignalWithin) return;
      if (!std::exchange(held.is_reported, true)) Report({ReaperReport::kSignalled, held.number});
    }
  }

  void DropSharedSignal(int signal) {
    shared_until_[signal] = MonotonicNow() + kSameSignalWithin;
    std::erase_if(held_, [signal](const HeldSignal& held) { return held.number == signal; });
  }

  // Drops held suspension signals. They also suspend `muster run`, which therefore cannot report
  // that it has received them. Returns true if the process group was suspended.
  bool DropSuspensions() {
    const size_t dropped =
        std::erase_if(held_, [](const HeldSignal& held) { return IsSuspension(held.number); });
    return std::exchange(is_suspended_by_terminal_, false) || dropped > 0;
  }

  // A server that has connections but no listener is already stopping.
  bool IsFinishingRequests() const {
    const ProcessTrees trees = Snapshot();
    return std::ranges::none_of(trees, &ProcessTree::HasListener) &&
           std::ranges::any_of(trees, [](const ProcessTree& tree) {
             return tree.Any(
                 [](const ProcessTree& each) { return each.port != ProcessTree::PortUse::kNone; });
           });
  }

  void RelayHeldSignal(int signal) {
    const auto held = std::ranges::find(held_, signal, &HeldSignal::number);
    if (held == held_.end() || !held->is_reported) return;
    held_.erase(held);
    if (stop_signals_.erase(signal) != 0) has_stopped_itself_ = false;
    if (stop_ || signal != app_.stop_signal) return Forward(signal);
    // A second stop signal could abort the open requests, so this counts as the stop.
    BeginStop(IsFinishingRequests() ? Cause::kGroupSignal : Cause::kRequest, signal);
  }

  void Reap() {
    int status = 0;
    for (pid_t child = 0; (child = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (commands_.erase(child) == 0) continue;
      if (child == command_) waiting_since_ = MonotonicNow();
      const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status) - 128;
      if (!stop_ && sent_to_wrappers_.contains({child, signal})) ReplaceWrapper(signal);
      if (commands_.empty()) {
        Report({ReaperReport::kExited, status});
      } else {
        death_signal_.SetTarget(*commands_.begin());
        Report({ReaperReport::kSupervising, *commands_.begin()});
      }
    }
  }

  // Called when a forwarded signal, such as for a reload, has killed a wrapper script. Sends the
  // signal to the orphaned server, and supervises that server from now on.
  void ReplaceWrapper(int signal) {
    for (const ProcessTree& orphan : Snapshot()) {
      if (!orphan.HasListener() || !commands_.insert(orphan.id).second) continue;
      NoteForwarded(orphan, signal);
      kill(orphan.id, signal);
    }
  }

  void ReadRequest() {
    ReaperRequest request;
    if (recv(channel_, &request, sizeof request, 0) != sizeof request) {
      close(std::exchange(channel_, -1));
      request = {ReaperRequest::kStop, app_.stop_signal};
    }
    switch (request.kind) {
      case ReaperRequest::kForward:
        return Forward(request.signal);
      case ReaperRequest::kReceived:
        return DropSharedSignal(request.signal);
      case ReaperRequest::kRelay:
        return RelayHeldSignal(request.signal);
      case ReaperRequest::kStop:
        return BeginStop(Cause::kRequest, request.signal);
      case ReaperRequest::kStopFromTerminal:
        return BeginStop(Cause::kGroupSignal, request.signal);
      case ReaperRequest::kStopAfterCrash:
        return BeginStop(Cause::kCrash, request.signal);
      case ReaperRequest::kDetach:
        is_done_ = true;
    }
  }

  void Forward(int signal) {
    if (stop_) return stop_->Forward(Snapshot(), signal);
    const ProcessTrees trees = Snapshot();
    for (const ProcessTree& process : trees) {
      if (commands_.contains(process.id)) NoteForwarded(process, signal);
    }
    for (const pid_t command : commands_) kill(command, signal);
  }

  // Records a signal that was sent to a possible wrapper script, for ReplaceWrapper(). A process
  // that has opened the port is the server itself, and its workers must not replace it.
  void NoteForwarded(const ProcessTree& process, int signal) {
    if (process.port == ProcessTree::PortUse::kNone || app_.is_socket_activated) {
      sent_to_wrappers_.insert({process.id, signal});
    }
  }

  void BeginStop(Cause cause, int signal) {
    if (stop_) return;
    // If the reaper received the signal and the command has exited, the whole group received it.
    if (commands_.empty() && stop_signals_.contains(signal)) cause = Cause::kGroupSignal;
    timeout_ =
        cause == Cause::kCrash || has_stopped_itself_ ? app_.crash_timeout : app_.stop_timeout;
    waiting_since_ = MonotonicNow();
    stop_.emplace(
        &commands_, signal, std::min(kFinishTime, timeout_ / 2), [this](pid_t process, int number) {
          if (kill(process, number) == 0 || errno != EPERM) return;
          Print(absl::StrCat("warning: no permission to signal process ", process,
                             "; start 'muster run' as the user of that process, or as root"));
        });
    const ProcessTrees trees = Snapshot();
    NameStoppedJobs(stop_->Begin(trees, cause, MonotonicNow()));
  }

  void NameStoppedJobs(const StopSequence::Processes& jobs) const {
    if (jobs.empty()) return;
    Print(absl::StrCat("stopping ", NameProcesses(jobs),
                       ", which the command left running; to keep a background job running, "
                       "start it with 'setsid'"));
  }

  void ContinueStop() {
    const ProcessTrees trees = Snapshot();
    const TimePoint now = MonotonicNow();
    NameStoppedJobs(stop_->Step(trees, now));
    // The time limit does not apply to the original command, only to the processes that outlive it.
    if (commands_.contains(command_)) return;
    const StopSequence::Processes remaining = stop_->Remaining(trees);
    if (remaining.empty()) {
      if (trees.empty()) WarnOfInvisibleChildren();
      is_done_ = true;
    } else if (now - waiting_since_ >= timeout_) {
      Kill(remaining, now);
    } else if (now - waiting_since_ >= kNameRemainingAfter && !std::exchange(has_named_, true)) {
      Print(absl::StrCat("waiting up to ", FormatDuration(timeout_), " (--stop-timeout) for ",
                         NameProcesses(remaining), " to exit"));
    }
  }

  void WarnOfInvisibleChildren() const {
    siginfo_t exited = {};
    if (waitid(P_ALL, 0, &exited, WEXITED | WNOHANG | WNOWAIT) != 0 || exited.si_pid != 0) return;
    Print(
        "warning: the command has left processes running that /proc does not show, so they cannot "
        "be stopped; mount /proc without hidepid, or start the server with 'exec'");
  }

  void Kill(const StopSequence::Processes& remaining, TimePoint now) {
    for (const ProcessTree* process : remaining) kill(process->id, SIGKILL);
    if (!killed_at_) {
      killed_at_ = now;
      Print(absl::StrCat("warning: killing ", NameProcesses(remaining), ", still running ",
                         FormatDuration(timeout_),
                         " after the command exited; use --stop-timeout to wait longer"));
    } else if (now - *killed_at_ >= kWaitAfterKill) {
      Print("warning: could not kill " + NameProcesses(remaining));
      is_done_ = true;
    }
  }

  const Application& app_;
  int channel_;
  int signals_ = -1;
  runtime::ParentDeathSignal death_signal_;  // signals the command if the reaper itself is killed
  pid_t command_ = 0;
  std::set<pid_t> commands_;  // the running command, or the orphans that have replaced it
  std::set<std::pair<pid_t, int>> sent_to_wrappers_;
  std::vector<HeldSignal> held_;           // oldest first
  std::map<int, TimePoint> shared_until_;  // by signal; see kSameSignalWithin
  std::set<int> stop_signals_;             // those that this process has received and not forwarded
  // Whether the command itself sent the first stop signal, as a script with `trap 'kill 0' EXIT`
  // does when its server dies.
  bool has_stopped_itself_ = false;
  bool is_suspended_by_terminal_ = false;
  std::optional<StopSequence> stop_;
  Duration timeout_;
  TimePoint waiting_since_;  // the command's exit or the start of the stop, whichever was later
  std::optional<TimePoint> killed_at_;
  bool has_named_ = false;
  bool is_done_ = false;
};

}  // namespace

void RunReaper(const Application& application, pid_t supervisor, int channel) {
  // The connection that holds the registration must close when `muster run` dies.
  runtime::CloseOwnDescriptors(channel);
  signal(SIGCHLD, SIG_DFL);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  SetReaperTitle();
  Reaper(&application, channel).Run(supervisor);
  _exit(0);
}

}  // namespace muster::cli
