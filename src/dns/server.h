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

// The agent's DNS server, which resolves service and member names over UDP and TCP. It runs on the
// given event loop, and causes no wakeups while idle. It can be destroyed at any time, except
// during one of its calls to Names. The loop must then run once more to free the libuv handles.
class Server {
 public:
  struct Sockets {
    int udp = -1;
    int tcp = -1;
  };

  // `names` must outlive the server.
  Server(uv_loop_t* loop, const Settings& settings, Names* names);
  ~Server();

  // Starts listening at the configured address. `taken_over` holds any sockets inherited across an
  // agent restart. The server takes ownership of these sockets even on failure, and reuses each one
  // that is bound to the configured address.
  absl::Status Open(Sockets taken_over);
  // Pauses or resumes serving, even before Open(). While the server is paused, datagrams and new
  // connections queue in the kernel.
  void SetPaused(bool is_paused);
  // Closes the sockets and all connections, but does not reset the counters.
  void Close();

  // Returns the listening sockets, so that a restarting agent can pass them to its successor. They
  // are -1 if the server is closed. The server still owns and uses the sockets, so a failed restart
  // needs no cleanup.
  Sockets sockets() const;
  Address address() const;  // returns the listening address, which has the actual port after Open()
  const Counters& counters() const;
  size_t tcp_connections() const;

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace muster::dns
