#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/api/schema/json.h"
#include "src/api/schema/schema.h"
#include "src/base/time.h"

// The request and response bodies of the query routes. tools/api/write generates the API reference
// from these structs. It takes each field's description from tools/api/fields.toml, or from the
// field's trailing comment if that file has no entry.

namespace muster::api {

// The default query timeout for clusters of up to 20,000 members.
inline constexpr Duration kQueryTimeout = Duration::Seconds(5);
// Returns the default query timeout. Above 20,000 live members, it grows in proportion to their
// number, because an agent sends at a limited rate and so needs longer to reach every member.
constexpr Duration QueryTimeoutFor(int64_t members_up) {
  return std::max(kQueryTimeout, kQueryTimeout * members_up / 20'000);
}
// The maximum size of a query's payload, and of each member's response.
inline constexpr size_t kQueryBytesMax = size_t{64} * 1024;
// How many user queries (POST /v1/queries) and status queries (GET /v1/status/all) one agent runs
// concurrently. A query counts against its limit until the client has read all results.
inline constexpr size_t kUserQueriesMax = 8;
inline constexpr size_t kStatusQueriesMax = 2;
inline constexpr size_t kCheckQueriesMax = 4;

// The possible results of a query for one member.
inline constexpr char kQueryAnswered[] = "answered";
inline constexpr char kQueryFailed[] = "failed";  // the member's handler failed
inline constexpr char kQueryNoHandler[] = "no_handler";
inline constexpr char kQueryTooOld[] = "too_old";  // the member's version does not support queries
inline constexpr char kQuerySilent[] = "silent";   // the member did not respond before the timeout
inline constexpr char kQueryGone[] = "gone";       // the member failed, left or restarted
// The member's response was discarded, because the query's responses exceeded their total size
// limit.
inline constexpr char kQueryDropped[] = "dropped";

// The body of POST /v1/queries.
struct QueryRequest {
  std::string name;
  // The content of the query, as text or in base64. At most one of the two fields may be set.
  IfSet<std::string> payload = {}, payload_base64 = {};
  // Tag filters, such as "role=web". A member is queried only if it matches every filter.
  IfSet<std::vector<std::string>> tags = {};
  // Member names, ids or globs. If set, a member is queried only if it matches at least one entry.
  IfSet<std::vector<std::string>> members = {};
  IfSet<std::string> timeout = {};
  MUSTER_JSON_FIELDS(name, payload, payload_base64, tags, members, timeout)
};

// One member's result for a query.
struct QueryResultAnswer {
  EventSender member;
  std::string result;  // one of the result constants, such as kQueryAnswered or kQueryFailed
  // The output of the member's handler, if `result` is "answered" or "failed". Valid UTF-8 is in
  // `payload`, and any other output is in `payload_base64`.
  IfSet<std::string> payload = {}, payload_base64 = {};
  IfSet<int64_t> exit_code = {};   // the handler's non-zero exit code, if `result` is "failed"
  IfSet<std::string> detail = {};  // a human-readable reason, unless `result` is "answered"
  double after_ms = 0;             // the time from the start of the query to this result
  // The JSON text that a client parsed this struct from, including unknown fields. It is filled in
  // by ReadJson(), and is not itself an API field.
  std::string json = {};
  MUSTER_JSON_FIELDS(member, result, payload, payload_base64, exit_code, detail, after_ms)
};

// The response to POST /v1/queries. With the parameter stream=1, each member's result is sent as a
// separate JSON line, and this object follows as the last line, with empty `results`.
struct QueryAnswer {
  std::string name;
  int64_t asked = 0, answered = 0;
  bool timed_out = false;  // true if at least one member did not respond before the timeout
  std::vector<QueryResultAnswer> results = {};
  IfSet<std::string> warning = {};  // why the member list used for the query may be stale
  MUSTER_JSON_FIELDS(name, asked, answered, timed_out, results, warning)
};

// A query that this member has received and should respond to. It is sent as a JSON line of the
// stream GET /v1/queries, or as the input of a handler program ([[handler]] in the config file).
// The stream's first line is a greeting, which has only the field `type`, with the value "hello".
struct IncomingQuery {
  std::string id;  // identifies the query when responding with POST /v1/queries/{id}/answer
  std::string time, type;
  EventSender from;
  std::string name;
  // The content of the query. Valid UTF-8 is in `payload`, and anything else in `payload_base64`.
  IfSet<std::string> payload = {}, payload_base64 = {};
  std::string deadline = {};  // when the query's sender stops waiting, by this agent's clock
  MUSTER_JSON_FIELDS(id, time, type, from, name, payload, payload_base64, deadline)
};

// The body of POST /v1/queries/{id}/answer.
struct QueryReply {
  // The application's response, as text or in base64. At most one of the two fields may be set.
  IfSet<std::string> payload = {}, payload_base64 = {};
  IfSet<std::string> error = {};  // why the application failed; makes the query result "failed"
  IfSet<int64_t> exit_code = {};  // any value other than 0 makes the query result "failed"
  MUSTER_JSON_FIELDS(payload, payload_base64, error, exit_code)
};

struct QueryReplyAnswer {
  std::string id;
  MUSTER_JSON_FIELDS(id)
};

// The remaining structs form the response to GET /v1/status/all (`muster status --all`).

struct MemberLoad {
  int64_t services = 0, services_up = 0;
  // The member's UDP and TCP traffic to and from other members since its agent started.
  uint64_t bytes_out = 0, bytes_in = 0;
  MUSTER_JSON_FIELDS(services, services_up, bytes_out, bytes_in)
};

// One member's entry in GET /v1/status/all. `started` and the fields after it are set only if the
// member responded to the status query.
struct MemberStatusRow : MemberStatus {
  std::string version;  // the version of Muster that the member runs
  // The result of the status query for this member, such as kQueryAnswered. A member that was not
  // queried because it was not up has kQueryGone.
  std::string result;
  IfSet<std::string> detail = {};
  IfSet<std::string> started = {};
  IfSet<bool> ready = {};
  IfSet<std::string> not_ready = {};  // the reasons why the member is not ready
  IfSet<int64_t> health = {}, members_up = {};
  IfSet<MemberLoad> load = {};
  MUSTER_JSON_FIELDS_AFTER(MemberStatus, version, result, detail, started, ready, not_ready, health,
                           members_up, load)
};

struct ClusterStatusAnswer {
  std::string cluster;
  std::string self;                      // the host id of the agent that serves this request
  std::vector<MemberStatusRow> members;  // all members that have not left, sorted by name
  int64_t asked = 0, answered = 0, ready = 0;
  bool timed_out = false;
  MemberLoad sums = {};  // the totals of `load` over all members that responded
  IfSet<std::string> warning = {};
  MUSTER_JSON_FIELDS(cluster, self, members, asked, answered, ready, timed_out, sums, warning)
};

}  // namespace muster::api
