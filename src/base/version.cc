#include "src/base/version.h"

namespace muster {

// Each release needs a higher version, so that its package replaces every older one.
const char kVersion[] = "1.1.0";

}  // namespace muster
