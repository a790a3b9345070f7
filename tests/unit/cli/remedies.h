#pragma once

#include <string>

namespace muster::cli {

// Types each command in the `try:` lines of `said`. It must pass the parser and the checks of its
// options, so it cannot lead to a mistake in usage again.
void ExpectRemediesParse(const std::string& said);

}  // namespace muster::cli
