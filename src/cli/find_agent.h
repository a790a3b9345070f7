#pragma once

#include <functional>
#include <string>
#include <vector>

#include "src/cli/common/failure.h"

namespace muster::cli {

// Where to look for the agent.
struct AgentPlaces {
  // --agent or MUSTER_AGENT: PATH, HOST:PORT, unix:PATH or http[s]://HOST:PORT; can be empty
  std::string given;
  std::string data_base;  // member::DefaultDataBase(); empty: unknown
  std::string run_base;   // member::SpareSocketBase(); can be empty
  // Makes a relative path absolute, from the folder where the user is.
  std::function<std::string(const std::string&)> from_user_folder;
  // member::ServiceBases(): where to look if this user runs no agent.
  std::vector<std::string> service_bases = {};
};

// The URL of the agent for api::Client: `given`, or else the only live socket among
// DATA_BASE/agent.sock and DATA_BASE/*/agent.sock, and the same in RUN_BASE. If there is none, the
// same in the service bases. Sockets that accept no connection are left over from dead agents, and
// are skipped.
//   kUsage         `given` is not valid, or several agents are live (the error lists them)
//   kUnreachable   no agent is live
//   kNotPermitted  the agent is closed to this user, see ClosedAgent()
Result<std::string> FindAgent(const AgentPlaces& places);

// Why this user may not talk to the agent with the API socket `path`, and the ways in. If the
// user cannot even see the socket, it says that an agent may run there.
Failure ClosedAgent(const std::string& path);

// The token in this file, without blanks and comments. kError if there is none.
Result<std::string> ReadToken(const std::string& path);

}  // namespace muster::cli
