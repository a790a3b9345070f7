#pragma once

#include <sys/types.h>
#include <uv.h>

#include <cstdint>
#include <string>
#include <vector>

#include "src/runtime/loop/handle.h"
#include "src/runtime/programs/notify_socket.h"

// systemd offers socket activation and sd_notify to a unit's main process, which is `muster run`.
// This file extends these two features to the supervised application.

namespace muster::cli {

// Returns the socket activation descriptors ($LISTEN_FDS), if they are meant for this process.
std::vector<int> ActivatedSockets();

// Returns whether one of `sockets` is bound to this TCP or UDP port.
bool AnyHasPort(const std::vector<int>& sockets, uint16_t port);

// Relays the application's sd_notify messages, such as READY=1, because systemd accepts them only
// from the main process. After Open, the caller must call Close to release the socket.
class NotifyRelay {
 public:
  // `manager` is the address of systemd's socket, from $NOTIFY_SOCKET.
  NotifyRelay(uv_loop_t* loop, const std::string& manager);

  // Opens the relay socket, and returns the $NOTIFY_SOCKET for the application. Returns an empty
  // string if `manager` was empty or the socket cannot be opened.
  std::string Open();
  // Accepts sd_notify messages from the process `program`. Messages from root and from the user of
  // `muster run` are always accepted.
  void Trust(pid_t program) { program_ = program; }
  // Relays the pending messages, and closes the socket.
  void Close();

 private:
  // Reads one message, and relays it if its sender is trusted. Returns false if none is pending.
  bool RelayOneMessage();

  uv_loop_t* loop_;
  const bool has_manager_;
  runtime::NotifySocket manager_;
  int fd_ = -1;
  pid_t program_ = 0;
  runtime::Handle<uv_poll_t> poll_;
};

}  // namespace muster::cli
