#pragma once

#include <uv.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace muster::cli {

// The API of an agent, as far as `muster run` uses it: HTTP on a unix socket, on the test's loop.
class SocketAgent {
 public:
  // Does not listen yet. The agent's host is 127.0.0.1.
  SocketAgent(uv_loop_t* loop, std::string path) : loop_(loop), path_(std::move(path)) {}
  ~SocketAgent();
  SocketAgent(const SocketAgent&) = delete;
  SocketAgent& operator=(const SocketAgent&) = delete;

  void Open();
  // As if the agent were killed: all connections end.
  void Close();

  // The answer to the next requests that change a service. 200: it is accepted.
  int status = 200;

  // Each request that changes a service, as "?hold=1 BODY" or " BODY", and "gone" when the
  // connection that holds the service has ended.
  std::vector<std::string> log;
  size_t status_requests = 0;
  std::vector<std::string> checks;  // the reports of its health check, which are not in `log`
  size_t crash_requests = 0;        // those with crash=1, which are not in `log`

 private:
  struct Connection;

  void Accept();
  void Answer(Connection* connection, const std::string& head, const std::string& body);
  void Drop(Connection* connection);

  uv_loop_t* loop_;
  const std::string path_;
  uv_pipe_t* listener_ = nullptr;  // null: closed
  std::vector<Connection*> connections_;
};

}  // namespace muster::cli
