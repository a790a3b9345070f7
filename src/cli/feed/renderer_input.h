#pragma once

#include <string>
#include <vector>

#include "src/api/schema/services.h"
#include "src/cli/feed/feed.h"
#include "src/cli/feed/flap_filter.h"
#include "src/cli/feed/formats.h"
#include "src/cli/feed/member_list.h"

namespace muster::cli {

struct RendererInput {
  // The standard input for the command of `muster feed exec:COMMAND`. It is sorted and has no
  // timestamps, so the text changes, and the command runs again, only if the data has changed.
  std::string json;
  // A warning about tags that were omitted because they contain unsafe characters; may be empty.
  std::string warning;
};

// Builds the input of `exec:COMMAND`, as documented in src/manual/feed-programs.md. `listed`
// contains the instances that should get traffic.
RendererInput MakeRendererInput(const FeedOptions& options, const std::vector<Instance>& listed,
                                const api::ServicesAnswer& all, const FlapFilter& flaps,
                                const MemberList& members);

}  // namespace muster::cli
