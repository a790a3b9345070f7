#include "src/agent/agent.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <malloc.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>
#include <utility>

#include "src/agent/common/config.h"
#include "src/agent/common/print_failure.h"
#include "src/agent/restart/handover.h"
#include "src/agent/running_agent.h"
#include "src/agent/signals.h"
#include "src/agent/start/config_warnings.h"
#include "src/agent/start/logging.h"
#include "src/agent/start/preparation.h"
#include "src/agent/start/settings.h"
#include "src/api/server.h"
#include "src/base/version.h"
#include "src/member/common/host_facts.h"
#include "src/member/common/lock_watch.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/event_log.h"
#include "src/runtime/programs/child.h"
#include "src/runtime/programs/descriptor_limit.h"
#include "src/runtime/programs/descriptors.h"
#include "src/store/disk/durable_file.h"

namespace muster::agent {
namespace {

// These settings must be made before anything else starts.
void PrepareProcess() {
  // One malloc arena: there are few threads, and an arena never gives its memory back.
  mallopt(M_ARENA_MAX, 1);
  // Large blocks go back to the system one by one. Many at once would hold the loop.
  mallopt(M_MMAP_THRESHOLD, 64 * 1024);
  // If a client disconnects, only the write fails.
  std::signal(SIGPIPE, SIG_IGN);
  runtime::RaiseDescriptorLimit(api::Server::kDescriptors);
  // This must come before the first thread, too.
  Signals::Block();
}

// A core dump would hold the secrets that were read, and the datastore's password or TLS key.
bool HasSecrets(const Preparation& prepared) {
  const Settings& settings = prepared.settings;
  return !prepared.keys.ring.empty() || prepared.access.certificate != nullptr ||
         settings.datastore.has_secret() || !settings.datastore_file.empty() ||
         settings.datastore.shown.find("sslcert=") != std::string::npos;
}

// Releases `lock`, and gives `muster leave` up to a second to exit; see member::LockWatch.
void OutliveLockWatcher(const std::string& data_directory, store::Descriptor lock) {
  // A script needs another 0.1 s to pass on the exit code, and it may overwrite the program. So a
  // shell does the waiting: an exec releases the program file before it closes the lock.
  if (const std::optional<pid_t> watcher = member::LockWatcherInScript(data_directory)) {
    constexpr char kWait[] =
        "exec 2>&-; n=0; while [ -d /proc/$1 ] && [ $((n += 1)) -le 100 ]; do sleep 0.01; done; "
        "sleep 0.1; exit 0";
    for (const int stop_signal : {SIGTERM, SIGINT, SIGHUP}) std::signal(stop_signal, SIG_IGN);
    const std::array<char*, 1> no_variables = {};  // they can hold secrets
    execle("/bin/sh", "sh", "-c", kWait, "sh", std::to_string(*watcher).c_str(), nullptr,
           no_variables.data());
  }
  { const store::Descriptor released = std::move(lock); }
  constexpr int kWaitMaxMs = 1000;
  for (int waited = 0; waited < kWaitMaxMs && member::HasLockWatcher(data_directory); ++waited) {
    poll(nullptr, 0, 1);
  }
}

ExitCode CheckAndRun(const Config& config) {
  const Handover handover = Handover::Take();
  runtime::NoteGivenDescriptors();  // again: those that were handed over are our own
  Preparation prepared = Prepare(config, member::ReadHostFacts());
  prepared.Note(prepared.settings.no_address);
  if (!prepared.problems.empty()) {
    // Older versions would show the link as a part of the suggested command.
    PrintFailure(prepared.problems[0], /*with_link=*/!handover.is_trial);
    return absl::IsInvalidArgument(prepared.problems[0]) ? ExitCode::kUsage : ExitCode::kError;
  }
  if (HasSecrets(prepared)) ForbidCoreDumps();
  if (handover.is_trial) {
    if (const absl::Status log = CheckLogFile(prepared.settings.log_file); !log.ok()) {
      PrintFailure(log, /*with_link=*/false);
      return ExitCode::kError;
    }
    std::fputs(Trial::PassedLines(kVersion).c_str(), stdout);
    return ExitCode::kOk;
  }
  const Settings& settings = prepared.settings;
  if (const absl::Status logging =
          StartLogging(settings.log_level, settings.log_format, settings.log_file);
      !logging.ok()) {
    PrintFailure(logging);
    return ExitCode::kError;
  }
  for (std::string& warning : WarnOfBrokenPrograms(prepared.broken_programs)) {
    prepared.warnings.push_back(std::move(warning));
  }
  for (const std::string& warning : prepared.warnings) {
    LOG(WARNING) << runtime::DetailLine("start.warning", warning);
  }
  runtime::Child::ReapInherited();
  std::optional<RunningAgent> agent(std::in_place, config, settings, std::move(prepared.keys),
                                    std::move(prepared.access), handover);
  if (const absl::Status started = agent->Start(); !started.ok()) {
    PrintFailure(started);
    agent->Stop(ExitCode::kError);
  }
  const ExitCode exit_code = agent->Run();
  if (exit_code == ExitCode::kOk && member::HasLockWatcher(settings.data_dir)) {
    FlushLog();
    store::Descriptor lock(fcntl(agent->lock_fd(), F_DUPFD_CLOEXEC, 0));
    agent.reset();
    OutliveLockWatcher(settings.data_dir, std::move(lock));
  }
  return exit_code;
}

}  // namespace

ExitCode Run(const Config& config) {
  PrepareProcess();
  const ExitCode exit_code = CheckAndRun(config);
  FlushLog();
  return exit_code;
}

}  // namespace muster::agent
