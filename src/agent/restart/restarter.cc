#include "src/agent/restart/restarter.h"

#include <glog/logging.h>

#include <string>
#include <string_view>
#include <utility>

#include "src/agent/start/logging.h"
#include "src/base/strings.h"
#include "src/runtime/event_log.h"

namespace muster::agent {
namespace {

// The other members get no answer while the log is flushed.
constexpr int kFlushMillisMax = 100;

std::string Line(std::string_view event, std::string_view detail) {
  return runtime::LogLine().Add("event", event).Add("detail", detail).text();
}

}  // namespace

void Restarter::Begin(Agent agent, const api::ProgramTried& tried) {
  if (step_ != Step::kNone) {
    tried(absl::FailedPreconditionError("a restart is already under way"));
    return;
  }
  step_ = Step::kPreparing;
  agent_ = std::move(agent);
  tried_ = tried;
  absl::StatusOr<Program> program = Program::OfThisProcess();
  if (!program.ok() || is_ending()) {
    Decide(program.status());
    return;
  }
  program_ = *std::move(program);
  trial_.Start(agent_.driver->loop(), program_, [this](const absl::StatusOr<std::string>& version) {
    if (!version.ok()) {
      Decide(version);
      return;
    }
    // The new program needs the epoch and the peers. Without them the others could miss it.
    agent_.members->Flush([this, version](bool) {
      agent_.keeper->Save([this, version](const absl::Status& saved) {
        Decide(saved.ok()
                   ? version
                   : absl::StatusOr<std::string>(absl::FailedPreconditionError(saved.message())));
      });
    });
  });
}

void Restarter::Decide(absl::StatusOr<std::string> version) {
  if (is_ending()) version = absl::FailedPreconditionError("this agent is leaving");
  step_ = version.ok() ? Step::kHandingOver : Step::kNone;
  std::exchange(tried_, nullptr)(version);
  if (version.ok()) {
    HandOver();
  } else {
    LOG(WARNING) << Line("restart.refused", ToStd(version.status().message()));
  }
}

void Restarter::HandOver() {
  agent_.handlers->Stop([] {});
  agent_.server->HandOver([this](const api::Server::Sockets& sockets) {
    // Mostly their programs have ended meanwhile. The new program could not wait for them.
    agent_.handlers->Stop([this, sockets] {
      agent_.events->Flush([this, sockets] {
        // The history is last, because events still arrive.
        agent_.services->Flush(
            [this, sockets] { agent_.history->Flush([this, sockets] { Replace(sockets); }); });
      });
    });
  });
}

void Restarter::Replace(const api::Server::Sockets& sockets) {
  const runtime::Driver::Sockets gossip = agent_.driver->sockets();
  const Handover handover = {agent_.folder->lock_fd(), gossip.udp, gossip.tcp, sockets.unix_socket,
                             sockets.http};
  if (!is_ending()) {
    LOG(INFO) << Line("restart", program_.path);
    FlushLog(kFlushMillisMax);
    LOG(ERROR) << Line("restart.failed",
                       ToStd(program_.Replace(handover.Only(trial_.taken())).message()));
  }
  step_ = Step::kNone;
  agent_.run_on(handover);
}

void Restarter::Cancel() {
  cancelled_ = true;
  trial_.Cancel();
}

}  // namespace muster::agent
