#include "src/agent/restart_checks.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "src/api/http/listen.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/member/keys/key_settings.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/sockaddr.h"
#include "src/store/disk/data_folder.h"
#include "src/store/disk/durable_file.h"

namespace muster::agent {
namespace {

bool IsSameFile(const std::string& one, const std::string& other) {
  struct stat first {};
  struct stat second {};
  return lstat(one.c_str(), &first) == 0 && lstat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

absl::Status CheckSocketPath(const Settings& wanted, const std::string& running) {
  const std::string& path = wanted.socket_path;
  if (path == running || IsSameFile(path, running)) return absl::OkStatus();
  // If the agent's socket was moved, it may be the one at the new path.
  if (access(running.c_str(), F_OK) != 0 && access(path.c_str(), F_OK) == 0) {
    return absl::OkStatus();
  }
  // The default path is in the data directory, and has a fallback if that is read-only.
  if (!wanted.spare_socket_path.empty()) return absl::OkStatus();
  const std::string directory = std::filesystem::path(path).parent_path().string() + "/";
  const bool will_be_created =
      (wanted.data_dir + "/").starts_with(directory) && access(directory.c_str(), F_OK) != 0;
  return will_be_created ? absl::OkStatus() : api::UnixListener::CheckPath(path);
}

absl::Status TryGossipSocket(int type, const Address& address) {
  const bool is_v6 = !address.is_v4();
  const store::Descriptor fd(socket(is_v6 ? AF_INET6 : AF_INET, type | SOCK_CLOEXEC, 0));
  if (fd.get() >= 0) {
    const int on = 1;
    const int off = 0;
    if (type == SOCK_STREAM) setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (is_v6) setsockopt(fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    const sockaddr_storage local = runtime::ToSockaddr(address, is_v6);
    const socklen_t size = is_v6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
    if (bind(fd.get(), reinterpret_cast<const sockaddr*>(&local), size) == 0) {
      return absl::OkStatus();
    }
  }
  return runtime::BindError(type == SOCK_STREAM ? "TCP" : "UDP", address, -errno, "--bind");
}

// A socket whose address is unchanged is inherited, so it needs no test, even if the host has lost
// that address.
bool IsNew(const Address& wanted, const Address& running) {
  return wanted.is_set() && wanted != running;
}

absl::Status CheckHostHas(const char* flag, const Address& address) {
  if (runtime::CanListenAt(address)) return absl::OkStatus();
  return runtime::BindError("TCP", address, -EADDRNOTAVAIL, flag);
}

}  // namespace

absl::Status CheckNewPaths(const Settings& wanted, const PathsInUse& running) {
  if (wanted.data_dir != running.data_dir) {
    MUSTER_RETURN_IF_ERROR(store::DataFolder::Check(wanted.data_dir, running.lock));
  }
  MUSTER_RETURN_IF_ERROR(CheckSocketPath(wanted, running.socket_path));
  if (wanted.socket_group.empty() || wanted.socket_group == running.socket_group) {
    return absl::OkStatus();
  }
  return api::UnixListener::CheckGroup(wanted.socket_path, wanted.socket_group);
}

absl::Status CheckKeepsEncryption(const member::KeySettings& wanted) {
  // With an explicit `encryption` or key file setting, a missing file cannot turn encryption off.
  if (wanted.encryption || !wanted.is_default_file) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(const member::StartKeys keys, member::ReadKeys(wanted));
  if (!keys.ring.empty()) return absl::OkStatus();
  return Error(errors::kNoSuchFile,
               "there is no file " + wanted.file + ", so a restart would turn encryption off",
               "restore the key file from a backup or another member; to run without encryption, "
               "set 'encryption' to 'off' in the config file, or stop the agent and start it with "
               "--encryption off");
}

absl::Status TryNewListeners(const Settings& wanted, const Settings& running,
                             const PortsInUse& ports) {
  if (IsNew(wanted.bind, running.bind)) {
    MUSTER_RETURN_IF_ERROR(CheckHostHas("--bind", wanted.bind));
    if (wanted.bind.port() != ports.gossip) {
      // Without --bind, the agent starts even if it gets the port only for IPv4.
      const Address needed = wanted.adds_ipv6 ? Address::V4(0, wanted.bind.port()) : wanted.bind;
      MUSTER_RETURN_IF_ERROR(TryGossipSocket(SOCK_DGRAM, needed));
      MUSTER_RETURN_IF_ERROR(TryGossipSocket(SOCK_STREAM, needed));
    }
  }
  const auto try_http = [&](const char* flag, const Address& http) -> absl::Status {
    // Startup replaces the gossip sockets, then the DNS sockets, and then both HTTP sockets. A port
    // that any of them releases is therefore free in time.
    const bool is_released =
        (http.port() == ports.http && wanted.http.address != running.http.address) ||
        (http.port() == ports.consul &&
         wanted.http.consul_address != running.http.consul_address) ||
        (http.port() == ports.gossip && wanted.bind != running.bind) ||
        (http.port() == ports.dns && wanted.dns.address != running.dns.address);
    if (is_released) return CheckHostHas(flag, http);
    Address bound;
    MUSTER_ASSIGN_OR_RETURN(const int listener, api::ListenTcp(http, &bound, -1, flag));
    close(listener);
    return absl::OkStatus();
  };
  if (IsNew(wanted.http.address, running.http.address)) {
    MUSTER_RETURN_IF_ERROR(try_http("--http", wanted.http.address));
  }
  if (!IsNew(wanted.http.consul_address, running.http.consul_address)) return absl::OkStatus();
  return try_http("--consul-http", wanted.http.consul_address);
}

uint16_t PortOfSocket(int fd) {
  sockaddr_storage local{};
  socklen_t size = sizeof local;
  auto* const address = reinterpret_cast<sockaddr*>(&local);
  return getsockname(fd, address, &size) == 0 ? runtime::FromSockaddr(address).port() : 0;
}

}  // namespace muster::agent
