#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "src/cli/common/command_context.h"
#include "src/cli/common/failure.h"
#include "src/cli/feed/feed.h"

namespace muster::cli {

// The file of --to. Nothing that others have written into it gets lost.
class FedFile {
 public:
  // Whether a feed with these options can have written this content.
  using IsOwn = std::function<bool(std::string_view content)>;

  FedFile(Context& context, const FeedOptions& options, IsOwn is_own);

  // Looks at the file, and gives it this list unless it has it. Returns whether it was written.
  Result<bool> Update(const std::string& list);

 private:
  Result<std::string> ContentWith(const std::string& list, const std::string& old) const;
  std::optional<Failure> Check(const std::string& path, const std::string& content);
  // Keeps a copy of content that is about to get lost.
  std::optional<Failure> Rescue(const std::string& old);

  Context& context_;
  const FeedOptions& options_;
  const IsOwn is_own_;
  std::optional<std::string> written_;  // the last list that the file was seen to have
  std::optional<std::string> rescued_;  // the last content of which there is a copy
};

}  // namespace muster::cli
