#include "src/cli/run/systemd.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/runtime/sockaddr.h"

namespace muster::cli {
namespace {

constexpr int kFirstActivated = 3;          // sd_listen_fds(3)
constexpr size_t kFilesInMessageMax = 253;  // SCM_MAX_FD of the kernel
constexpr int kMessagesInTurnMax = 64;

int NumberIn(const char* variable) {
  const char* const text = std::getenv(variable);
  int number = 0;
  return text != nullptr && absl::SimpleAtoi(text, &number) ? number : 0;
}

// Removes MAINPID=, which would make systemd signal the application directly, before the service
// has been drained.
std::string WithoutMainProcess(absl::string_view message) {
  std::vector<absl::string_view> lines = absl::StrSplit(message, '\n');
  std::erase_if(lines, [](absl::string_view line) { return absl::StartsWith(line, "MAINPID"); });
  return absl::StrJoin(lines, "\n");
}

}  // namespace

std::vector<int> ActivatedSockets() {
  std::vector<int> sockets;
  if (NumberIn("LISTEN_PID") != getpid()) return sockets;
  const int count = std::min(NumberIn("LISTEN_FDS"), getdtablesize());
  sockets.reserve(static_cast<size_t>(std::max(count, 0)));
  for (int i = 0; i < count; ++i) sockets.push_back(kFirstActivated + i);
  return sockets;
}

bool AnyHasPort(const std::vector<int>& sockets, uint16_t port) {
  return std::any_of(sockets.begin(), sockets.end(), [port](int fd) {
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    auto* const address = reinterpret_cast<sockaddr*>(&own);
    return getsockname(fd, address, &size) == 0 && own.ss_family != AF_UNIX &&
           runtime::FromSockaddr(address).port() == port;
  });
}

NotifyRelay::NotifyRelay(uv_loop_t* loop, const std::string& manager)
    : loop_(loop), has_manager_(!manager.empty()), manager_(loop, manager) {}

std::string NotifyRelay::Open() {
  if (has_manager_) fd_ = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd_ < 0 || poll_.Open(this, uv_poll_init, loop_, fd_) != 0) return "";
  const int on = 1;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  socklen_t size = sizeof address;
  auto* const name = reinterpret_cast<sockaddr*>(&address);
  // Binding without a name makes the kernel choose an abstract address, which the application can
  // reach even if it changes its user.
  if (setsockopt(fd_, SOL_SOCKET, SO_PASSCRED, &on, sizeof on) != 0 ||
      bind(fd_, name, sizeof address.sun_family) != 0 || getsockname(fd_, name, &size) != 0) {
    return "";
  }
  uv_poll_start(poll_.get(), UV_READABLE, [](uv_poll_t* poll, int, int) {
    static_cast<NotifyRelay*>(poll->data)->RelayOneMessage();
  });
  return "@" + std::string(address.sun_path + 1, size - offsetof(sockaddr_un, sun_path) - 1);
}

bool NotifyRelay::RelayOneMessage() {
  char text[4096];  // systemd's limit for one notification
  alignas(cmsghdr) char
      control[CMSG_SPACE(sizeof(ucred)) + CMSG_SPACE(sizeof(int) * kFilesInMessageMax)];
  iovec data = {text, sizeof text};
  msghdr header = {nullptr, 0, &data, 1, control, sizeof control, 0};
  const ssize_t size = recvmsg(fd_, &header, MSG_CMSG_CLOEXEC);
  if (size < 0) return false;
  bool is_trusted = false;
  std::vector<int> files;
  for (cmsghdr* part = CMSG_FIRSTHDR(&header); part != nullptr; part = CMSG_NXTHDR(&header, part)) {
    if (part->cmsg_type == SCM_RIGHTS) {
      files.resize((part->cmsg_len - CMSG_LEN(0)) / sizeof(int));
      std::memcpy(files.data(), CMSG_DATA(part), files.size() * sizeof(int));
    } else if (part->cmsg_type == SCM_CREDENTIALS) {
      ucred sender{};
      std::memcpy(&sender, CMSG_DATA(part), sizeof sender);
      is_trusted = sender.pid == program_ || sender.uid == 0 || sender.uid == getuid();
    }
  }
  std::string message = WithoutMainProcess({text, static_cast<size_t>(size)});
  if (is_trusted && !message.empty()) {
    manager_.Send(std::move(message), std::move(files));
  } else {
    for (const int file : files) close(file);
  }
  return true;
}

void NotifyRelay::Close() {
  if (fd_ < 0) return;
  for (int i = 0; i < kMessagesInTurnMax && RelayOneMessage(); ++i) {
  }
  manager_.Close();
  poll_.Close();
  close(std::exchange(fd_, -1));
}

}  // namespace muster::cli
