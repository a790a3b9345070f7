#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/programs/child.h"

namespace muster::agent {

// The descriptors that an agent passes to its next program when it restarts itself. Their numbers
// travel in the variable MUSTER_HANDOVER, such as "lock=5,udp=9,tcp=10,api=14". -1: not passed.
struct Handover {
  int lock = -1;  // of the data folder
  int udp = -1;   // the gossip sockets
  int tcp = -1;
  int api = -1;  // the listening sockets of the API: unix, and TCP
  int http = -1;
  int dns_udp = -1;
  int dns_tcp = -1;
  int api_read = -1;  // the unix socket for readers
  int consul_http = -1;
  // Nothing is passed. The program only checks its settings, and exits (Trial).
  bool is_trial = false;

  // Reads the variable, and removes it for child processes.
  static Handover Take();
  // The variable with its name, for the environment of the next program.
  std::string ToVariable() const;
  // What this program takes: "lock,udp,tcp,api,http,dns-udp,dns-tcp,api-read,consul-http".
  static std::string Names();
  // Without what is not in `names`, which another program takes.
  Handover Only(std::string_view names) const;

  bool is_restart() const { return lock >= 0; }
};

// How the program of this process was started. After an upgrade, a newer program is at the path.
struct Program {
  std::string path;                    // absolute
  std::vector<std::string> arguments;  // the first is the program's name

  static absl::StatusOr<Program> OfThisProcess();

  // Starts the program at the path in the place of the present one. The process keeps its id, and
  // the new program gets the same arguments and environment. Of all descriptors it gets only the
  // standard ones and those of `handover`. Returns only if this fails. Then nothing has changed.
  absl::Status Replace(const Handover& handover) const;
};

// Runs the installed program once, to see whether it starts with the options of this agent. That
// run checks all settings and exits. It opens no socket, and writes no file. It is killed if the
// agent ends first.
class Trial {
 public:
  static constexpr uint64_t kLimitMs = 5000;

  // The version of the program, or the reason why it is of no use, with the program's own words.
  using Done = std::function<void(const absl::StatusOr<std::string>& version)>;

  // `done` runs later, on the loop, when another trial can start.
  void Start(uv_loop_t* loop, const Program& program, Done done);
  // Ends a trial that is under way. Its `done` does not run.
  void Cancel();

  // What the program of the last trial takes over, for Handover::Only(). It must not get another
  // socket: an older program would keep it open, and its clients would wait for ever.
  const std::string& taken() const { return taken_; }

  // The lines that a program prints if its settings are good.
  static std::string PassedLines(const std::string& version);

 private:
  std::string ReadOutput() const;
  absl::StatusOr<std::string> Judge(const runtime::Child::End& end);
  void Finish(const runtime::Child::End& end);

  runtime::Child child_;
  std::optional<runtime::Timer> limit_;
  int output_fd_ = -1;
  std::string path_;
  std::string taken_;
  Done done_;
};

// Fails if a restart into the program of this version would ignore --cluster-data.
// `knows_next_name`: the present program can read the settings of the next one.
absl::Status CheckClusterData(const std::string& version, bool knows_next_name);

}  // namespace muster::agent
