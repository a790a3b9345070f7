#include "src/base/version.h"

namespace muster {

// The first commit for each issue raises the second number. So each landed `main` has a version of
// its own, and its package replaces every older one.
const char kVersion[] = "0.9.0";

}  // namespace muster
