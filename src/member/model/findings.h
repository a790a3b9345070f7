#pragma once

#include <string>

#include "src/base/error.h"
#include "src/base/time.h"

namespace muster::model {

// Whether the agent can write its data folder.
struct DataFolderState {
  std::string path;
  Error error;      // of the last write
  TimePoint since;  // when writing began to fail
};

// A row of `muster doctor`.
struct Finding {
  std::string name;
  std::string finding;
  std::string remedy = {};  // set: something is wrong; later lines are the content of a file
  bool is_wrong = false;    // also without a remedy
};

}  // namespace muster::model
