#pragma once

#include <uv.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/api/schema/service_why.h"
#include "src/base/address.h"
#include "src/base/exit_code.h"
#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"
#include "src/cli/run/child_program.h"
#include "src/cli/run/health.h"
#include "src/cli/run/plan.h"
#include "src/cli/run/registration.h"
#include "src/cli/run/systemd.h"
#include "src/runtime/loop/timer.h"

namespace muster::cli {

// Runs one program, and lets the cluster know how it is.
class Supervisor {
 public:
  // `output` must outlive this object.
  Supervisor(uv_loop_t* loop, Plan plan, Output* output, Connect connect);
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  // Asks the agent for the address of this host, and starts the program. The loop has no handles
  // any more when all is over. Destroy this object after that.
  void Start();
  // The one of the program; 1 if the agent refused the service, or the program went to the
  // background; 5 or 6 if its host was isolated or evicted; 126 or 127 if the program could not
  // start, as in a shell. Valid when the loop has no handles any more.
  int exit_code() const { return exit_code_; }

 private:
  void HandleTry(const Result<Address>& host);
  void HandleRefusal(const Failure& failure);
  void HandleNotice(const std::string& notice);
  void HandleHealth(const api::OwnCheckRequest& check);
  void HandleSignal(const SignalInbox::Signal& signal);
  void HandleEnd(const ChildProgram::End& end);
  void Launch(const Result<Address>& host);
  // `asked`: the signal that would end the program without --stop-signal.
  int StopSignal(int asked) const { return plan_.stop_signal != 0 ? plan_.stop_signal : asked; }
  bool IsInUse() const { return registration_.was_held() && health_.is_well(); }
  void Drain(int signal);
  bool IsCausedByForwardedSignal(const ChildProgram::End& end) const;
  void Fail(const Failure& failure, int exit_code);
  void Close(const std::string& reason);

  uv_loop_t* loop_;
  const Plan plan_;
  Output* output_;
  const std::vector<int> sockets_ = ActivatedSockets();
  NotifyRelay notifications_;
  SignalInbox signals_;
  ChildProgram program_;
  Registration registration_;
  Health health_;
  runtime::Timer drain_{loop_};
  bool is_stopping_ = false;          // it got a signal to stop, or will get it
  bool is_stop_unrequested_ = false;  // the command has exited, and no stop request has come since
  bool was_port_free_ = false;        // before the program started
  std::optional<ExitCode> own_exit_;  // we end the program, for this reason
  int exit_code_ = 0;
  // The last signal that was forwarded while the service was up, or 0, and its time.
  int forwarded_ = 0;
  uint64_t forwarded_ms_ = 0;
};

// `muster run`. Returns when the program has ended. The exit code is usually that of the program,
// so it can be any number up to 255.
ExitCode RunProgram(Output& output, const RunOptions& options, const Connect& connect);

CommandDef RunProgramCommand();

}  // namespace muster::cli
