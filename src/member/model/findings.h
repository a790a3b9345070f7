#pragma once

#include <string>

#include "src/base/error.h"
#include "src/base/time.h"

namespace muster::model {

// Whether the agent can write its data folder.
struct DataFolderState {
  std::string path;
  Error error;      // set while the last write of any file has failed
  TimePoint since;  // when writing began to fail
};

// The result of one diagnostic check, which `muster doctor` prints as a row.
struct Finding {
  std::string name;
  std::string finding;
  // The suggested fix. If it is not empty, the check has found a problem. Any lines after the first
  // are the suggested content of a file.
  std::string remedy = {};
  bool is_wrong = false;  // marks a problem even if `remedy` is empty
};

}  // namespace muster::model
