#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/api/access/tokens.h"
#include "src/api/common/api_limits.h"
#include "src/api/common/exchange.h"
#include "src/api/common/request_target.h"
#include "src/api/context/candidate_log.h"
#include "src/api/context/holds.h"
#include "src/api/context/slices.h"
#include "src/api/context/verdict_log.h"
#include "src/api/context/waiters.h"
#include "src/api/events/event_streams.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/event_hub.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/shapes.h"

namespace muster::api {

// A leave, from the first request to the last answer.
struct LeaveProgress {
  bool ours = false;  // the API started this leave
  std::vector<std::shared_ptr<Exchange>> waiting;
  struct Outcome {
    uint64_t asked = 0;
    uint64_t confirmed = 0;
  };
  std::optional<Outcome> outcome;
  size_t answers_on_their_way = 0;
  bool told_host = false;
};

// State that all request handlers share. Late results hold a weak pointer to it, so they notice
// when the server is gone.
struct Context {
  Context(Backend* backend_in, EventHub* hub_in, Addresses addresses_in, Limits limits_in);
  // Of the API over TCP.
  Validity certificate() const {
    return access.certificate == nullptr ? Validity() : access.certificate->validity();
  }

  Backend* backend;
  EventHub* hub;
  Addresses addresses;
  Limits limits;
  HttpAccess access;
  Timers timers;
  EventStreams streams;
  Holds holds;
  VerdictLog verdicts;
  CandidateLog candidates;  // for the owners of keys
  Waiters waiters;
  Slices slices;  // destroyed before the streams, because its jobs can own some
  LeaveProgress leave;
  EventCounts event_counts;
  size_t checks_running = 0;
  size_t presence_calls = 0;  // requests that wait for the datastore
  TimePoint changed;          // last change of the member table
  bool stopping = false;
  std::function<void()> on_left;
  RestartProgram on_restart;
  ReloadFiles on_reload;
};

// One request whose route is known.
struct Call {
  std::shared_ptr<Exchange> exchange;
  RequestTarget target;
  std::string subject;  // the value of {name} in the route

  const Request& request() const { return exchange->request(); }
};

// ---- Answers ----
Reply MakeReply(const Json& json);
// The HTTP status follows from `code`: "not_found" gives 404.
Reply MakeError(std::string_view code, std::string_view message, std::string_view hint = "");
Reply MakeError(const absl::Status& status, std::string_view hint = "");

// For an error of FindMember.
Reply MemberError(const absl::Status& status);

// "1", "true" and an empty value mean true. "0", "false" and a missing key mean false. Other values
// give kInvalidArgument.
absl::Status ParseFlag(const RequestTarget& target, std::string_view key, bool* value);

}  // namespace muster::api
