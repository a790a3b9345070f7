#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <utility>

#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"
#include "src/base/time.h"

namespace muster::api {

// Whether the client decides how long this request lasts: an event stream, a held service, a
// query, the stream of queries, or a request with `wait`.
bool IsLong(const Request& request);

// The number of long connections at which this caller gets no further one.
size_t LongMaxFor(const Limits& limits, Caller caller);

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
  // Take can call `drop` to free the slot of this client, instead of failing.
  void AddDroppable(const void* client, std::function<void()> drop) {
    droppable_[client] = std::move(drop);
  }
  void RemoveDroppable(const void* client) { droppable_.erase(client); }
  // The response after Take has failed. Logs the reason, at most once a minute.
  Reply Refuse(Caller caller, TimePoint now);
  size_t taken() const { return taken_; }

 private:
  size_t MaxFor(Caller caller) const { return LongMaxFor(*limits_, caller); }

  const Limits* limits_;
  std::function<bool(const Request&)> would_wait_;
  size_t taken_ = 0;
  std::map<const void*, std::function<void()>> droppable_;
  TimePoint next_log_;
};

}  // namespace muster::api
