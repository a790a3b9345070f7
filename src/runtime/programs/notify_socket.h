#pragma once

#include <uv.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// Sends messages such as "READY=1" to systemd, as sd_notify(3) does, but never blocks. While
// systemd's socket is full, this object queues the messages and retries them in order, so the
// caller must keep the object alive and the event loop running.
class NotifySocket {
 public:
  // `name` has the format of $NOTIFY_SOCKET, where a leading '@' means an abstract socket. If it is
  // invalid, all messages are dropped.
  NotifySocket(uv_loop_t* loop, std::string name) : name_(std::move(name)), retry_(loop) {}
  ~NotifySocket() { Close(); }

  // Returns $NOTIFY_SOCKET, or an empty string if there is no service manager.
  static std::string NameOfManager();

  // Sends `text` to systemd with the descriptors in `files` attached. This object closes the
  // descriptors once the message is sent or discarded.
  void Send(std::string text, std::vector<int> files = {});
  // Discards all unsent messages.
  void Close();

 private:
  struct Message {
    std::string text;
    std::vector<int> files;
  };
  // Returns false if the message must be retried, usually because systemd's queue is full.
  bool TrySend(const Message& message) const;
  void Flush();
  void DropFirst();

  const std::string name_;
  std::deque<Message> waiting_;
  // Retries sending periodically while `waiting_` is not empty.
  Timer retry_;
};

}  // namespace muster::runtime
