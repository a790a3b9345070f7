#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/query_report.h"

// The query interface for the code that drives a Node. Results arrive as core::QueryReport.
// QUERIES.md has the contract.

namespace muster::core::asking {

// The maximum size of a query's payload, and of one member's response.
inline constexpr size_t kQueryBytesMax = size_t{64} * 1024;
// The maximum size of a query's name, and of the error detail in a response.
inline constexpr size_t kQueryLabelBytesMax = 256;
// The maximum number of outgoing queries that a node can have open at a time.
inline constexpr size_t kQueriesMax = 16;
inline constexpr Duration kQueryTimeMax = Duration::Seconds(600);
// A response of up to kShortAnswerBytesMax fits one datagram and is always accepted. The total size
// of the longer responses to one query is limited to kLongAnswersBytesMax.
inline constexpr size_t kShortAnswerBytesMax = 800;
inline constexpr size_t kLongAnswersBytesMax = size_t{16} * 1024 * 1024;
// The memory limit for incoming queries. Each pending one reserves space for the largest response.
inline constexpr size_t kAnsweringBytesMax = size_t{8} * 1024 * 1024;

struct Query {
  std::string name;
  std::string payload;
  // The members to query. The list must have no duplicates, and may include the local member.
  std::vector<HostId> members;
  Duration timeout;
};

// The memory that a node uses for outgoing (`asking`) and incoming (`answering`) queries.
struct QueryBytes {
  size_t asking = 0;
  size_t answering = 0;  // at most kAnsweringBytesMax
};

// The interface through which the agent or simulator starts queries and responds to the queries of
// other members. Call the non-const methods only from a callback passed to Node::Command().
// Arguments must respect kQueryBytesMax, kQueryLabelBytesMax and kQueryTimeMax.
class QueryPort {
 public:
  virtual ~QueryPort() = default;

  // Starts a query and returns its id. The node later emits QueryReports with that id: one of kind
  // kResult for each queried member, and then one of kind kEnd. No report is emitted during this
  // call. Fails with kResourceExhausted if kQueriesMax queries are already open.
  virtual absl::StatusOr<uint64_t> Begin(Query query) = 0;
  // Ends an outgoing query without further reports. Members that have accepted it keep running it.
  virtual void Cancel(uint64_t id) = 0;
  // Responds to the incoming query `id`, which a QueryReport of kind kQuery announced. The status
  // must be kAnswered, kFailed or kNoHandler. The call is ignored if the query already has a
  // response, or no longer needs one (QueryReport::Kind::kOver).
  virtual void Answer(uint64_t id, QueryResult result) = 0;

  virtual QueryBytes bytes() const = 0;
};

}  // namespace muster::core::asking
