#pragma once

#include <uv.h>

#include <cstddef>
#include <memory>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/dns/counters.h"
#include "src/dns/names.h"
#include "src/dns/settings.h"

namespace muster::dns {

// Serves DNS over UDP and TCP on the event loop, which it does not wake while idle. It can be
// destroyed at any time except from a method of Names. The loop must then run one more iteration to
// release the handles.
class Server {
 public:
  struct Sockets {
    int udp = -1;
    int tcp = -1;
  };

  // `names` must outlive the server.
  Server(uv_loop_t* loop, const Settings& settings, Names* names);
  ~Server();

  // Listens at the configured address. Takes ownership of the inherited sockets in `taken_over`,
  // even on failure: it reuses those bound to that address, and replaces the others.
  absl::Status Open(Sockets taken_over);
  // Pauses or resumes serving, even before Open(). While the server is paused, datagrams and new
  // connections queue in the kernel.
  void SetPaused(bool is_paused);
  // Closes the sockets and all connections, but does not reset the counters.
  void Close();

  // Returns the sockets to hand over in a restart, or -1 for each if closed. The server still owns
  // and uses them, so a failed restart needs no cleanup.
  Sockets sockets() const;
  Address address() const;  // returns the listening address, which has the actual port after Open()
  const Counters& counters() const;
  size_t tcp_connections() const;

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace muster::dns
