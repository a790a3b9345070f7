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
  std::string json;     // sorted and without times, so the same state gives the same text
  std::string warning;  // about omitted tags
};

// The input of `exec:COMMAND`, as documented in src/manual/feed-programs.md. `listed` are the
// instances that should get traffic.
RendererInput MakeRendererInput(const FeedOptions& options, const std::vector<Instance>& listed,
                                const api::ServicesAnswer& all, const FlapFilter& flaps,
                                const MemberList& members);

}  // namespace muster::cli
