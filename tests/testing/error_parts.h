#pragma once

#include <string>

#include "absl/status/status.h"
#include "src/base/error.h"

namespace muster {

// What failed, the fact and the remedy, each on its own line. So a test sees where each part ends.
inline std::string PartsOf(const absl::Status& status) {
  const Error error = Error::Of(status);
  return error.what + "\n" + error.fact + "\n" + error.remedy;
}

}  // namespace muster
