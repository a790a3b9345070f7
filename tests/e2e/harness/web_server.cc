#include "tests/e2e/harness/web_server.h"

#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

constexpr char kGreeting[] = "listening, process ";

// Each run has its own output.
std::string NextOutputPath(const Agent& agent) {
  static int count = 0;
  return absl::StrCat(agent.log_path(), "-run-", ++count);
}

std::vector<std::string> RunArguments(const std::string& service, const std::string& address,
                                      const std::vector<std::string>& flags) {
  std::vector<std::string> arguments = {"run", "--service=" + service};
  arguments.insert(arguments.end(), flags.begin(), flags.end());
  arguments.push_back("--");
  const std::vector<std::string> command = WebServerCommand(address);
  arguments.insert(arguments.end(), command.begin(), command.end());
  return arguments;
}

}  // namespace

std::vector<std::string> WebServerCommand(const std::string& address) {
  return {"/usr/bin/python3", "tests/e2e/harness/web_server.py", address};
}

WebServer::WebServer(const Agent& agent, const std::string& service,
                     const std::vector<std::string>& flags)
    : address_(agent.ip() + service.substr(service.find(':'))),
      command_(NextOutputPath(agent), RunArguments(service, address_, flags), agent.socket()) {
  std::string output;
  WaitUntil(kTestDeadline, [&] {
    output = command_.Output();
    return output.ends_with('\n') || !command_.running();
  });
  const size_t greeting = output.find(kGreeting);
  if (greeting == std::string::npos) return;
  const int process = atoi(output.c_str() + greeting + sizeof kGreeting - 1);
  server_ = static_cast<int>(syscall(SYS_pidfd_open, process, 0));
}

WebServer::~WebServer() {
  Signal(SIGKILL);
  if (server_ >= 0) close(server_);
}

bool WebServer::running() const {
  pollfd end = {server_, POLLIN, 0};
  return server_ >= 0 && poll(&end, 1, 0) == 0;
}

void WebServer::Signal(int signal_number) {
  if (server_ >= 0) syscall(SYS_pidfd_send_signal, server_, signal_number, nullptr, 0);
}

}  // namespace muster::e2e
