#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "src/cli/common/output.h"
#include "src/member/filters/syntax.h"

// Commands validate name and tag filters on the client side, so that each warning is printed only
// once and does not depend on the agent's version.

namespace muster::cli {

// Prints a warning for the name pattern `glob` and for each filter in `tags` if it can never match.
// `names` specifies what kind of name `glob` applies to. Empty filters are skipped.
void WarnOfFilters(Output& output, filters::Names names, std::string_view glob,
                   const std::vector<std::string>& tags = {});
// Warns if `member`, which is an exact name, id or address, can never match a member.
void WarnOfMemberName(Output& output, std::string_view member);

}  // namespace muster::cli
