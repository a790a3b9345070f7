#pragma once

#include <optional>
#include <string>

#include "src/api/schema/schema.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/long_poll.h"
#include "src/cli/feed/feed.h"

namespace muster::cli {

// Follows the instances of a service, also when the agent restarts.
class ServiceReader {
 public:
  // `status`: such as "up,draining".
  ServiceReader(Context& context, const FeedOptions& options, const std::string& status);

  // The instances now, with those that the agent keeps. From the second call on, waits up to
  // `longest` for a change. Fails if there is no answer, or if the agent has a doubt that no server
  // could settle. Then call it again.
  Result<api::ServicesAnswer> Next(Duration longest);

 private:
  Context& context_;
  std::string path_;
  std::optional<LongPoll> poll_;
  bool has_failed_ = false;
  bool is_doubtful_ = false;  // the last answer had a warning
};

// "&tag=...", escaped, for each --tag.
std::string TagQuery(const FeedOptions& options);

}  // namespace muster::cli
