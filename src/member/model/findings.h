#pragma once

#include <string>

#include "src/base/error.h"
#include "src/base/time.h"

namespace muster::model {

// Whether the agent can write to its data directory.
struct DataFolderState {
  std::string path;
  Error error;      // set while the last write of any file has failed
  TimePoint since;  // when writing began to fail
};

// The result of one diagnostic check, which `muster doctor` prints as a row.
struct Finding {
  std::string name;
  std::string finding;
  // The suggested fix, which is non-empty only if the check has found a problem. If the fix is to
  // write a file, the first line is the instruction, and the remaining lines are the file's
  // content.
  std::string remedy = {};
  bool is_wrong = false;  // if true, the check has found a problem even if `remedy` is empty
};

}  // namespace muster::model
