#pragma once

#include <uv.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// Sends messages such as "READY=1" to systemd, as sd_notify(3) does, but never blocks. While the
// queue of systemd is full, the messages wait here, in order.
class NotifySocket {
 public:
  // `name`: as in $NOTIFY_SOCKET, where a leading '@' means an abstract socket. Without a valid
  // name, all messages are dropped.
  NotifySocket(uv_loop_t* loop, std::string name) : name_(std::move(name)), retry_(loop) {}
  ~NotifySocket() { Close(); }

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

  const std::string name_;
  std::deque<Message> waiting_;
  Timer retry_;  // active while messages wait
};

}  // namespace muster::runtime
