#pragma once

#include <optional>
#include <string>
#include <utility>

#include "src/base/time.h"
#include "src/cli/common/command_context.h"
#include "src/cli/feed/feed.h"

namespace muster::cli {

// Runs the user's command for `muster feed exec:COMMAND`, which turns JSON into the text of the
// output file. It avoids needless runs, and retries failures with backoff.
// `context` and `options` must outlive this object.
class Renderer {
 public:
  Renderer(Context& context, const FeedOptions& options, std::string command)
      : context_(context), options_(options), command_(std::move(command)) {}

  // Returns the output of the exec: command for `input`. The command is run again only if the input
  // has changed, or if a retry is due. Returns nullopt if the last output is still valid, because
  // that can be too large to keep a second copy. Empty output is a failure unless `may_be_empty`.
  Result<std::optional<std::string>> Render(std::string input, bool may_be_empty);

 private:
  Result<std::string> Run(bool may_be_empty) const;

  Context& context_;
  const FeedOptions& options_;
  const std::string command_;
  std::optional<std::string> input_;  // of the last run
  std::optional<Failure> failure_;    // of the last run
  Duration backoff_;
  TimePoint retry_at_ = TimePoint::Never();
};

}  // namespace muster::cli
