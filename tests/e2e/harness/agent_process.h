#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "tests/e2e/harness/child_process.h"
#include "tests/testing/deadline.h"

namespace muster::e2e {

// Path of the program under test, from the variable MUSTER_BINARY; the build rules set it.
std::string MusterBinary();

// Runs `muster ARGUMENTS`. If `socket` is not empty, the command asks the agent with this API
// socket.
CommandResult RunMuster(const std::vector<std::string>& arguments, const std::string& socket = "",
                        Duration budget = kTestDeadline);

// Writes a new cluster key to the file `path`, which only its owner can read.
absl::Status WriteKeyFile(const std::string& path);

// A member, as the API shows it.
struct MemberRow {
  std::string name;
  std::string id;
  std::string address;
  std::string status;
  Incarnation incarnation;
};

// Overrides the failure detection timeouts of the profile.
struct Detection {
  const char* tolerance = nullptr;
  const char* restart_grace = nullptr;
};
// For tests that are not about failure detection. No member fails within kTestDeadline, however
// slow the machine is. A stalled member can still be a suspect for a moment.
inline constexpr Detection kNeverFail = {"10m"};
// The same, except that an agent fails if its port refuses connections, which load cannot cause.
inline constexpr Detection kFailOnlyKilled = {kNeverFail.tolerance, "1s"};

struct AgentOptions {
  std::string name;
  std::string ip;      // of 127.0.0.0/8; bound and advertised, port 7946
  std::string folder;  // must exist; for data folder, socket and log
  std::string profile = "lan";
  Detection detection;
  std::vector<std::string> join;
  std::vector<std::string> more;  // further flags
  int stderr_fd = -1;             // instead of the log
  std::vector<std::pair<std::string, std::string>> environment;
  std::string program = MusterBinary();
};

// One real agent, which can be started several times. All runs append to one log file.
class Agent {
 public:
  explicit Agent(AgentOptions options);

  // Starts the program, and does not wait. `with_join` == false leaves out the --join flags.
  absl::Status Start(bool with_join = true);
  // Starts another program in the agent's place, so that a benchmark can compare the two.
  absl::Status StartProcess(const ProcessOptions& process);
  // Waits until this run listens: then its API answers.
  bool WaitReady(Duration budget = kTestDeadline);

  void Kill();       // SIGKILL
  void Pause();      // SIGSTOP
  void Resume();     // SIGCONT
  void Terminate();  // SIGTERM: it leaves
  std::optional<int> WaitExit(Duration budget = kTestDeadline) { return process_.WaitExit(budget); }
  bool running() { return process_.running(); }
  // Whether it runs and is not paused.
  bool responsive() { return !paused_ && running(); }

  const std::string& name() const { return options_.name; }
  const std::string& ip() const { return options_.ip; }
  std::string address() const { return options_.ip + ":7946"; }
  std::string data_folder() const { return options_.folder + "/data"; }
  std::string socket() const { return data_folder() + "/agent.sock"; }
  std::string url() const { return "unix:" + socket(); }
  std::string log_path() const { return options_.folder + "/log"; }
  pid_t pid() const { return process_.pid(); }
  // The CPU time of this run so far.
  Duration ProcessorTime() const;
  AgentOptions& options() { return options_; }

  // Waits until the agent has saved the address of a peer. An agent that is killed earlier needs
  // --join to find its cluster again.
  bool WaitRemembers(Duration budget = kTestDeadline) const;

  // The log of this run so far.
  std::string Log() const;
  // Waits until Log() contains `text`. A thread writes the log, so it can lag behind the API.
  bool WaitLog(const std::string& text) const;

  // One API call. Any HTTP status but 200 is an error with the text of the answer.
  absl::StatusOr<nlohmann::json> Call(const std::string& method, const std::string& path,
                                      const std::string& body = "") const;
  absl::StatusOr<nlohmann::json> Get(const std::string& path) const { return Call("GET", path); }
  // The list of members, by name. Empty if the agent does not answer.
  std::map<std::string, MemberRow> Members() const;
  // The status of this member; "" if it is unknown or the agent does not answer.
  std::string StatusOf(const std::string& name) const;
  // All names and statuses, for messages: "n1 alive, n2 failed".
  std::string Describe() const;
  // Sum of `rejected` in the agent's status. It leaves out `unsolicited`, which counts the acks
  // that real peers send too late on a busy machine.
  uint64_t RejectedTotal() const;
  // Runs the command line against this agent. Its --timeout is `budget` unless `arguments` has one.
  CommandResult Run(std::vector<std::string> arguments, Duration budget = kTestDeadline) const;

 private:
  AgentOptions options_;
  Process process_;
  bool paused_ = false;
  size_t log_begin_ = 0;  // size of the log when this run started
};

// Reads a whole file; empty if there is none.
std::string ReadFile(const std::string& path);
// Copies a data folder while its agent can be running, as a backup does. `to` must not exist.
absl::Status CopyDataFolder(const std::string& from, const std::string& to);

}  // namespace muster::e2e
