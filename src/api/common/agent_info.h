#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "src/core/common/event.h"

namespace muster::api {

// Facts about the agent that its node does not know. They never change during a run.
struct AgentInfo {
  std::string version;  // of the software
  std::string profile;  // "local", "lan", "wan"
  TimePoint started;
  size_t min_members = 1;          // with fewer, this host is not ready
  std::string read_socket = {};    // the path of the socket that only reads; the server sets it
  bool stops_if_isolated = false;  // --on-isolation exit
};

// Whether the agent can write its data folder.
struct DataFolderState {
  std::string path;
  std::string error;  // of the last write, with its remedy; empty: it worked
  TimePoint since;    // when writing began to fail
};

// What the handlers of the config file have done in this run.
struct HandlerStats {
  uint64_t succeeded = 0;
  uint64_t failed = 0;  // also killed ones, and programs that did not start
  uint64_t lost = 0;    // events that came too fast
};

// Events since the start of the agent, by type.
using EventCounts = std::map<core::EventType, uint64_t>;

// AgentInfo, and the addresses of the API server.
struct RunFacts {
  AgentInfo info;
  std::vector<std::string> urls;  // where clients connect
};

}  // namespace muster::api
