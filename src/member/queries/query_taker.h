#pragma once

#include <cstdint>
#include <functional>

#include "src/core/node.h"
#include "src/member/model/queries.h"

namespace muster::member {

// A query responder that is registered for the lifetime of the member, such as the agent's
// handlers. QueryHub calls it on the event loop, so it must not block.
class QueryTaker {
 public:
  // Sends the response to a query. The status must be kAnswered or kFailed. The call is ignored if
  // a response was already sent, or if Drop() has cancelled the query.
  using Reply = std::function<void(core::QueryResult result)>;

  virtual ~QueryTaker() = default;

  // Offers an incoming query to this responder, which returns false to decline it. If it returns
  // true, it must call `reply`, now or later.
  virtual bool Take(const model::Queries::Incoming& query, Reply reply) = 0;
  // Cancels an accepted query, because its response is no longer needed.
  virtual void Drop(uint64_t id) = 0;
};

}  // namespace muster::member
