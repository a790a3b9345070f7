#pragma once

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"
#include "src/base/address.h"
#include "src/base/time.h"

namespace muster::api {

// The other side of a connection.
struct Peer {
  Caller caller = Caller::kOwner;
  Address source = {};  // without port; unset on a unix socket
  pid_t process = 0;    // only on a unix socket
};

// Returns whether the request is long-lived, which means that the client controls its duration: an
// event stream, a service registration that lasts as long as its connection (`hold`), a query, the
// stream of incoming queries, a request with `wait`, or a blocking query of a Consul client.
bool IsLong(const Request& request);

// Returns the number of open long-lived requests at which new ones from this caller are rejected.
size_t MaxLongRequestsFor(const Limits& limits, Caller caller);

// Limits the number of concurrent long-lived requests (see IsLong) across all listeners; each
// request occupies one slot. So that remote clients cannot lock out local ones, a twelfth of the
// slots is reserved for the agent's user and root, and another twelfth for any user of the Unix
// socket. A caller that finds no free slot may get one from Limits::long_reserve. Each successful
// Take() must be paired with a Release().
class LongPlaces {
 public:
  // `limits` must outlive this object.
  explicit LongPlaces(const Limits* limits,
                      std::function<bool(const Request&)> would_wait = nullptr)
      : limits_(limits), would_wait_(std::move(would_wait)) {}

  // Returns whether this normally short request should wait until the member or service list is
  // synchronized. Waiting needs a long-lived request slot; if none is free, the request is served
  // immediately.
  bool WouldWait(const Request& request) const { return would_wait_ && would_wait_(request); }
  // Acquires a slot for a long-lived request. Returns false if none is available to `peer`.
  bool Take(const Peer& peer, const Request& request);
  void Release(const Peer& peer);
  // Marks `client` as evictable: if no slot is free, Take may call `drop` to disconnect it.
  void AddDroppable(const void* client, std::function<void()> drop) {
    droppable_[client] = std::move(drop);
  }
  void RemoveDroppable(const void* client) { droppable_.erase(client); }
  // Returns the error response for a failed Take. Logs the reason, at most once a minute.
  Reply Refuse(Caller caller, TimePoint now);
  // Names the clients with the most slots, such as "process 7 (app) holds 1100".
  std::string DescribeTopClients() const;
  size_t taken() const { return regular_ + reserved_; }

 private:
  // A client is a process on a Unix socket, and an IP address over TCP.
  using Client = std::pair<Address, pid_t>;
  struct Slots {
    size_t all = 0;
    size_t reserved = 0;
  };

  size_t ReserveFor(const Peer& peer, const Request& request) const;
  size_t MaxFor(Caller caller) const { return MaxLongRequestsFor(*limits_, caller); }

  const Limits* limits_;
  std::function<bool(const Request&)> would_wait_;
  size_t regular_ = 0;
  size_t reserved_ = 0;
  std::map<Client, Slots> clients_;
  std::map<const void*, std::function<void()>> droppable_;
  TimePoint next_log_;
};

}  // namespace muster::api
