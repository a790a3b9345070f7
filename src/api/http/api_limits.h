#pragma once

#include <cstddef>

#include "src/api/schema/shared_limits.h"
#include "src/base/time.h"

namespace muster::api {

// Limits for clients of the API.
struct Limits {
  // Short requests per listener that are answered at the same time. Further requests wait in a
  // queue. Health checks and /metrics never wait.
  size_t requests_max = 128;
  // The same for one IP address. A unix socket has none.
  size_t source_requests_max = 64;
  // Further short requests, only for commands of the agent's user and root.
  size_t operator_requests = 16;
  // Time in that queue. Then the request gets 429.
  Duration queue_for = Duration::Seconds(2);
  // Open connections per listener above these limits, without the long ones. The queue can take
  // half of them. A further connection replaces the one that has waited longest without sending a
  // whole request.
  size_t spare_connections = 1024;
  // Time to send a whole request, counted from the connection or, on a reused connection, from the
  // request's first line. Then the connection is closed.
  Duration request_for = Duration::Seconds(5);
  // Long connections of all listeners together: event streams, held services, and requests with
  // `wait`. Further ones get 429. LongPlaces keeps some of them for the users of the unix socket.
  size_t long_max = 1200;
  // Further long connections, so that a client that leaks them cannot lock out the others. They are
  // only for held services, and for clients that have fewer than `reserve_client_max`.
  size_t long_reserve = 400;
  size_t reserve_client_max = 32;
  // If the process may open too few files for these numbers: how many. Otherwise 0.
  size_t scarce_descriptors = 0;
  // The target and the header fields together, and the body. A larger request gets 413. In JSON,
  // the payload of a user event can have six times its size.
  size_t header_bytes_max = 8 * 1024;
  size_t body_bytes_max = kBodyBytesMax;
  // The body of a request that may send a large value, and how many such bodies a listener holds
  // at the same time. Further ones get 429.
  size_t large_body_bytes_max = size_t{6160} * 1024;
  size_t large_bodies_max = 4;
  // Longest `wait`. A longer value is reduced to this.
  Duration wait_max = kWaitMax;
  // Time for all requests together in one turn of the loop. The rest is done in later turns.
  Duration slice = Duration::Millis(3);
  // Streams write in rounds. A round lasts so long for each stream that writes in it.
  Duration round_per_stream = Duration::Micros(150);
  // Time for one request, without its time in the queue. A request that needs more gets 503.
  Duration work_max = Duration::Seconds(1);
  // Interval of heartbeats on silent streams, and of checks for disconnected clients.
  Duration heartbeat = Duration::Seconds(10);
  // A client that does not read its answer is disconnected after this time.
  Duration idle_timeout = Duration::Seconds(30);
  // Probes that one reachability check runs at the same time.
  size_t reachability_parallel = 64;
  // Reachability checks at the same time. Further requests get 429.
  size_t checks_max = 4;
  // Requests for rows of the datastore at the same time. Further requests get 429.
  size_t presence_calls_max = 8;
  // How long a leaving agent waits until its clients have their answers.
  Duration leave_answer_for = Duration::Seconds(2);
  // How long a closing server waits until its last answers are sent.
  Duration close_for = Duration::Millis(500);
};

// How long a connection may be idle between two requests, unless a new one needs its slot. It is
// longer than the usual polling intervals.
inline constexpr Duration kKeepAlive = Duration::Seconds(75);

// With so many file descriptors, an agent keeps all these limits.
inline constexpr size_t kDescriptorsWanted = 8192;

// Lowers the numbers of connections, so that the rest of the agent keeps enough of `descriptors`.
Limits FitToDescriptors(Limits limits, size_t descriptors, size_t listeners);

}  // namespace muster::api
