#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "src/api/access/certificate.h"
#include "src/api/http/api_limits.h"
#include "src/base/address.h"
#include "src/base/time.h"

namespace muster::api {

// One open connection of a listener.
struct Connection {
  int fd = -1;
  Address source;          // without port; unset on a unix socket
  TimePoint since;         // start of the wait for its next request
  bool has_asked = false;  // it has sent the first line of a request
  bool answering = false;  // its request is complete, and the answer is not
  bool dropped = false;    // shut down; libmicrohttpd closes it soon
  std::shared_ptr<const Certificate> certificate = nullptr;  // of its TLS session
};

// The open connections of one listener. It decides which of them may stay, so that slow clients
// cannot keep others out. Has no clock.
class Connections {
 public:
  // `limits` must outlive this object.
  explicit Connections(const Limits* limits) : limits_(limits) {}

  // Adds a connection. If there are too many, drops the oldest that has not sent a whole request.
  Connection* Add(int fd, const Address& source, TimePoint now);
  // libmicrohttpd is about to close the connection. A client that has sent something else than HTTP
  // gets a 400.
  void Remove(const Connection* connection);
  // The request is complete. Returns 0 if it may be answered, otherwise the limit that is reached.
  // Health checks may always be answered.
  size_t BeginAnswer(Connection* connection, bool is_health_check);
  // The answer is sent. The connection can now wait for its next request.
  void EndAnswer(Connection* connection, TimePoint now);

  // Drops the connections that have not sent a whole request in time.
  void DropLate(TimePoint now);
  // When DropLate has something to do.
  TimePoint NextDeadline() const;
  size_t size() const { return connections_.size(); }

 private:
  // Of one source, or of all with a null pointer. Null if each one is being answered.
  Connection* LongestWaiting(const Address* source) const;

  const Limits* limits_;
  std::vector<std::unique_ptr<Connection>> connections_;
};

}  // namespace muster::api
