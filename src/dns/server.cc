#include "src/dns/server.h"

#include <unistd.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/dns/tcp_listener.h"
#include "src/dns/udp_listener.h"
#include "src/dns/zone.h"

namespace muster::dns {

struct Server::Parts {
  Parts(uv_loop_t* loop, const Settings& settings, Names* names)
      : address(settings.address), zone(settings, names), udp(loop, &zone), tcp(loop, &zone, {}) {}

  Address address;
  Zone zone;
  UdpListener udp;
  TcpListener tcp;
};

Server::Server(uv_loop_t* loop, const Settings& settings, Names* names)
    : parts_(std::make_unique<Parts>(loop, settings, names)) {}

Server::~Server() = default;

absl::Status Server::Open(Sockets taken_over) {
  Address* const at = &parts_->address;
  absl::Status status;
  if (!at->is_loopback()) {
    status =
        Error(errors::kBadSetting, absl::StrCat("cannot serve DNS on ", at->ToString()),
              "it must be a loopback address, because only this host may query the agent",
              "use --dns 127.0.0.1:8600, and let a resolver on this host forward queries to it");
  }
  if (status.ok()) status = parts_->tcp.Open(at, std::exchange(taken_over.tcp, -1));
  if (status.ok()) status = parts_->udp.Open(at, std::exchange(taken_over.udp, -1));
  if (status.ok()) return status;
  for (const int fd : {taken_over.udp, taken_over.tcp}) {
    if (fd >= 0) close(fd);
  }
  Close();
  return status;
}

void Server::SetPaused(bool is_paused) {
  parts_->udp.SetPaused(is_paused);
  parts_->tcp.SetPaused(is_paused);
}

void Server::Close() {
  parts_->udp.Close();
  parts_->tcp.Close();
}

Server::Sockets Server::sockets() const { return {parts_->udp.fd(), parts_->tcp.fd()}; }
Address Server::address() const { return parts_->address; }
const Counters& Server::counters() const { return parts_->zone.counters(); }
size_t Server::tcp_connections() const { return parts_->tcp.connections(); }

}  // namespace muster::dns
