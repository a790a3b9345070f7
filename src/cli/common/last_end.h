#pragma once

#include <string>

namespace muster::cli {

// Why the last agent of this data folder ended, by its history; or where that stands. Empty if no
// agent has run there. The text is not escaped.
std::string DescribeLastEnd(const std::string& folder);

}  // namespace muster::cli
