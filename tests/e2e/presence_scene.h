#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/time.h"
#include "tests/e2e/datastore.h"
#include "tests/e2e/harness/agent_cluster.h"
#include "tests/e2e/harness/agent_process.h"
#include "tests/e2e/presence_rows.h"
#include "tests/testing/timing.h"

namespace muster::e2e {

// For timing tests with scenes. It is low because agents suspect a member after 200 ms.
inline constexpr StallLimit kSceneStall = CpuOrDiskStall(Duration::Millis(100));

// The agents of one cluster. They share a datastore, and have no --join.
class Scene {
 public:
  struct Options {
    std::string kind = "sqlite";
    std::string profile = "local";
    std::string cluster = "default";
    size_t first_address = 0;  // AddressOf() of the first agent; must differ between scenes
    Detection detection = kNeverFail;
    // This makes agents refresh their row every 6 s, so that tests are fast.
    std::vector<std::string> flags = {"--record-ttl=60s"};
    // Passes the URL with --datastore-file, so that it can be changed later.
    bool url_in_file = false;
    // In seconds, for PostgreSQL. The default of 2 s is too short for a busy machine.
    int connect_timeout = 60;
  };

  explicit Scene(Options options);

  const absl::Status& status() const { return made_; }  // whether the datastore was created
  Datastore& store() { return *store_; }
  // Null if the datastore is a file.
  ServerDatastore* server() { return dynamic_cast<ServerDatastore*>(store_.get()); }
  Cluster& cluster() { return cluster_; }
  Agent& operator[](size_t index) { return cluster_[index]; }
  PresenceRows& rows() { return *rows_; }
  const std::string& kind() const { return options_.kind; }
  const Options& options() const { return options_; }
  // Reads and writes the rows of another cluster in the same datastore.
  std::unique_ptr<PresenceRows> RowsOf(const std::string& cluster);
  // The --datastore-file, if url_in_file is set.
  std::string url_file() const { return cluster_.folder().path() + "/datastore"; }
  void WriteUrlFile();
  // Call this after the password of the datastore has changed.
  void RenewRows() { rows_ = RowsOf(options_.cluster); }

  // Adds an agent. Returns its index.
  size_t Add(const std::vector<std::string>& more = {});
  // Starts all agents that do not run, without waiting for them.
  absl::Status Launch();
  // Launch(), and then waits until all agents listen. A start syncs the data directory, so time
  // limits for the datastore count from here.
  absl::Status LaunchAndWait();
  // The time from `begin` until all running agents show exactly the running agents as alive.
  // Nothing if that takes longer than `budget`.
  std::optional<Duration> TimeToMeet(TimePoint begin, size_t agents, Duration budget);
  // Adds and starts `count` agents. Waits until they see each other and have their rows.
  absl::Status Form(size_t count);
  void KillAll();

  // The field "store" of the agent's status. Empty if the agent does not answer.
  nlohmann::json StoreOf(size_t index);
  std::string StoreStateOf(size_t index);
  bool WaitStoreState(const std::string& state);
  // A counter or gauge without labels from /metrics; -1 if it does not exist.
  double Metric(size_t index, const std::string& name);
  // How often the logs of all runs report a suspected or failed member, or a conflict.
  int Accusations();
  // Describes what is wrong. Returns "" if no member was suspected or failed, no agent has ended,
  // and all of `members` see each other as alive.
  std::string Disturbances(const std::set<std::string>& members);
  // Where an agent's output or answers contain one of the passwords; "" if nowhere.
  std::string FindSecret(const std::vector<std::string>& secrets);

 private:
  std::string AgentUrl() const;

  Options options_;
  absl::Status made_;
  Cluster cluster_;
  std::unique_ptr<Datastore> store_;
  std::unique_ptr<PresenceRows> rows_;
};

// One scene for each kind of datastore, each with its own addresses.
std::vector<std::unique_ptr<Scene>> MakeScenes(Scene::Options options,
                                               const std::vector<std::string>& kinds);

// Removes the remembered peers from the data folder of a stopped agent.
absl::Status ForgetPeers(const std::string& data_folder);

}  // namespace muster::e2e
