#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/api/client/client.h"
#include "src/api/schema/service_why.h"
#include "src/api/schema/services.h"
#include "src/base/address.h"
#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/older_agent.h"
#include "src/cli/common/output.h"
#include "src/cli/run/plan.h"
#include "src/runtime/loop/timer.h"

namespace muster::cli {

// Keeps the service registered at the agent. The agent drops it when this connection ends. If the
// agent is away, this connects again, for ever.
class Registration {
 public:
  struct State {
    std::string status;       // up, draining, down
    std::string reason;       // why it is down
    bool is_overdue = false;  // it has never been up; the agent may decline to list it
    bool operator==(const State&) const = default;
  };
  struct Hooks {
    // After each try to reach the agent: the address of the service, or why there is none. It can
    // come again.
    std::function<void(const Result<Address>& host)> tried;
    // The agent refuses, and trying again does not help. Only if it was there from the beginning,
    // and has never taken the service.
    std::function<void(const Failure& failure)> refused;
    // An api::HostNotice, if the plan wants them.
    std::function<void(const std::string& notice)> noticed;
  };

  // `plan` and `output` must outlive this object.
  Registration(uv_loop_t* loop, const Plan* plan, Output* output, Connect connect, Hooks hooks);
  Registration(const Registration&) = delete;
  Registration& operator=(const Registration&) = delete;

  // The hooks run on the loop, and never within this.
  void Start();
  // Registers the service, or changes its status.
  void Set(State state);
  // Passes the latest result of the health check to the agent, for `muster why`.
  void DescribeCheck(api::OwnCheckRequest check);
  // Whether the cluster can know the service, even if the agent is away now.
  bool was_held() const { return was_held_; }
  // Tells why the program has ended, then closes everything. Destroy this object when the loop has
  // no handles any more.
  void End(const std::string& reason);

 private:
  enum class Step {
    kSeeking,  // of the agent
    kReady,    // there is nothing to register yet
    kHolding,
    kEnded,
  };

  void Seek();
  void TakeStatus(const absl::StatusOr<api::Response>& response);
  void Hold();
  void HandleLine(std::string_view line);
  void HandleHeld();
  void AskForCrashReports();
  void HandleLoss(const absl::StatusOr<api::Response>& response, const SentRequest& sent);
  void Tell();
  void TellCheck();
  void HandleTold(const absl::StatusOr<api::Response>& response);
  void Miss(const Failure& failure, bool is_refusal);
  bool IsRefusal(const absl::StatusOr<api::Response>& response) const;
  void Retry();
  void StartPatience();
  void Disconnect();

  uv_loop_t* loop_;
  const Plan* plan_;
  const std::string path_;  // of the service, in the API
  Output* output_;
  Connect connect_;
  Hooks hooks_;
  std::optional<api::AsyncClient> client_;  // set when an agent was found
  std::optional<api::Client> agent_;        // the same, for the last request
  std::string url_;                         // of the agent
  Step step_ = Step::kSeeking;
  std::optional<State> wanted_;  // unset: the program has not answered yet
  std::optional<State> told_;
  std::string check_, told_check_;  // request bodies
  bool is_telling_check_ = false;
  bool has_warned_of_address_ = false;
  bool is_held_ = false;
  bool was_held_ = false;
  // Until the program has run without the agent, or with it. After that, a refusal is only a reason
  // to try again.
  bool can_refuse_ = true;
  uint64_t hold_ = 0;             // the request that holds the service
  uint64_t update_ = 0;           // the request that changes the status; 0: there is none
  std::string problem_, remedy_;  // of the last failed attempt
  bool has_warned_ = false;
  runtime::Timer retry_{loop_};
  runtime::Timer patience_{loop_};  // runs while the agent should have the service, but has not
};

}  // namespace muster::cli
