#pragma once

#include <optional>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "tests/e2e/harness/child_process.h"
#include "tests/testing/deadline.h"

namespace muster::e2e {

// A `muster` command that runs until it is stopped, with its output in the file `path`, and its
// messages in `path`.err.
class RunningCommand {
 public:
  RunningCommand(const std::string& path, const std::vector<std::string>& arguments,
                 const std::string& socket);

  std::string Output() const;
  std::string Messages() const;
  bool WaitOutput(const std::string& part) const;
  bool running() { return process_.running(); }
  void Signal(int signal_number) { process_.Signal(signal_number); }
  std::optional<int> Interrupt();
  std::optional<int> WaitExit(Duration budget = kTestDeadline) { return process_.WaitExit(budget); }

 private:
  const std::string path_;
  Process process_;
};

}  // namespace muster::e2e
