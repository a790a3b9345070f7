#include "src/cli/run/supervisor.h"

#include <fcntl.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/services.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/system_error.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/run/health.h"
#include "src/cli/run/plan.h"
#include "src/model/service_fields.h"
#include "src/model/service_reasons.h"
#include "src/runtime/checks/listeners.h"
#include "src/runtime/programs/program_check.h"

namespace muster::cli {
namespace {

OptionDef DefOf(const model::ServiceField& field, RunOptions* values) {
  const std::string flag = model::SpellKey(field.key, model::CheckSource::kCommandLine);
  const auto def = [&](auto target) { return OptionDef{flag, field.value, field.help, target}; };
  // These four have other rules or other errors here than in the config file.
  if (field.key == "address") return def(&values->address);
  if (field.key == "check") return def(&values->check);
  if (field.key == "every") return def(SpanSetter(&values->every));
  if (field.key == "failures") return def(CountSetter(&values->failures));
  return field.is_switch() ? def(&values->switches[flag]) : def(&values->texts[flag]);
}

std::vector<OptionDef> RunDefs(RunOptions* values) {
  std::vector<OptionDef> defs = {
      Required("COMMAND", &values->command),
      {"--service", "NAME:PORT", "service name and the port that the program listens on",
       &values->service, Layers::kNone, true}};
  for (const model::ServiceField& field : model::ServiceFields()) {
    defs.push_back(DefOf(field, values));
  }
  defs.insert(std::ranges::find(defs, "--weight", &OptionDef::flags),
              {{"--stop-signal", "SIGNAL",
                "the signal that stops the program gracefully, such as QUIT for nginx",
                &values->stop_signal},
               {"--on-isolation", "REACTION",
                "report (default) or exit: stop the program if this host is isolated or evicted",
                &values->on_isolation},
               {"--drain", "DURATION",
                "how long the service is 'draining' before the program receives the stop signal; "
                "default: 1s",
                SpanSetter(&values->drain)},
               {"--stop-timeout", "DURATION",
                "how long to wait for processes that outlive the command, before they are killed; "
                "1s to 24h; default: 1m, or 5s after a crash",
                SpanSetter(&values->stop_timeout)}});
  defs.push_back({"--tag", "K=V",
                  "set a tag on the service; the value is optional; can be repeated",
                  &values->tags});
  return defs;
}

constexpr int kError = static_cast<int>(ExitCode::kError);

std::string FinalReason(const ChildProgram::End& end, bool has_failed) {
  return (has_failed ? model::kApplicationFailed : model::kApplicationStopped) +
         ("with " + end.reason);
}

// `number`: the errno of the try to start it.
Error WhyNotStarted(const std::string& program, int number) {
  if (number != ENOENT && number != EACCES && number != ENOTDIR && number != ELOOP) {
    return runtime::SpawnError(number);
  }
  const std::optional<Error> fault = runtime::FindCommandFault(program);
  if (!fault) {
    if (number != ENOENT) return runtime::SpawnError(number);
    return {errors::kNoSuchFile, "the program exists, but its dynamic loader does not",
            "use a build that matches this system's C library and CPU architecture"};
  }
  if (access(program.c_str(), F_OK) == 0) return *fault;
  const size_t mark = program.find_first_of("= ");
  if (mark == std::string::npos) return *fault;
  if (program[mark] == '=') return fault->WithRemedy("to set a variable, write 'env' before it");
  return fault->WithRemedy("correct the path; if it is a whole command line, remove its quotes");
}

}  // namespace

Supervisor::Supervisor(uv_loop_t* loop, Plan plan, Output* output, Connect connect)
    : loop_(loop),
      plan_(std::move(plan)),
      output_(output),
      notifications_(loop, runtime::NotifySocket::NameOfManager()),
      registration_(loop, &plan_, output, std::move(connect),
                    {[this](const Result<Address>& host) { HandleTry(host); },
                     [this](const Failure& failure) { HandleRefusal(failure); },
                     [this](const std::string& notice) { HandleNotice(notice); }}),
      health_(loop, &plan_, output, [this](const auto& check) { HandleHealth(check); }) {}

void Supervisor::Start() {
  registration_.Start();
  const int error =
      signals_.Start(loop_, [this](const SignalInbox::Signal& signal) { HandleSignal(signal); });
  if (error != 0) {
    Fail({ExitCode::kError, SystemError(error).During("cannot watch for signals")}, kError);
  }
}

// The program starts after the first try, so that the agent can refuse us before. An agent that is
// away does not stop it.
void Supervisor::HandleTry(const Result<Address>& host) {
  if (!program_.has_started()) Launch(host);
  if (host.ok() && program_.is_running() && !is_stopping_) health_.Watch(*host);
}

void Supervisor::Launch(const Result<Address>& host) {
  const std::vector<Address> others = runtime::Listeners::OfThisHost().On(plan_.port);
  was_port_free_ = others.empty();
  // Otherwise the checks would find the other program, and take it for ours.
  if (host.ok() && runtime::AnyTakes(others, host->WithPort(plan_.port)) &&
      !AnyHasPort(sockets_, plan_.port)) {
    return Fail({errors::kPortInUse, "cannot start " + plan_.service,
                 "another process is already listening on port " + std::to_string(plan_.port),
                 "stop it first, or choose another port; 'sudo ss -tlpn' shows the process"},
                kError);
  }
  const int error = program_.Start(
      loop_,
      {plan_.command, signals_.blocked_before(), plan_.port, AnyHasPort(sockets_, plan_.port),
       StopSignal(SIGTERM), plan_.stop_timeout, plan_.crash_timeout, notifications_.Open(),
       [this](const std::string& line) { output_->Talk(TerminalSafe(line)); }},
      {[this](const ChildProgram::End& end) { HandleEnd(end); },
       [this](const ChildProgram::End& end) { Close(FinalReason(end, false)); },
       [this](int signal) {
         signals_.Read();
         program_.Request(ReaperRequest::kRelay, signal);
       }});
  notifications_.Trust(program_.id());
  // Commands of checks must not get them.
  for (const int fd : sockets_) fcntl(fd, F_SETFD, FD_CLOEXEC);
  if (error == 0) return;
  registration_.End(std::string(model::kApplicationFailed) + "to start");
  const std::string& name = plan_.command[0];
  Fail({ExitCode::kError, WhyNotStarted(name, error).During("cannot start '" + name + "'")},
       error == ENOENT ? runtime::kProgramNotFound : runtime::kProgramNotRunnable);
}

// A program that nobody can find is of no use, and its user should learn of it at once.
void Supervisor::HandleRefusal(const Failure& failure) {
  if (!program_.is_running()) return Fail(failure, static_cast<int>(failure.exit));
  output_->Fail(failure);
  output_->Talk("sending SIG" + std::string(sigabbrev_np(StopSignal(SIGTERM))) +
                " to the program, because the agent rejected " + plan_.service);
  own_exit_ = ExitCode::kError;
  is_stopping_ = true;
  health_.Close();
  program_.Request(ReaperRequest::kStop, StopSignal(SIGTERM));
}

void Supervisor::HandleNotice(const std::string& notice) {
  if (is_stopping_) return;
  if (notice == api::kHostIsIsolated) {
    own_exit_ =
        output_->Fail({errors::kIsolated, "this host is isolated, so the program is being stopped",
                       "no other member is responding (--on-isolation exit)",
                       "check the network of this host, then start the program again"});
  } else if (notice == api::kHostIsEvicted) {
    own_exit_ =
        output_->Fail({errors::kEvicted, "this host was evicted, so the program is being stopped",
                       "it was removed with 'muster force-leave --evict'",
                       "start the agent again to rejoin, then start the program"});
  }
  if (own_exit_) Drain(StopSignal(SIGTERM));
}

void Supervisor::HandleHealth(const api::OwnCheckRequest& check) {
  registration_.Set(check.reason
                        ? Registration::State{"down", *check.reason, !health_.has_answered()}
                        : Registration::State{"up", ""});
  registration_.DescribeCheck(check);
}

void Supervisor::HandleSignal(const SignalInbox::Signal& signal) {
  if (!program_.is_running()) {
    // It has not started yet. Only a new size of the window does not matter.
    if (signal.number == SIGWINCH) return;
    return Fail({errors::kInterrupted, "interrupted", "", ""}, 128 + signal.number);
  }
  program_.Request(ReaperRequest::kReceived, signal.number);
  const bool has_it_already = signal.is_key && program_.SharesTerminal();
  const bool asks_to_stop = signal.number == SIGTERM || signal.number == SIGINT;
  // A terminal sends SIGWINCH for each new size of its window.
  const bool stops = asks_to_stop || (signal.number == plan_.stop_signal && !signal.is_resize);
  // After a crash, the processes already have the stop signal, and a second one could abort them.
  if (stops && std::exchange(is_stop_unrequested_, false)) return;
  if (stops && has_it_already) program_.Request(ReaperRequest::kStopFromTerminal, signal.number);
  if (stops && !is_stopping_) return Drain(has_it_already ? 0 : StopSignal(signal.number));
  if (stops && drain_.is_active()) {
    drain_.Stop();
    return program_.Request(ReaperRequest::kStop, signal.number);
  }
  if (has_it_already || (signal.is_resize && program_.SharesTerminal())) return;
  program_.Request(ReaperRequest::kForward, signal.number);
  // SIGHUP requests a reload, even if the program does not survive it.
  if (IsInUse() && !signal.is_resize && signal.number != SIGHUP) {
    forwarded_ = signal.number;
    forwarded_ms_ = uv_now(loop_);
  }
  // For many programs, one of the other signals means a stop, too.
  health_.Hurry();
}

// Tells the cluster that the program will stop, and then the program. `signal` is 0 if it knows.
void Supervisor::Drain(int signal) {
  is_stopping_ = true;
  health_.Close();
  if (health_.is_well()) registration_.Set({"draining", ""});
  if (signal == 0) return;
  const auto stop = [this, signal] { program_.Request(ReaperRequest::kStop, signal); };
  if (!IsInUse()) return stop();
  drain_.Start(static_cast<uint64_t>(plan_.drain.millis_ceil()), stop);
}

// A graceful shutdown can take long, but a program that stays healthy is not shutting down.
bool Supervisor::IsCausedByForwardedSignal(const ChildProgram::End& end) const {
  if (forwarded_ == 0) return false;
  if (end.exit_code != 0) return end.exit_code == 128 + forwarded_;
  const Duration limit = health_.is_well() ? Duration::Seconds(2) : plan_.stop_timeout;
  return uv_now(loop_) - forwarded_ms_ <= static_cast<uint64_t>(limit.millis());
}

void Supervisor::HandleEnd(const ChildProgram::End& end) {
  if (!is_stopping_ && IsCausedByForwardedSignal(end)) {
    const std::string name = sigabbrev_np(forwarded_);
    output_->Talk("warning: the program exited after a forwarded SIG" + name +
                  ", without waiting for --drain\n  try: if this signal is meant to stop it, as "
                  "with an image's STOPSIGNAL, use --stop-signal " +
                  name);
  }
  exit_code_ = own_exit_ ? static_cast<int>(*own_exit_) : end.exit_code;
  constexpr char kStayInFront[] =
      "run the program in the foreground, for example nginx with -g 'daemon off;'";
  std::string reason = FinalReason(end, end.exit_code != 0);
  if (end.exit_code == 0 && !is_stopping_) {
    if (was_port_free_ && !runtime::Listeners::OfThisHost().On(plan_.port).empty()) {
      exit_code_ = static_cast<int>(output_->Fail(
          {errors::kCommandFailed, "the program of " + plan_.service + " went to the background",
           "it is still listening on its port, but is not available as a service in the cluster",
           std::string("stop it, then ") + kStayInFront}));
      reason = std::string(model::kApplicationFailed) + "to stay in the foreground";
    } else if (!health_.has_answered()) {
      output_->Talk("warning: the program exited before " + plan_.service +
                    " was up; if it went to the background, " + kStayInFront);
    }
  }
  health_.Close();
  drain_.Stop();
  // During a stop, the instance stays 'draining' while its processes finish their requests.
  if (std::exchange(is_stopping_, true)) {
    return program_.Request(ReaperRequest::kStop, StopSignal(SIGTERM));
  }
  registration_.End(reason);
  is_stop_unrequested_ = true;
  // The starter of a daemon exits with 0, and so does nginx's old master after an upgrade.
  program_.Request(end.exit_code == 0 ? ReaperRequest::kDetach : ReaperRequest::kStopAfterCrash,
                   StopSignal(SIGTERM));
}

void Supervisor::Fail(const Failure& failure, int exit_code) {
  output_->Fail(failure);
  exit_code_ = exit_code;
  Close("");
}

void Supervisor::Close(const std::string& reason) {
  health_.Close();
  registration_.End(reason);
  signals_.Close();
  notifications_.Close();
  drain_.Close();
}

ExitCode RunProgram(Output& output, const RunOptions& options, const Connect& connect) {
  Result<Plan> plan = ReadPlan(options);
  if (!plan.ok()) return output.Fail(plan.failure());
  uv_loop_t loop;
  MUSTER_CHECK(uv_loop_init(&loop) == 0);
  Supervisor supervisor(&loop, *std::move(plan), &output, connect);
  supervisor.Start();
  uv_run(&loop, UV_RUN_DEFAULT);
  MUSTER_CHECK(uv_loop_close(&loop) == 0);
  return static_cast<ExitCode>(supervisor.exit_code());
}

const CommandText kRunText = {
    "run", "--service NAME:PORT -- COMMAND...", "run a program and register it as a service",
    R"(  muster run --service web:8080 -- ./server --port 8080
  muster run --service web:8080 --check http:/health --drain 5s -- ./server
  muster run --service web:80 --stop-signal QUIT -- nginx -g 'daemon off;'
  muster run --service web:8080 --address eth0 -- ./server     in a container
  muster run --service db:5432 --check 'exec:pg_isready -q' --tag role=primary -- ./start-db
)",
    R"(The program is registered as a service on this host when its first health check passes.
Every member then lists it in 'muster services'. The service is marked 'down' as soon as the program
exits or its port is closed, or after 3 consecutive health checks fail for another reason. The
program must stay in the foreground. If it has not passed a check by the end of --start-period, it
keeps running, and is listed as 'broken' until it does.

Health checks:
  tcp            the port accepts a connection (default)
  http:/PATH     the response has a status from 200 to 399; https:/PATH does the same over TLS
  URL            the same for a full URL, such as https://localhost:8443/health
  exec:COMMAND   the shell command exits with code 0
Health checks without a URL connect to --address, or by default to the agent's advertised address.
The program must therefore listen on that address or on 0.0.0.0 (IPv6: [::]).

Signals:
  SIGTERM, SIGINT   mark the service as 'draining', wait for --drain, then forward the signal (or
                    send --stop-signal); a second signal is forwarded immediately
  SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH   forwarded immediately, except the --stop-signal
Ctrl-C stops the program immediately, because the terminal also sends SIGINT to it directly.
If 'muster run' itself is killed, the program receives the stop signal. After a stop or a crash,
so do the processes that outlive the command, such as the server behind 'npm start'. In a systemd
unit, set KillMode=mixed, or the program will receive SIGTERM before the service is drained. Socket
activation, Type=notify and WatchdogSec= work as they do without 'muster run'.

The exit code is that of the program, or 128 + N if signal N terminated it. If the program cannot
start, the exit code is 127 or 126. If the agent rejects the service, the program is stopped
and the exit code is 1. If no agent is running, 'muster run' starts the program anyway, prints a
warning, and registers the service later.

With --on-isolation exit, the program is stopped if two or more members have been unresponsive for
2.5 times the tolerance and no other member responds (exit code 5), or if this host is evicted (exit
code 6).
)"};

CommandDef RunProgramCommand() {
  const auto values = std::make_shared<RunOptions>();
  CommandDef command = {kRunText, values, RunDefs(values.get()),
                        [](Outside& outside, const RunOptions& options) {
                          return RunProgram(outside.output, options, outside.connect);
                        }};
  command.program = &values->command;
  command.keeps_signals = true;
  return command;
}

}  // namespace muster::cli
