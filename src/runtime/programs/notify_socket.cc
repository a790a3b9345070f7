#include "src/runtime/programs/notify_socket.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>

namespace muster::runtime {
namespace {

constexpr uint64_t kNotifyAgainMs = 50;
// Bounds the queue, in case the service manager stops reading.
constexpr size_t kNotificationsMax = 256;

}  // namespace

std::string NotifySocket::NameOfManager() {
  const char* const name = std::getenv("NOTIFY_SOCKET");
  return name != nullptr ? name : "";
}

void NotifySocket::Send(std::string text, std::vector<int> files) {
  waiting_.push_back({std::move(text), std::move(files)});
  Flush();
  if (waiting_.size() > kNotificationsMax) DropFirst();
}

void NotifySocket::Flush() {
  while (!waiting_.empty() && TrySend(waiting_.front())) DropFirst();
  if (waiting_.empty()) return Close();
  if (!retry_.is_active()) retry_.Repeat(kNotifyAgainMs, [this] { Flush(); });
}

bool NotifySocket::TrySend(const Message& message) const {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const bool is_name = name_.starts_with('/') || name_.starts_with('@');
  if (!is_name || name_.size() > sizeof address.sun_path) return true;
  std::memcpy(address.sun_path, name_.data(), name_.size());
  // An abstract name begins with a zero byte. Its end is given by the address length.
  if (name_[0] == '@') address.sun_path[0] = '\0';
  iovec data = {const_cast<char*>(message.text.data()), message.text.size()};
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name_.size());
  msghdr header = {&address, size, &data, 1, nullptr, 0, 0};
  const size_t file_bytes = message.files.size() * sizeof(int);
  std::vector<char> control(CMSG_SPACE(file_bytes));
  if (file_bytes > 0) {
    const cmsghdr rights = {CMSG_LEN(file_bytes), SOL_SOCKET, SCM_RIGHTS};
    std::memcpy(control.data(), &rights, sizeof rights);
    std::memcpy(control.data() + CMSG_LEN(0), message.files.data(), file_bytes);
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return false;
  const bool is_full = sendmsg(fd, &header, MSG_NOSIGNAL) < 0 && errno == EAGAIN;
  close(fd);
  return !is_full;
}

void NotifySocket::DropFirst() {
  for (const int file : waiting_.front().files) close(file);
  waiting_.pop_front();
}

void NotifySocket::Close() {
  while (!waiting_.empty()) DropFirst();
  retry_.Stop();
}

}  // namespace muster::runtime
