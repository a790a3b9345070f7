#pragma once

#include <string>
#include <vector>

#include "tests/e2e/harness/agent_process.h"
#include "tests/e2e/harness/running_command.h"

namespace muster::e2e {

// The command of a small web server at "IP:PORT". Its signals are in web_server.py.
std::vector<std::string> WebServerCommand(const std::string& address);

// That web server under `muster run`, which registers it at an agent. The destructor ends both.
class WebServer {
 public:
  // `service` is its name and port, such as "web:8080"; the server listens on the agent's IP
  // address. `flags` are for `muster run`. Returns when the server listens or `muster run` has
  // ended.
  WebServer(const Agent& agent, const std::string& service,
            const std::vector<std::string>& flags = {});
  ~WebServer();
  WebServer(const WebServer&) = delete;
  WebServer& operator=(const WebServer&) = delete;

  const std::string& address() const { return address_; }
  RunningCommand& command() { return command_; }  // `muster run`
  // About the server itself:
  bool running() const;
  void Signal(int signal_number);

 private:
  const std::string address_;
  RunningCommand command_;
  int server_ = -1;  // a descriptor of its process, which can never mean another one
};

}  // namespace muster::e2e
