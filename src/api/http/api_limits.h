#pragma once

#include <cstddef>

#include "src/base/time.h"

namespace muster::api {

// Limits for clients of the API. A client that exceeds a limit gets an error at once.
struct Limits {
  // Requests per listener that are answered at the same time. Further requests get 429. Health
  // checks are always answered.
  size_t requests_max = 128;
  // The same for one IP address. A unix socket has none.
  size_t source_requests_max = 64;
  // Open connections above these two limits. They keep places for health checks. A further
  // connection replaces the one that has waited longest without sending a whole request.
  size_t spare_connections = 32;
  // Time to send a whole request, counted from the connection or from the last answer. Then the
  // connection is closed.
  Duration request_for = Duration::Seconds(5);
  // Event streams of the agent. Further requests get 429.
  size_t streams_max = 32;
  // Clients that hold a service of this host. Further requests get 429.
  size_t holds_max = 64;
  // Blocking reads (`wait`) of the agent. Further requests get 429.
  size_t waiters_max = 64;
  // The target and the header fields together, and the body. A larger request gets 413. In JSON,
  // the payload of a user event can have six times its size.
  size_t header_bytes_max = 8 * 1024;
  size_t body_bytes_max = 400 * 1024;
  // Longest `wait`. A longer value is reduced to this.
  Duration wait_max = Duration::Seconds(600);
  // Time for all requests together in one turn of the loop. The rest is done in later turns.
  Duration slice = Duration::Millis(3);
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

}  // namespace muster::api
