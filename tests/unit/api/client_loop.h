#pragma once

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>
#include <uv.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

// A loop in the test's thread, and blocking clients in other threads.

namespace muster::api {

class TestLoop {
 public:
  TestLoop() {
    uv_loop_init(&loop_);
    uv_async_init(&loop_, &async_, [](uv_async_t*) {});
    uv_timer_init(&loop_, &limit_);
    uv_idle_init(&loop_, &idle_);
    uv_prepare_init(&loop_, &prepare_);
  }
  TestLoop(const TestLoop&) = delete;
  TestLoop& operator=(const TestLoop&) = delete;
  ~TestLoop() {
    uv_close(reinterpret_cast<uv_handle_t*>(&async_), nullptr);
    uv_close(reinterpret_cast<uv_handle_t*>(&limit_), nullptr);
    uv_close(reinterpret_cast<uv_handle_t*>(&idle_), nullptr);
    uv_close(reinterpret_cast<uv_handle_t*>(&prepare_), nullptr);
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(uv_loop_close(&loop_), 0) << "a handle was not closed";
  }
  uv_loop_t* get() { return &loop_; }

  // Runs the loop until the condition is true. Returns false if this takes too long. Also checks
  // the condition between the timers and the wait of a turn.
  bool RunUntil(const std::function<bool()>& condition, uint64_t limit_ms = 20'000) {
    bool expired = false;
    limit_.data = &expired;
    uv_timer_start(
        &limit_, [](uv_timer_t* timer) { *static_cast<bool*>(timer->data) = true; }, limit_ms, 0);
    prepare_.data = const_cast<std::function<bool()>*>(&condition);
    uv_prepare_start(&prepare_, [](uv_prepare_t* prepare) {
      if ((*static_cast<std::function<bool()>*>(prepare->data))()) uv_stop(prepare->loop);
    });
    while (!condition() && !expired) uv_run(&loop_, UV_RUN_ONCE);
    uv_prepare_stop(&prepare_);
    uv_timer_stop(&limit_);
    return condition() && !expired;
  }
  // Runs the loop while `client` runs in another thread. With `each_turn`, the loop never waits,
  // and calls it in every turn.
  void RunClient(const std::function<void()>& client,
                 const std::function<void()>& each_turn = nullptr) {
    idle_.data = const_cast<std::function<void()>*>(&each_turn);
    if (each_turn) {
      uv_idle_start(&idle_,
                    [](uv_idle_t* idle) { (*static_cast<std::function<void()>*>(idle->data))(); });
    }
    std::atomic<bool> done = false;
    std::thread thread([&] {
      client();
      done = true;
      uv_async_send(&async_);
    });
    EXPECT_TRUE(RunUntil([&] { return done.load(); }, 100'000));
    uv_idle_stop(&idle_);
    thread.join();
  }

 private:
  uv_loop_t loop_;
  uv_async_t async_;
  uv_timer_t limit_;
  uv_idle_t idle_;
  uv_prepare_t prepare_;
};

// A folder with a path that is short enough for sockets. The destructor removes it and its files.
class ShortFolder {
 public:
  ShortFolder() { EXPECT_NE(mkdtemp(path_), nullptr); }
  ~ShortFolder() {
    for (const char* name : {"/a.sock", "/file"}) unlink((std::string(path_) + name).c_str());
    rmdir(path_);
  }
  std::string socket() const { return std::string(path_) + "/a.sock"; }
  std::string file() const { return std::string(path_) + "/file"; }

 private:
  char path_[32] = "/tmp/muster-api-XXXXXX";
};

// A client that sends raw bytes. Reads time out after ten seconds.
class RawClient {
 public:
  explicit RawClient(const std::string& path) : fd_(socket(AF_UNIX, SOCK_STREAM, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, path.c_str(), path.size() + 1);
    Connect(address);
  }
  // Over TCP, to this port of 127.0.0.1.
  explicit RawClient(uint16_t port) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    Connect(address);
  }
  RawClient(const RawClient&) = delete;
  RawClient& operator=(const RawClient&) = delete;
  ~RawClient() { Hangup(); }

  bool connected() const { return connected_; }
  void Hangup() {
    if (fd_ >= 0) close(std::exchange(fd_, -1));
  }
  // False if the connection is closed.
  bool Send(std::string_view text) {
    while (!text.empty()) {
      const ssize_t sent = send(fd_, text.data(), text.size(), MSG_NOSIGNAL);
      if (sent <= 0) return false;
      text.remove_prefix(static_cast<size_t>(sent));
    }
    return true;
  }
  // Reads until the text has come, or the other side closes.
  std::string ReadUntil(std::string_view text) {
    char buffer[4096];
    while (read_.find(text) == std::string::npos) {
      const ssize_t size = recv(fd_, buffer, sizeof(buffer), 0);
      if (size <= 0) break;
      read_.append(buffer, static_cast<size_t>(size));
    }
    return read_;
  }
  // Whether the other side closes, or sends more, within this time.
  bool WaitReadable(int milliseconds) const {
    pollfd wanted = {fd_, POLLIN, 0};
    return poll(&wanted, 1, milliseconds) != 0;
  }
  std::string ReadAll() { return ReadUntil(std::string_view("\0never", 6)); }

 private:
  template <typename SocketAddress>
  void Connect(const SocketAddress& address) {
    connected_ = connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
    const timeval limit{10, 0};
    setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
  }

  int fd_;
  bool connected_ = false;
  std::string read_;
};

}  // namespace muster::api
