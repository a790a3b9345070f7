#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/time.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/programs/child.h"

namespace muster::runtime {

// A file in memory with this content, read from its beginning. As the standard input of a program
// it has an advantage over a pipe: nobody waits if the program does not read. The caller closes it.
// -1: there is no memory, or no descriptor.
int OpenMemoryFile(std::string_view content);

// One run of a program, as a Child: without a shell, and with EnvironmentOfCommand().
//
// The output is read in small portions, ten times a second. So a program that floods it has to
// wait, and the loop does not.
class ProgramRun {
 public:
  static constexpr uint64_t kPauseMs = 100;
  static constexpr size_t kOutputBytesMax = 1024 * 1024;

  struct Result {
    std::string problem;           // such as "exit code 3"; empty: exit code 0
    std::string output;            // its end
    bool is_flood = false;         // more than kOutputBytesMax
    std::string data = {};         // see KeepData()
    int exit_code = 0;             // 0 also if it did not start, or a signal ended it
    int start_error = 0;           // the errno, if it did not start
    bool is_late = false;          // it was killed at its time limit
    bool lacks_datastore = false;  // see WithholdsDatastore()
  };
  using Done = std::function<void(const Result& result)>;

  // `run`: the program and its arguments. `input` is an open file. It becomes the standard input,
  // and is closed here. After `timeout`, kills its session. `done` runs later, on the loop,
  // when the next run can start.
  void Start(uv_loop_t* loop, const std::vector<std::string>& run, int input, Duration timeout,
             Done done);
  // In later runs, all of the standard output goes to Result::data, and Result::output has only the
  // standard error. A program that prints more than `bytes_max` is killed.
  void KeepData(size_t bytes_max) { data_max_ = bytes_max; }
  // In later runs, any signal that ends the program also kills its session. systemd sends SIGTERM
  // to all processes, which ends a shell, but maybe not the shell's command.
  void KillOrphans() { kills_orphans_ = true; }
  // Later runs get these variables, each NAME=VALUE, which replace inherited ones.
  void SetVariables(std::vector<std::string> variables) { variables_ = std::move(variables); }
  // `remind` runs once if the present run takes longer than `after`.
  void RemindAfter(Duration after, std::function<void()> remind);
  bool is_running() const { return done_ != nullptr; }
  // Kills the session, if the program still runs.
  void Kill() { child_.Kill(); }
  // Whether `process` is the program that runs, or was started by it.
  bool Includes(pid_t process) const { return child_.Includes(process); }

 private:
  // Returns 0, or the errno.
  int OpenPipes(std::array<int, 3>* streams);
  void Tick();
  void ReadOutput();
  std::string ProblemOf(const Child::End& end) const;
  void Finish(const Child::End& end);

  Child child_;
  std::optional<Timer> ticks_;
  int output_fd_ = -1;
  int data_fd_ = -1;
  size_t data_max_ = 0;
  bool kills_orphans_ = false;
  std::vector<std::string> variables_;
  Duration timeout_;
  uint64_t end_ms_ = 0;  // by the loop's clock
  uint64_t remind_ms_ = 0;
  std::function<void()> remind_;
  size_t output_bytes_ = 0;
  Result result_;
  Done done_;
};

}  // namespace muster::runtime
