#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/api/schema/json.h"
#include "src/api/schema/schema.h"
#include "src/base/time.h"

// The request and response bodies of the query routes. Comments on fields are the default text of
// the generated API reference.

namespace muster::api {

inline constexpr Duration kQueryTimeout = Duration::Seconds(5);  // the default; at most kWaitMax
// Returns the default query timeout. It grows above 20,000 members, because an agent sends queries
// at a limited rate.
constexpr Duration QueryTimeoutFor(int64_t members_up) {
  return std::max(kQueryTimeout, kQueryTimeout * members_up / 20'000);
}
inline constexpr size_t kQueryBytesMax = size_t{64} * 1024;  // limits payloads and responses
// The limits on one agent's concurrent queries. A query counts until its client has read all
// results.
inline constexpr size_t kUserQueriesMax = 8;
inline constexpr size_t kStatusQueriesMax = 2;

// The possible results of a query for one member.
inline constexpr char kQueryAnswered[] = "answered";
inline constexpr char kQueryFailed[] = "failed";  // the member's handler failed
inline constexpr char kQueryNoHandler[] = "no_handler";
inline constexpr char kQueryTooOld[] = "too_old";
inline constexpr char kQuerySilent[] = "silent";
inline constexpr char kQueryGone[] = "gone";        // the member failed, left or restarted
inline constexpr char kQueryDropped[] = "dropped";  // the responses exceeded their total size limit

// The body of POST /v1/queries.
struct QueryRequest {
  std::string name;
  IfSet<std::string> payload = {}, payload_base64 = {};  // one of them, or none
  IfSet<std::vector<std::string>> tags = {};             // each as the parameter `tag`; all match
  IfSet<std::vector<std::string>> members = {};          // names, ids or globs; one matches
  IfSet<std::string> timeout = {};
  MUSTER_JSON_FIELDS(name, payload, payload_base64, tags, members, timeout)
};

// One member's result for a query.
struct QueryResultAnswer {
  EventSender member;
  std::string result;                                    // one of the words above
  IfSet<std::string> payload = {}, payload_base64 = {};  // answered, failed: one of them
  IfSet<int64_t> exit_code = {};                         // failed, if the program has one
  IfSet<std::string> detail = {};                        // unless it has answered: why, for people
  double after_ms = 0;                                   // since the query began
  std::string json = {};                                 // the JSON that was read
  MUSTER_JSON_FIELDS(member, result, payload, payload_base64, exit_code, detail, after_ms)
};

// The response to POST /v1/queries. With stream=1, each result is sent as a line, and this object
// is the last line, with empty `results`.
struct QueryAnswer {
  std::string name;
  int64_t asked = 0, answered = 0;
  bool timed_out = false;  // a member is silent
  std::vector<QueryResultAnswer> results = {};
  IfSet<std::string> warning = {};  // why the list of members may be wrong
  MUSTER_JSON_FIELDS(name, asked, answered, timed_out, results, warning)
};

// A line of GET /v1/queries, and the input of a [[handler]]. The first line of that stream has only
// the type "hello".
struct IncomingQuery {
  std::string id;  // for POST /v1/queries/{id}/answer
  std::string time, type;
  EventSender from;
  std::string name;
  IfSet<std::string> payload = {}, payload_base64 = {};  // one of them
  std::string deadline = {};                             // when the asking member stops to wait
  MUSTER_JSON_FIELDS(id, time, type, from, name, payload, payload_base64, deadline)
};

// The body of POST /v1/queries/{id}/answer.
struct QueryReply {
  IfSet<std::string> payload = {}, payload_base64 = {};  // one of them, or none
  IfSet<std::string> error = {};                         // set: the program has failed
  IfSet<int64_t> exit_code = {};                         // not 0: the same
  MUSTER_JSON_FIELDS(payload, payload_base64, error, exit_code)
};

struct QueryReplyAnswer {
  std::string id;
  MUSTER_JSON_FIELDS(id)
};

// ---- GET /v1/status/all ----

struct MemberLoad {
  int64_t services = 0, services_up = 0;
  uint64_t bytes_out = 0, bytes_in = 0;  // UDP and TCP, since the start
  MUSTER_JSON_FIELDS(services, services_up, bytes_out, bytes_in)
};

// One member's status. The optional fields from `started` on are set only if the member responded.
struct MemberStatusRow : MemberStatus {
  std::string version;  // of its program
  std::string result;   // as in QueryResultAnswer; gone also if it was not up before
  IfSet<std::string> detail = {};
  IfSet<std::string> started = {};
  IfSet<bool> ready = {};
  IfSet<std::string> not_ready = {};  // why
  IfSet<int64_t> health = {}, members_up = {};
  IfSet<MemberLoad> load = {};
  MUSTER_JSON_FIELDS_AFTER(MemberStatus, version, result, detail, started, ready, not_ready, health,
                           members_up, load)
};

struct ClusterStatusAnswer {
  std::string cluster;
  std::string self;                      // id
  std::vector<MemberStatusRow> members;  // all that have not left, by name
  int64_t asked = 0, answered = 0, ready = 0;
  bool timed_out = false;
  MemberLoad sums = {};  // of those that have answered
  IfSet<std::string> warning = {};
  MUSTER_JSON_FIELDS(cluster, self, members, asked, answered, ready, timed_out, sums, warning)
};

}  // namespace muster::api
