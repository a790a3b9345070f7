#include "tests/unit/cli/run/socket_agent.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace muster::cli {
namespace {

constexpr char kService[] = "/v1/services/web%3A8080";
constexpr char kStatus[] = R"({"name":"web-1","address":"127.0.0.1:7946"})";
constexpr char kRefusal[] = R"({"error":{"code":"busy","message":"64 services are enough"}})";

std::string Plain(int status, const std::string& body) {
  return "HTTP/1.1 " + std::to_string(status) +
         " Answer\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

// The beginning of an endless answer, with one line.
constexpr char kHeld[] =
    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
    "12\r\n{\"service\":\"web\"}\n\r\n";

void CloseAndDelete(uv_pipe_t* pipe) {
  uv_close(reinterpret_cast<uv_handle_t*>(pipe),
           [](uv_handle_t* handle) { delete reinterpret_cast<uv_pipe_t*>(handle); });
}

}  // namespace

struct SocketAgent::Connection {
  SocketAgent* agent;
  uv_pipe_t* pipe;
  std::string received = {};
  bool holds = false;
};

SocketAgent::~SocketAgent() { Close(); }

void SocketAgent::Open() {
  listener_ = new uv_pipe_t;
  uv_pipe_init(loop_, listener_, 0);
  listener_->data = this;
  ASSERT_EQ(uv_pipe_bind(listener_, path_.c_str()), 0);
  ASSERT_EQ(uv_listen(reinterpret_cast<uv_stream_t*>(listener_), 8,
                      [](uv_stream_t* listener, int) {
                        static_cast<SocketAgent*>(listener->data)->Accept();
                      }),
            0);
}

void SocketAgent::Close() {
  if (listener_ == nullptr) return;
  CloseAndDelete(std::exchange(listener_, nullptr));
  unlink(path_.c_str());
  while (!connections_.empty()) Drop(connections_.back());
}

void SocketAgent::Drop(Connection* connection) {
  std::erase(connections_, connection);
  if (connection->holds) log.push_back("gone");
  CloseAndDelete(connection->pipe);
  delete connection;
}

void SocketAgent::Accept() {
  auto* const connection = new Connection{this, new uv_pipe_t};
  connections_.push_back(connection);
  uv_pipe_init(loop_, connection->pipe, 0);
  connection->pipe->data = connection;
  auto* const stream = reinterpret_cast<uv_stream_t*>(connection->pipe);
  ASSERT_EQ(uv_accept(reinterpret_cast<uv_stream_t*>(listener_), stream), 0);
  uv_read_start(
      stream,
      [](uv_handle_t*, size_t, uv_buf_t* buffer) {
        static char bytes[4096];
        *buffer = uv_buf_init(bytes, sizeof bytes);
      },
      [](uv_stream_t* from, ssize_t size, const uv_buf_t* buffer) {
        auto* const self = static_cast<Connection*>(from->data);
        if (size < 0) return self->agent->Drop(self);
        std::string& received = self->received;
        received.append(buffer->base, static_cast<size_t>(size));
        const size_t end = received.find("\r\n\r\n");
        if (end == std::string::npos) return;
        const size_t length = received.find("Content-Length: ");
        const size_t body_bytes =
            length < end ? std::strtoul(received.c_str() + length + 16, nullptr, 10) : 0;
        if (received.size() < end + 4 + body_bytes) return;
        const std::string request = std::exchange(received, "");
        self->agent->Answer(self, request.substr(0, request.find(" HTTP/")),
                            request.substr(end + 4));
      });
}

void SocketAgent::Answer(Connection* connection, const std::string& head, const std::string& body) {
  std::string answer;
  if (head == "GET /v1/status") {
    ++status_requests;
    answer = Plain(200, kStatus);
  } else if (head.ends_with("&crash=1")) {
    ++crash_requests;
    answer = Plain(200, "{}");
  } else if (head.ends_with("/check")) {
    checks.push_back(body);
    answer = Plain(404, kRefusal);  // as from an agent before 1.1.0
  } else {
    const std::string put = "PUT " + std::string(kService);
    EXPECT_TRUE(head.starts_with(put)) << head;
    log.push_back(head.substr(std::min(put.size(), head.size())) + " " + body);
    connection->holds = status == 200 && head.find("?hold=1") != std::string::npos;
    answer = connection->holds ? kHeld : Plain(status, status == 200 ? "{}" : kRefusal);
  }
  uv_buf_t buffer = uv_buf_init(answer.data(), static_cast<unsigned>(answer.size()));
  EXPECT_EQ(uv_try_write(reinterpret_cast<uv_stream_t*>(connection->pipe), &buffer, 1),
            static_cast<int>(answer.size()));
}

}  // namespace muster::cli
