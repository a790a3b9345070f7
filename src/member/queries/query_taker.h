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
  // Sends the result, which must be kAnswered or kFailed. A second call does nothing, and neither
  // does a call after Drop().
  using Reply = std::function<void(core::QueryResult result)>;

  virtual ~QueryTaker() = default;

  // Returns false to decline the query. Otherwise the responder must call `reply`, now or later.
  virtual bool Take(const model::Queries::Incoming& query, Reply reply) = 0;
  // Cancels an accepted query, because its response is no longer needed.
  virtual void Drop(uint64_t id) = 0;
};

}  // namespace muster::member
