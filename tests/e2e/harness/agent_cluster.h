#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/time.h"
#include "tests/e2e/harness/agent_process.h"
#include "tests/e2e/harness/watcher.h"
#include "tests/testing/deadline.h"

namespace muster::e2e {

// A new folder in /tmp. The destructor removes it, unless the variable MUSTER_KEEP is set. Its path
// is short, because the path of a unix socket has at most 107 bytes.
class ScratchFolder {
 public:
  ScratchFolder();
  ~ScratchFolder();
  ScratchFolder(const ScratchFolder&) = delete;
  ScratchFolder& operator=(const ScratchFolder&) = delete;

  const std::string& path() const { return path_; }
  // Makes and names a subfolder.
  std::string Sub(const std::string& name) const;

 private:
  std::string path_;
};

// Agents n1, n2, ... on 127.0.7.1, 127.0.7.2, ... The constructor starts none of them.
class Cluster {
 public:
  explicit Cluster(std::string profile = "lan", Detection detection = {})
      : profile_(std::move(profile)), detection_(detection) {}
  // Stops all running agents.
  ~Cluster();

  // Applies to the agents that are added from now on.
  void set_detection(Detection detection) { detection_ = detection; }

  // Adds an agent that joins through these earlier agents (by index). Returns its index.
  size_t Add(const std::vector<size_t>& join_through, const std::vector<std::string>& more = {});
  // Adds and starts `count` agents, and waits until they see each other. Each joins through the
  // previous one.
  absl::Status StartChain(size_t count);
  // Starts an added agent and waits for its ready line.
  absl::Status StartAgent(size_t index, bool with_join = true);
  // Records the events of a running agent from now until it ends; see Watcher.
  absl::Status Watch(size_t index);
  absl::Status WatchAll();

  Agent& operator[](size_t index) { return *agents_[index]; }
  Watcher& watcher(size_t index) { return *watchers_[index].back(); }
  // The events of one agent, over all of its watched runs.
  std::vector<SeenEvent> Events(size_t index) const;
  // The same count, over all watched agents.
  int CountEvents(const std::string& type, const std::string& member = "") const;
  size_t size() const { return agents_.size(); }
  const ScratchFolder& folder() const { return folder_; }

  // Whether all running agents, except paused ones, show all of `names` with this status.
  bool AllSee(const std::vector<std::string>& names, const std::string& status);
  bool WaitAllSee(const std::vector<std::string>& names, const std::string& status,
                  Duration budget = kTestDeadline);
  // Waits until all running agents, except paused ones, show exactly the running agents as alive.
  bool WaitWhole(Duration budget = kTestDeadline);
  std::vector<std::string> RunningNames();

  // The tables and the ends of the logs, for the message of a failed test.
  std::string Describe();

 private:
  const std::string profile_;
  Detection detection_;
  ScratchFolder folder_;
  std::vector<std::unique_ptr<Agent>> agents_;
  std::vector<std::vector<std::unique_ptr<Watcher>>> watchers_;  // by agent, one per watched run
};

// Loopback addresses for the tests: 127.0.7.1, 127.0.7.2, ... with 250 in each /24.
std::string AddressOf(size_t index);

}  // namespace muster::e2e
