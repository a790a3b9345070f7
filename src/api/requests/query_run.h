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

// Parses the `timeout` of a query. If `text` is null, returns the default for the cluster's size.
// An invalid timeout is reported with the error code `code`.
absl::StatusOr<Duration> ParseQueryTimeout(const Context& context, const std::string* text,
                                           const ErrorCode& code);

// Returns the 429 response for `error`, with a Retry-After header.
Reply TooManyQueries(const Error& error);

// Executes one outgoing query: it selects the members, collects their results and writes the HTTP
// response. Results are converted to JSON only as the client reads them, so a large response does
// not block the event loop. Subclasses define the JSON, and callers must pass the object to Start.
class QueryRun : public LazyAnswer {
 public:
  struct Order {
    Audience audience;
    std::string name;
    std::string payload;
    Duration timeout;
    // If true, each member's result is sent as a JSON line when it arrives. Otherwise, all results
    // are sent in one JSON object when the query ends.
    bool is_stream = false;
  };

  // Starts the query, and responds to `call` asynchronously. The query is cancelled when the HTTP
  // exchange ends.
  static Outcome Start(Call& call, const std::shared_ptr<QueryRun>& run);

  void Beat() final;
  void End() final;

 protected:
  QueryRun(Context& context, List* open, const Call& call, Order order);

  // Returns the JSON for one member's result, which arrived at time `at`.
  virtual Json RowJson(const Listed& member, core::QueryResult result, TimePoint at) = 0;
  // Returns the top-level JSON object of the response, with an empty list under `rows_key()` in
  // place of the results. It is called again after the last RowJson(), so the fields that follow
  // that list can contain totals.
  virtual Json FrameJson() const = 0;
  virtual std::string rows_key() const = 0;
  // Called when the query starts. `members` is the number of selected members, and `up` is how many
  // of them are up and therefore receive the query.
  virtual void OnBegin(size_t members, size_t up) = 0;
  virtual void OnResult(const core::QueryResult& result) = 0;

  const Backend& backend() const { return backend_; }
  const Order& order() const { return order_; }
  TimePoint began() const { return began_; }
  // Returns the agent's warning that its member list may be stale, if it had one when the query
  // started or ended. The query may then have missed some members.
  IfSet<std::string> warning() const;

 private:
  enum class Stage : uint8_t { kAsking, kEnded, kCut, kWritten };
  struct Result {
    core::QueryResult result;
    TimePoint at;
  };

  // Does one step of member selection. Returns true once the query has started or an error response
  // has been sent.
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
  std::vector<Listed> members_;  // the selected members, sorted by name
  std::vector<Result> results_;  // one result for each entry of `members_`
  // The host id of each queried member and its index in `members_`, sorted by host id.
  std::vector<std::pair<HostId, uint32_t>> asked_;
  std::deque<uint32_t> unsent_;  // the indexes in `results_` that are waiting to be streamed
  size_t parts_ = 0;             // counts the calls to NextPartOfObject
  Stage stage_ = Stage::kAsking;
  TimePoint began_;
  std::string warning_;
  Queries::Handle handle_;
};

}  // namespace muster::api
