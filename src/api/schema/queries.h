#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "src/api/schema/json.h"
#include "src/api/schema/schema.h"
#include "src/base/time.h"

// Requests and answers about queries.

namespace muster::api {

inline constexpr Duration kQueryTimeout = Duration::Seconds(5);  // the default; at most kWaitMax
// It grows above 20,000 members, because an agent asks only so many a second.
constexpr Duration QueryTimeoutFor(int64_t members_up) {
  return std::max(kQueryTimeout, kQueryTimeout * members_up / 20'000);
}
inline constexpr size_t kQueryBytesMax = size_t{64} * 1024;  // of a payload, and of an answer
// At a time, of one agent. One counts until its reader has all results.
inline constexpr size_t kUserQueriesMax = 8;
inline constexpr size_t kStatusQueriesMax = 2;

// What has become of a query at a member.
inline constexpr char kQueryAnswered[] = "answered";
inline constexpr char kQueryFailed[] = "failed";  // its program
inline constexpr char kQueryNoHandler[] = "no_handler";
inline constexpr char kQueryTooOld[] = "too_old";
inline constexpr char kQuerySilent[] = "silent";
inline constexpr char kQueryGone[] = "gone";        // it failed, left or restarted meanwhile
inline constexpr char kQueryDropped[] = "dropped";  // its answer found no room

// The body of POST /v1/queries.
struct QueryRequest {
  std::string name;
  IfSet<std::string> payload = {}, payload_base64 = {};  // one of them, or none
  IfSet<std::vector<std::string>> tags = {};             // each as the parameter `tag`; all match
  IfSet<std::vector<std::string>> members = {};          // names, ids or globs; one matches
  IfSet<std::string> timeout = {};
  MUSTER_JSON_FIELDS(name, payload, payload_base64, tags, members, timeout)
};

// Of one member.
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

// With stream=1, each result is a line, and this is the last one, with empty `results`.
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

// What is not set, only the member itself can say.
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
