#pragma once

#include <string>

#include "src/base/time.h"

namespace muster::cli {

// Commands end at --timeout by themselves. This ends one that cannot, because it waits for its
// input, a full pipe or a name server: after `limit`, the process prints `last_words` on standard
// error, and exits with ExitCode::kTimedOut. It uses SIGALRM.
void ExitAfter(Duration limit, std::string last_words);

}  // namespace muster::cli
