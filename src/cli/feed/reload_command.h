#pragma once

#include <optional>
#include <string>
#include <utility>

#include "src/base/time.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// For --exec and --check, as for the handlers of the agent. The feed stands still meanwhile.
inline constexpr Duration kCommandLimit = Duration::Seconds(30);

// "failed with exit code 3". Without an exit code, the command has reached its limit.
std::string DescribeEnd(const std::optional<int>& exit_code);

// Warns of a problem once, however often it is found, and says when it is over.
class LastingProblem {
 public:
  // `meanwhile`: what holds until it is over.
  LastingProblem(Output& output, std::string meanwhile)
      : output_(output), meanwhile_(std::move(meanwhile)) {}

  void Found(const Failure& failure);
  void Over();

 private:
  Output& output_;
  const std::string meanwhile_;
  std::string what_;  // empty: no problem
};

// Runs a shell command after changes, and again if it fails or hangs. Many changes in a row become
// a few runs.
class ReloadCommand {
 public:
  // Does nothing if `command` is empty. `meanwhile`: what a user reads after a failure.
  ReloadCommand(Context& context, std::string command, std::string meanwhile);

  void Want();  // something has changed
  // Runs the command if it is due. True if nothing is left to do.
  bool Run();
  // The time until it is due.
  Duration patience() const;

 private:
  Context& context_;
  const std::string command_;
  bool is_wanted_ = false;
  TimePoint last_run_;
  Duration pause_;  // after the last run
  LastingProblem problem_;
};

}  // namespace muster::cli
