#pragma once

#include <cstdint>
#include <string>

#include "src/base/hash.h"
#include "src/base/ids.h"
#include "src/base/time.h"

namespace muster::core {

// The outcome of a query at one member.
struct QueryResult {
  // The queried member sends one of the first three values, so their numbers are part of the wire
  // format. The querying node determines the others.
  enum class Status : uint8_t {
    kAnswered = 0,
    kFailed = 1,     // the handler failed
    kNoHandler = 2,  // the member has no handler for this query name
    kTooOld,         // the member's version does not support queries, so nothing was sent
    kGone,           // the member is no longer up
    kRestarted,      // the member restarted, and its previous process may have run the query
    kDropped,        // the response was discarded, as all responses together were too large
    // The remaining values describe the state when the query timed out.
    kSilent,     // the member never responded
    kBusy,       // the member had too many incoming queries
    kRunning,    // the member had accepted the query, but not finished it
    kInTransit,  // the query or its response was only partly transferred
  };
  Status status = Status::kAnswered;
  std::string data = {};    // for kAnswered and kFailed: the response, which may be binary
  std::string detail = {};  // kFailed: a human-readable reason
  uint32_t exit_code = 0;   // kFailed: the handler's exit code, or 0 if it has none
};

// A notification about an incoming or outgoing query. The code that drives a Node reads these from
// Effects::query_reports(), and acts through QueryPort (../asking/query_port.h).
struct QueryReport {
  enum class Kind : uint8_t {
    kQuery,   // `member` sent a query; respond with QueryPort::Answer(id, ...)
    kOver,    // the incoming query `id` no longer needs a response
    kResult,  // our query `id` has its result for `member`
    kEnd,     // our query `id` has all its results
  };
  Kind kind = Kind::kQuery;
  uint64_t id = 0;  // identifies the query among all incoming and outgoing ones of this process
  HostId member = HostId();
  std::string name = {};          // for kQuery: the name of the query
  std::string payload = {};       // for kQuery: the input for the handler
  TimePoint until = TimePoint();  // for kQuery: when the query times out
  QueryResult result = {};        // for kResult: the outcome at `member`

  void AddTo(Digest* digest) const {
    for (const uint64_t value :
         {static_cast<uint64_t>(kind), id, member.hi, member.lo, uint64_t{payload.size()},
          static_cast<uint64_t>(result.status), uint64_t{result.data.size()}}) {
      digest->Add(value);
    }
  }
};

}  // namespace muster::core
