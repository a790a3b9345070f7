#pragma once

#include <cstddef>
#include <functional>
#include <utility>

#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"

namespace muster::api {

// Whether the client decides how long this request lasts: an event stream, a held service, a
// query, the stream of queries, or a request with `wait`.
bool IsLong(const Request& request);

// Counts the long connections of all listeners. The last twelfth of the places is for the agent's
// user and root. The twelfth before it is also for the other users of the unix socket.
class LongPlaces {
 public:
  // `limits` must outlive this object.
  explicit LongPlaces(const Limits* limits,
                      std::function<bool(const Request&)> would_wait = nullptr)
      : limits_(limits), would_wait_(std::move(would_wait)) {}

  // Whether this short request would rather wait now. Without a place, it is answered at once.
  bool WouldWait(const Request& request) const { return would_wait_ && would_wait_(request); }
  // False if there is no place for this caller.
  bool Take(Caller caller);
  void Release() { --taken_; }
  // The answer after Take has failed.
  Reply Refusal(Caller caller) const;
  size_t taken() const { return taken_; }

 private:
  size_t MaxFor(Caller caller) const;

  const Limits* limits_;
  std::function<bool(const Request&)> would_wait_;
  size_t taken_ = 0;
};

}  // namespace muster::api
