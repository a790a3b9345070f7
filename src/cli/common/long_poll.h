#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "src/api/schema/schema.h"
#include "src/base/time.h"
#include "src/cli/common/command_context.h"

namespace muster::cli {

// Reads `path` again at each change. The agent answers the first request at once. Each later one
// (`?wait=&index=`) waits at the agent until the version is above that of the last Seen(), but at
// most for `longest_wait`.
class LongPoll {
 public:
  // `path` can have a query. `limit` is for all requests together, from now.
  LongPoll(Context& context, std::string path, Duration limit,
           Duration longest_wait = Duration::Seconds(30));

  // The next answer. kTimedOut: the limit is reached. kError: the agent answers without waiting, or
  // the request failed.
  Result<api::Response> Next();
  // For the requests from now on.
  void set_longest_wait(Duration wait) { longest_wait_ = wait; }
  // Call this with the version of each answer.
  void Seen(uint64_t version);

  Duration elapsed() const { return context_.clock.Now() - start_; }

 private:
  Context& context_;
  std::string path_;
  TimePoint start_;
  TimePoint deadline_;
  Duration longest_wait_;
  std::optional<uint64_t> version_;
  TimePoint asked_at_;
  Duration asked_for_;
  bool stuck_ = false;  // the agent answered early, without a change
};

// Waits until the agent has joined, and all peers that it hears from have the same list of members.
// Returns the status answer. After `limit` it fails with kTimedOut, and names the peers that
// differ.
Result<Answer<api::StatusAnswer>> WaitForAgreement(Context& context, Duration limit);

}  // namespace muster::cli
