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
  // The command's input. It is sorted and has no timestamps, so unchanged state gives identical
  // text.
  std::string json;
  std::string warning;  // names the tags that were omitted; empty if there are none
};

// Builds the input of `exec:COMMAND`, as documented in src/manual/feed-programs.md. `listed`
// contains the instances that should get traffic.
RendererInput MakeRendererInput(const FeedOptions& options, const std::vector<Instance>& listed,
                                const api::ServicesAnswer& all, const FlapFilter& flaps,
                                const MemberList& members);

}  // namespace muster::cli
