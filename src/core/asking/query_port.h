#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/query_report.h"

// All that hosts see of queries, beside core::QueryReport. QUERIES.md has their contract.

namespace muster::core::asking {

inline constexpr size_t kQueryBytesMax = size_t{64} * 1024;  // of a payload, and of an answer
inline constexpr size_t kQueryLabelBytesMax = 256;           // of a name, and of a detail
inline constexpr size_t kQueriesMax = 16;                    // own ones at a time
inline constexpr Duration kQueryTimeMax = Duration::Seconds(600);
// A short answer fits one datagram, and always has room. The others of one query share a limit.
inline constexpr size_t kShortAnswerBytesMax = 800;
inline constexpr size_t kLongAnswersBytesMax = size_t{16} * 1024 * 1024;
// For the queries of others. One without an answer counts as much as the longest answer.
inline constexpr size_t kAnsweringBytesMax = size_t{8} * 1024 * 1024;

struct Query {
  std::string name;
  std::string payload;
  std::vector<HostId> members;  // each one once; this member can be among them
  Duration timeout;
};

// The memory that queries take in the node.
struct QueryBytes {
  size_t asking = 0;
  size_t answering = 0;  // at most kAnsweringBytesMax
};

// Call what is not const only within Node::Command. Arguments must keep the limits above.
class QueryPort {
 public:
  virtual ~QueryPort() = default;

  // Returns the id in the reports: one kResult for each member, then kEnd. None of them comes
  // within the call. kResourceExhausted: kQueriesMax are open.
  virtual absl::StatusOr<uint64_t> Begin(Query query) = 0;
  // Ends an own query without further reports. Members that have taken it go on.
  virtual void Cancel(uint64_t id) = 0;
  // Answers a kQuery with kAnswered, kFailed or kNoHandler. Without effect after the first time,
  // and after kOver.
  virtual void Answer(uint64_t id, QueryResult result) = 0;

  virtual QueryBytes bytes() const = 0;
};

}  // namespace muster::core::asking
