#pragma once

#include <functional>

#include "src/agent/common/identity_keeper.h"
#include "src/agent/events/event_keeper.h"
#include "src/agent/handlers/handlers.h"
#include "src/agent/history/history_keeper.h"
#include "src/agent/place/member_file.h"
#include "src/agent/restart/handover.h"
#include "src/agent/restart/trial.h"
#include "src/agent/services/service_keeper.h"
#include "src/api/offer/backend.h"
#include "src/api/server.h"
#include "src/runtime/driver.h"
#include "src/store/disk/data_folder.h"

namespace muster::agent {

// Replaces the program of this process by the installed one, for POST /v1/restart. It tries that
// program, saves the identity, answers the client, closes the API but not its sockets, and starts
// the new program. If a step fails, the agent runs on.
class Restarter {
 public:
  // The parts of the agent that a restart needs.
  struct Agent {
    store::DataFolder* folder;
    IdentityKeeper* keeper;
    MemberFile* members;
    runtime::Driver* driver;
    api::Server* server;
    Handlers* handlers;
    EventKeeper* events;
    HistoryKeeper* history;
    ServiceKeeper* services;
    // Opens the API again, on these sockets: the new program did not start, or the agent leaves.
    std::function<void(const Handover& sockets)> run_on;
  };

  void Begin(Agent agent, const api::ProgramTried& tried);
  // The agent stops. A hand-over that is under way still ends with `run_on`.
  void Cancel();
  // The server is closing, or has closed.
  bool is_handing_over() const { return step_ == Step::kHandingOver; }

 private:
  enum class Step { kNone, kPreparing, kHandingOver };

  bool is_ending() const { return cancelled_ || agent_.driver->node().own_state().is_leaving; }
  void Decide(absl::StatusOr<std::string> version);
  void HandOver();
  void Replace(const api::Server::Sockets& sockets);

  Agent agent_;
  api::ProgramTried tried_;
  Program program_;
  Trial trial_;
  Step step_ = Step::kNone;
  bool cancelled_ = false;
};

}  // namespace muster::agent
