#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "tests/lifecycle/terms.h"

namespace muster::lifecycle {

// An item of GET /v1/services.
struct Row {
  InstanceId id;
  std::string status, reason, phase;
  bool is_failing = false, is_inferred = false, is_delisted = false;
  int crashes = 0;
};

struct InstanceEvent {
  InstanceId id;
  std::string type, phase;
};

struct Failure {
  TimePoint began;
  bool is_open = false;
  size_t outages = 0;  // 0 if it is about members
  std::set<std::string> hosts, services;
  std::string summary;
};

struct DoctorRow {
  bool is_wrong = false;
  std::string text;
};

// The services of a host, as gossip carries them.
struct Update {
  uint64_t epoch = 0, number = 0;
  TimePoint sent_at;
  std::string payload;
  std::string patch;  // against the previous update; can be empty
};

struct Membership {
  MemberState state = MemberState::kForgotten;
  TimePoint since;
  TimePoint started;  // its agent
};

// The product's service code and HTTP routes, connected as in ServiceKeeper, but in virtual time
// and without a network. The data directory and the history outlast each run of the agent.
class Agent {
 public:
  using Connection = size_t;                      // 0: none
  using Config = std::map<InstanceId, Duration>;  // each [[service]], with its start period

  // `now` is the cluster's clock. Each host's monotonic clock begins when it boots.
  Agent(int host, const TimePoint* now);
  ~Agent();

  void Boot();
  void Start(const Membership& self);
  void Terminate(Stop how);
  bool is_running() const { return run_ != nullptr; }
  // A running agent reloads it.
  void Configure(const Config& config);

  // Returns the response's error message, or an empty string.
  std::string Request(const std::string& method, const std::string& target,
                      const std::string& body = "");
  Connection Hold(const std::string& target, const std::string& body);
  void Disconnect(Connection connection);

  // Gives each running health check a result.
  void RunChecks(const std::function<Port(int port)>& probe);
  TimePoint next_timer() const;
  void RunTimers();

  // `is_event` is false after `muster restart`, which changes only the run of the member.
  void See(int host, const Membership& member, bool is_event = true);
  std::vector<Update> TakeUpdates();
  void Receive(int host, const Update& update, bool prefers_patch);

  std::vector<Row> List(bool with_lost);
  // The instances in the Consul catalog, and whether each passes all its checks.
  std::map<InstanceId, bool> Catalog();
  std::vector<InstanceEvent> TakeEvents();  // includes self.started
  const std::vector<Failure>& Failures();   // the incidents that are failures
  // The samples of the metrics muster_service_* that are not 0.
  std::map<std::string, int> Metrics();
  DoctorRow Doctor();

 private:
  class Run;
  struct Disk;

  const int host_;
  const TimePoint* const now_;
  TimePoint booted_;
  Config config_;
  std::unique_ptr<Disk> disk_;
  std::unique_ptr<Run> run_;
  // Most steps change nothing on most agents, so these results are reused.
  std::string list_body_;
  std::vector<Row> rows_;
  size_t events_in_failures_ = 0;
  std::vector<Failure> failures_;
};

}  // namespace muster::lifecycle
