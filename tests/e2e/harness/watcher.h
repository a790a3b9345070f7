#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace muster::e2e {

// An event from an agent's stream; see EventShape in src/api/offer/event_shapes.h.
struct SeenEvent {
  int64_t arrived_us = 0;  // when the line arrived here; WallMicros()
  std::string type;        // "member.failed" ...
  std::string member;      // name; empty if the event is not about a member
  std::string to;
  std::string batch;
  std::vector<std::string> by;
  std::string line;  // the whole JSON line
};

// Records all events of one agent until it ends, in its own thread. Polling the list of members
// could miss a short change.
class Watcher {
 public:
  // Returns when the first event (`hello`) has arrived, or the stream has ended.
  explicit Watcher(const std::string& url);
  // Stop the agent first. Otherwise this waits for the next heartbeat of the stream.
  ~Watcher();
  Watcher(const Watcher&) = delete;
  Watcher& operator=(const Watcher&) = delete;

  bool connected() const { return greeted_.load(); }
  std::vector<SeenEvent> Events() const;
  // How many events satisfy `wanted`.
  int Count(const std::function<bool(const SeenEvent&)>& wanted) const;
  int CountType(const std::string& type, const std::string& member = "") const;

 private:
  void Read();
  bool TakeLine(const std::string& line);

  const std::string url_;
  std::atomic<bool> greeted_ = false;
  std::atomic<bool> ended_ = false;
  std::atomic<bool> stopping_ = false;
  mutable std::mutex mutex_;
  std::vector<SeenEvent> events_;  // guarded by mutex_
  std::thread thread_;
};

}  // namespace muster::e2e
