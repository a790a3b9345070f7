#include "src/agent/start/service_manager.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdlib>
#include <cstring>

namespace muster::agent {

bool HasServiceManager() { return std::getenv("NOTIFY_SOCKET") != nullptr; }

bool NotifyServiceManager(std::string_view state) {
  const char* name = std::getenv("NOTIFY_SOCKET");
  return name != nullptr && NotifySocket(name, state);
}

bool NotifySocket(const std::string& socket_name, std::string_view state) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (socket_name.size() < 2 || socket_name.size() > sizeof address.sun_path ||
      (socket_name[0] != '/' && socket_name[0] != '@')) {
    return false;
  }
  std::memcpy(address.sun_path, socket_name.data(), socket_name.size());
  // An abstract name begins with a zero byte. Its end is given by the address length.
  if (socket_name[0] == '@') address.sun_path[0] = '\0';
  const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return false;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_name.size());
  const ssize_t sent = sendto(fd, state.data(), state.size(), MSG_NOSIGNAL,
                              reinterpret_cast<const sockaddr*>(&address), size);
  close(fd);
  return sent == static_cast<ssize_t>(state.size());
}

bool IsStandardErrorTheJournal() {
  // DEVICE:INODE. A child whose standard error goes elsewhere inherits the variable, too.
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat own = {};
  return stream != nullptr && fstat(STDERR_FILENO, &own) == 0 &&
         std::to_string(own.st_dev) + ":" + std::to_string(own.st_ino) == stream;
}

}  // namespace muster::agent
