#pragma once

#include <sys/types.h>
#include <uv.h>

#include <cstdint>
#include <string>
#include <vector>

#include "src/runtime/loop/handle.h"
#include "src/runtime/programs/notify_socket.h"

// What systemd offers to the main process of a unit. That is `muster run`, but the program wants
// it.

namespace muster::cli {

// The descriptors of socket activation ($LISTEN_FDS), if they are meant for this process.
std::vector<int> ActivatedSockets();

// Whether one of them has this TCP or UDP port.
bool AnyHasPort(const std::vector<int>& sockets, uint16_t port);

// systemd takes READY=1 and its like only from the main process. So the program sends them here,
// and this process passes them on.
class NotifyRelay {
 public:
  // `manager`: $NOTIFY_SOCKET.
  NotifyRelay(uv_loop_t* loop, const std::string& manager);

  // Returns the $NOTIFY_SOCKET for the program. Empty: there is no manager, or no socket.
  std::string Open();
  // Messages count if they come from this process, or from root or our own user.
  void Trust(pid_t program) { program_ = program; }
  // Passes on what has come until now.
  void Close();

 private:
  // False: there is no message.
  bool PassOne();

  uv_loop_t* loop_;
  const bool has_manager_;
  runtime::NotifySocket manager_;
  int fd_ = -1;
  pid_t program_ = 0;
  runtime::Handle<uv_poll_t> poll_;
};

}  // namespace muster::cli
