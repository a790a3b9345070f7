#pragma once

#include <cstdint>
#include <functional>

#include "src/core/node.h"
#include "src/member/model/queries.h"

namespace muster::member {

// Answers some queries, for as long as the member runs.
class QueryTaker {
 public:
  // Takes kAnswered or kFailed. Without effect after the first time, and after Drop().
  using Reply = std::function<void(core::QueryResult result)>;

  virtual ~QueryTaker() = default;

  // False: the query is not for this taker. Otherwise it calls `reply`, now or later.
  virtual bool Take(const model::Queries::Incoming& query, Reply reply) = 0;
  // Nobody waits for the answer to a taken query any more.
  virtual void Drop(uint64_t id) = 0;
};

}  // namespace muster::member
