#pragma once

#include <uv.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

namespace muster::runtime {

// Sends messages such as "READY=1" to systemd, as sd_notify(3) does, but never blocks. While the
// queue of systemd is full, the messages wait here, in order.
class NotifySocket {
 public:
  // `name`: as in $NOTIFY_SOCKET, where a leading '@' means an abstract socket. Without a valid
  // name, all messages are dropped.
  NotifySocket(uv_loop_t* loop, std::string name) : loop_(loop), name_(std::move(name)) {}
  ~NotifySocket() { Close(); }
  NotifySocket(const NotifySocket&) = delete;
  NotifySocket& operator=(const NotifySocket&) = delete;

  // $NOTIFY_SOCKET. Empty: no service manager listens.
  static std::string NameOfManager();

  // `files` travel with the message, and are closed here.
  void Send(std::string text, std::vector<int> files = {});
  // Drops what still waits.
  void Close();

 private:
  struct Message {
    std::string text;
    std::vector<int> files;
  };
  // False: the queue is full.
  bool TrySend(const Message& message) const;
  void Flush();
  void DropFirst();

  uv_loop_t* loop_;
  const std::string name_;
  std::deque<Message> waiting_;
  uv_timer_t* retry_ = nullptr;  // only while messages wait; deleted when it is closed
};

}  // namespace muster::runtime
