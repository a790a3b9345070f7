#include "src/cli/ask/agent_process.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/runtime/programs/process_groups.h"

namespace muster::cli {
namespace {

constexpr std::string_view kSocketScheme = "unix:";
constexpr int kPeerPidfd = 77;   // SO_PEERPIDFD of Linux 6.5, which older headers lack
constexpr int kPidfdOpen = 434;  // likewise SYS_pidfd_open of Linux 5.3

// Returns the path of the agent's Unix socket, or "" if it has none that this command can use.
std::string LocalSocketOfAgent(Context& context) {
  const std::string& given = context.transport.url();
  if (given.starts_with(kSocketScheme)) return given.substr(kSocketScheme.size());
  const auto status = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (!status.ok()) return "";
  for (const std::string& url : status->api) {
    absl::StatusOr<api::Client> client = api::Client::Create(url);
    if (!url.starts_with(kSocketScheme) || !client.ok()) continue;
    // Compare host ids, because a remote agent and the local one may use the same socket path.
    const auto response = client->Call("GET", kStatusPath, "", Duration::Seconds(1));
    if (!response.ok()) continue;
    const auto local = api::ReadAnswer<api::StatusAnswer>(response->body);
    if (local && local->id == status->id) return url.substr(kSocketScheme.size());
  }
  return "";
}

std::string ArgumentsOfProcess(pid_t process) {
  std::ostringstream text;
  text << std::ifstream("/proc/" + std::to_string(process) + "/cmdline").rdbuf();
  return text.str();
}

bool CanAwaitProcess(pid_t process) {
  const std::string arguments = ArgumentsOfProcess(process);
  if (arguments.empty()) return true;  // hidden by /proc, as with hidepid
  // The listener can be a proxy, such as ssh, which does not exit with the agent.
  if (!arguments.contains(std::string_view("\0agent\0", 7))) return false;
  // When the main command of a container exits, the kernel kills the container's other processes.
  // Process 1 is that command, or an init process that has it as its last arguments.
  return !ArgumentsOfProcess(1).ends_with(arguments);
}

bool DescendsFromInit(pid_t process) {
  while (process > 1) process = runtime::ParentOf(process);
  return process == 1;
}

// Whether an ancestor of the process has a second child, which can keep that ancestor running.
bool RunsBesideOtherJobs(pid_t process) {
  for (pid_t parent; (parent = runtime::ParentOf(process)) > 0; process = parent) {
    std::ifstream children(absl::StrCat("/proc/", parent, "/task/", parent, "/children"));
    for (pid_t child = 0; children >> child;) {
      if (child != process) return true;
    }
  }
  return false;
}

// Whether the process is, or may be, blocked until a child exits. This is false for an application
// that the container's entrypoint script has started with exec.
bool WaitsForChild(pid_t process) {
  std::string function;
  std::ifstream(absl::StrCat("/proc/", process, "/wchan")) >> function;
  return function.empty() || function == "0" || function.starts_with("do_wait") ||
         function.contains("sigsuspend");
}

// Whether the agent's exit may stop the container, and thereby kill this command. PID 1 can be a
// script that waits for the agent, but not for a command that was started with `docker exec`.
// Returns false for a script if other jobs keep the container running, because the script's next
// step may rely on the agent having exited.
bool MayEndContainer(pid_t agent, bool is_in_script) {
  if (is_in_script && RunsBesideOtherJobs(agent)) return false;
  std::string init;
  std::ifstream("/proc/1/comm") >> init;
  const bool outlives_children =
      init == "systemd" || init == "supervisord" || init == "sleep" || init == "tail";
  return !outlives_children && DescendsFromInit(agent) && !DescendsFromInit(getpid()) &&
         WaitsForChild(runtime::ParentOf(agent));
}

// Returns 0 if the process is outside this PID namespace, and -1 after an error.
pid_t PeerProcess(int connection) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 ? peer.pid : -1;
}

int OpenPeerProcess(int connection, pid_t peer) {
  if (peer < 0 || (peer > 0 && !CanAwaitProcess(peer))) return -1;
  if (peer > 0) return static_cast<int>(syscall(kPidfdOpen, peer, 0));
  int pidfd = -1;
  socklen_t size = sizeof pidfd;
  return getsockopt(connection, SOL_SOCKET, kPeerPidfd, &pidfd, &size) == 0 ? pidfd : -1;
}

}  // namespace

AgentProcess::AgentProcess(Context& context) {
  const std::string path = LocalSocketOfAgent(context);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof address.sun_path) return;
  path.copy(address.sun_path, path.size());
  const int connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (connection < 0) return;
  const bool is_connected =
      connect(connection, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  const pid_t agent = is_connected ? PeerProcess(connection) : -1;
  pidfd_ = OpenPeerProcess(connection, agent);
  close(connection);
  const bool is_in_script = getppid() != 0;
  if (pidfd_ < 0 || !MayEndContainer(agent, is_in_script)) return;
  const auto status = Ask<api::StatusAnswer>(context, "GET", kStatusPath);
  if (status.ok()) lock_.emplace(status->data_folder.path);
  if (!lock_ || !lock_->is_active()) close(std::exchange(pidfd_, -1));
}

AgentProcess::~AgentProcess() {
  if (pidfd_ >= 0) close(pidfd_);
}

bool AgentProcess::AwaitExit(Duration limit) const {
  if (pidfd_ < 0) return true;
  pollfd exited = {pidfd_, POLLIN, 0};
  // The release of a lock raises no event, so it has to be polled.
  const int64_t step_ms = lock_ ? 5 : INT_MAX;
  int64_t left_ms = limit.millis_ceil();
  do {
    if (poll(&exited, 1, static_cast<int>(std::min(left_ms, step_ms))) > 0) return true;
    if (lock_ && lock_->IsReleased()) return true;
    left_ms -= step_ms;
  } while (left_ms > 0);
  return false;
}

}  // namespace muster::cli
