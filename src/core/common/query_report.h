#pragma once

#include <cstdint>
#include <string>

#include "src/base/hash.h"
#include "src/base/ids.h"
#include "src/base/time.h"

namespace muster::core {

// What has become of a query at one member.
struct QueryResult {
  // A member says one of the first three; their numbers travel. The asking node finds the others.
  enum class Status : uint8_t {
    kAnswered = 0,
    kFailed = 1,     // its program
    kNoHandler = 2,  // nothing there answers this name
    kTooOld,         // its version knows no queries; it was sent nothing
    kGone,           // it is not up any more
    kRestarted,      // its last run may have had the query, so this one does not take it
    kDropped,        // it has answered, but the long answers have no more room
    // The time is over, and:
    kSilent,     // nothing has come from it
    kBusy,       // it had too many queries of others
    kRunning,    // it has taken the query
    kInTransit,  // a part of the payload, or of the answer, was still on its way
  };
  Status status = Status::kAnswered;
  std::string data = {};    // kAnswered, kFailed: any bytes
  std::string detail = {};  // kFailed: what went wrong, for people
  uint32_t exit_code = 0;   // kFailed; 0: the program has none
};

// What a node tells its host about queries (../asking/query_port.h).
struct QueryReport {
  enum class Kind : uint8_t {
    kQuery,   // `member` asks; answer with QueryPort::Answer(id, ...)
    kOver,    // nobody waits for the answer to the query `id` any more
    kResult,  // of our query `id` at `member`; one for each member
    kEnd,     // our query `id` has all its results
  };
  Kind kind = Kind::kQuery;
  uint64_t id = 0;  // unique in this run, among own queries and those of others
  HostId member = HostId();
  std::string name = {};          // kQuery
  std::string payload = {};       // kQuery
  TimePoint until = TimePoint();  // kQuery: when the asking member stops to wait
  QueryResult result = {};        // kResult

  void AddTo(Digest* digest) const {
    for (const uint64_t value :
         {static_cast<uint64_t>(kind), id, member.hi, member.lo, uint64_t{payload.size()},
          static_cast<uint64_t>(result.status), uint64_t{result.data.size()}}) {
      digest->Add(value);
    }
  }
};

}  // namespace muster::core
