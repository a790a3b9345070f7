#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/api/context/call.h"
#include "src/api/context/lazy_answer.h"
#include "src/api/offer/audience.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/queries.h"
#include "src/api/schema/json.h"
#include "src/base/ids.h"
#include "src/base/time.h"

namespace muster::api {

// Reads the `timeout` of a query. `text` can be null.
absl::StatusOr<Duration> ParseQueryTimeout(const Context& context, const std::string* text,
                                           const ErrorCode& code);

// 429, with Retry-After.
Reply TooManyQueries(const Error& error);

// One query of this agent, from the choice of its members to the last byte of its answer. It keeps
// the results as they came, and makes their JSON only when the client reads.
class QueryRun : public LazyAnswer {
 public:
  struct Order {
    Audience audience;
    std::string name;
    std::string payload;
    Duration timeout;
    bool is_stream = false;  // a line for each result as it comes; else one object at the end
  };

  // Answers the call, later. The run ends with its exchange.
  static Outcome Start(Call& call, const std::shared_ptr<QueryRun>& run);

  void Beat() final;
  void End() final;

 protected:
  QueryRun(Context& context, List* open, const Call& call, Order order);

  // The JSON of one member. `at`: when its result came.
  virtual Json RowJson(const Listed& member, core::QueryResult result, TimePoint at) = 0;
  // The JSON around the rows, in which they are the empty list `rows_key()`. The fields after that
  // list are taken when all rows are made.
  virtual Json FrameJson() const = 0;
  virtual std::string rows_key() const = 0;
  // The query has begun for these members, of which `up` are asked.
  virtual void OnBegin(size_t members, size_t up) = 0;
  virtual void OnResult(const core::QueryResult& result) = 0;

  const Backend& backend() const { return backend_; }
  const Order& order() const { return order_; }
  TimePoint began() const { return began_; }
  // Why the list of members may be wrong, at the end of the query or at its beginning.
  IfSet<std::string> warning() const;

 private:
  enum class Stage : uint8_t { kAsking, kEnded, kCut, kWritten };
  struct Result {
    core::QueryResult result;
    TimePoint at;
  };

  // True: the query has begun, or the client has its error.
  bool Choose();
  absl::Status Begin();
  void Take(size_t index, core::QueryResult result);
  void Finish();
  std::string NextPiece() final;
  bool is_complete() const final;
  std::string RowText(size_t index);
  std::string NextLine();
  std::string NextPartOfObject();

  std::weak_ptr<QueryRun> self_;
  Context& context_;
  const Backend& backend_;
  Order order_;
  std::vector<Listed> members_;                     // by name
  std::vector<Result> results_;                     // of `members_`
  std::vector<std::pair<HostId, uint32_t>> asked_;  // by id, with the index in `members_`
  std::deque<uint32_t> unsent_;                     // in a stream
  size_t parts_ = 0;                                // of the one object, that are made
  Stage stage_ = Stage::kAsking;
  TimePoint began_;
  std::string warning_;
  Queries::Handle handle_;
};

}  // namespace muster::api
