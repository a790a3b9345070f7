#include "tests/e2e/harness/running_command.h"

#include <signal.h>

#include <utility>

#include "tests/e2e/harness/agent_process.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {

RunningCommand::RunningCommand(const std::string& path, const std::vector<std::string>& arguments,
                               const std::string& socket)
    : path_(path) {
  ProcessOptions options;
  options.argv = {MusterBinary()};
  options.argv.insert(options.argv.end(), arguments.begin(), arguments.end());
  options.environment = {{"MUSTER_AGENT", "unix:" + socket}};
  options.stdout_path = path;
  options.stderr_path = path + ".err";
  absl::StatusOr<Process> started = Process::Start(options);
  if (started.ok()) process_ = *std::move(started);
}

std::string RunningCommand::Output() const { return ReadFile(path_); }

std::string RunningCommand::Messages() const { return ReadFile(path_ + ".err"); }

bool RunningCommand::WaitOutput(const std::string& part) const {
  return WaitUntil(kTestDeadline, [&] { return Output().find(part) != std::string::npos; });
}

std::optional<int> RunningCommand::Interrupt() {
  process_.Signal(SIGINT);
  return process_.WaitExit();
}

}  // namespace muster::e2e
