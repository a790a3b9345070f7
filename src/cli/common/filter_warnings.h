#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "src/cli/common/output.h"
#include "src/member/filters/syntax.h"

// Commands check their filters themselves, so that they warn once, and with agents of any version.

namespace muster::cli {

// Warns about each filter that can never match. An empty `glob` is no filter.
void WarnOfFilters(Output& output, filters::Names names, std::string_view glob,
                   const std::vector<std::string>& tags = {});
// Warns if `member`, which is an exact name, id or address, can never match a member.
void WarnOfMemberName(Output& output, std::string_view member);

}  // namespace muster::cli
