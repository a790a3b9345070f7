#pragma once

#include <map>
#include <string>

#include "src/base/time.h"
#include "tests/e2e/harness/agent_cluster.h"
#include "tests/e2e/harness/agent_process.h"
#include "tests/testing/deadline.h"

namespace muster::e2e {

// A service, as an agent's API shows it. All fields are empty if the agent does not list it.
struct SeenService {
  std::string name;
  std::string member;
  std::string status;
  std::string reason;
  std::map<std::string, std::string> tags;
};
// `address` is where the program listens: "127.0.7.1:8080".
SeenService ServiceAt(const Agent& agent, const std::string& address);

// Waits until all running agents show the service with this status.
bool WaitService(Cluster* cluster, const std::string& address, const std::string& status,
                 Duration budget = kTestDeadline);

// The changes of a service in the events of one agent, in order: "up draining down".
std::string ServiceChanges(const Cluster& cluster, size_t agent, const std::string& address);

}  // namespace muster::e2e
