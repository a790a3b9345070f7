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

inline constexpr size_t kQueryBytesMax = size_t{64} * 1024;  // per payload or response
inline constexpr size_t kQueryLabelBytesMax = 256;           // per name or error detail
inline constexpr size_t kQueriesMax = 16;                    // concurrent outgoing queries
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
  std::vector<HostId> members;  // without duplicates; may include the local member
  Duration timeout;
};

// The memory that a node uses for outgoing (`asking`) and incoming (`answering`) queries.
struct QueryBytes {
  size_t asking = 0;
  size_t answering = 0;  // at most kAnsweringBytesMax
};

// Starts queries and responds to those of other members. Call the non-const methods only within
// Node::Command, and with arguments that respect the limits above.
class QueryPort {
 public:
  virtual ~QueryPort() = default;

  // Starts a query, and returns the id that its reports carry: one kResult for each member, and
  // then kEnd. None is reported during this call. Fails with kResourceExhausted if kQueriesMax
  // queries are open.
  virtual absl::StatusOr<uint64_t> Begin(Query query) = 0;
  // Ends an outgoing query without further reports. Members that have accepted it keep running it.
  virtual void Cancel(uint64_t id) = 0;
  // Responds to a kQuery report. The status must be kAnswered, kFailed or kNoHandler. The call is
  // ignored if the query already has a response, or if kOver was reported.
  virtual void Answer(uint64_t id, QueryResult result) = 0;

  virtual QueryBytes bytes() const = 0;
};

}  // namespace muster::core::asking
