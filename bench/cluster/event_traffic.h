#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "bench/cluster/order_statistics.h"
#include "src/base/time.h"

namespace muster::bench {

// How to speak with the agents of one program. Each request has its own connection.
struct EventDialect {
  std::string subscribe;   // asks for the stream of user events
  std::string subscribed;  // part of the answer, when the stream has begun
  std::function<std::string(const std::string& payload)> send;  // asks to send one event
  std::string accepted;  // part of the answer, when the agent has taken the event
  char before = '#';     // the characters around the number of an event, in a stream
  char after = '#';
};
EventDialect MusterDialect();  // HTTP and JSON lines
EventDialect SerfDialect();    // its RPC protocol, with msgpack
// Events of this type about services. The service has the event's number in its name; see
// ServiceOf. There is nothing to send.
EventDialect ServiceDialect(const std::string& type);
// The stream is that of the answers to one query with the name "bench". Each answer is an event.
// There is nothing to send.
EventDialect MusterQueryDialect(Duration timeout);
EventDialect SerfQueryDialect(Duration timeout);

// "#000017#...": a payload of 100 bytes that names the event.
std::string PayloadOf(size_t event);
// "s000017": the name of the service that the event is about.
std::string ServiceOf(size_t event);

// Finds the numbers of events in a stream, whatever its format is.
class EventScanner {
 public:
  explicit EventScanner(char before = '#', char after = '#') : before_(before), after_(after) {}
  void Scan(std::string_view bytes, const std::function<void(size_t event)>& found);

 private:
  char before_;
  char after_;
  std::string rest_;  // the end of the last bytes, which can be half a number
};

// Sends or expects numbered events, and notes when each agent's client has them. One thread reads
// all streams, and does the same work for each program.
class EventTraffic {
 public:
  // `agents`: "unix:PATH" or "IP:PORT".
  EventTraffic(EventDialect dialect, std::vector<std::string> agents);
  ~EventTraffic();
  EventTraffic(const EventTraffic&) = delete;
  EventTraffic& operator=(const EventTraffic&) = delete;

  // Opens a stream at each agent, and waits until all have begun.
  absl::Status Subscribe(Duration budget);
  // Sends the next event through this agent. Does not wait.
  absl::Status Send(size_t agent);
  // The caller makes the next event happen in another way, now.
  void Expect();
  // Reads streams until this time.
  void ReadUntil(TimePoint end);
  // Reads until all agents have all events, or until this time.
  void ReadRest(TimePoint end);

  // From just before an event was sent until the last client had it. Leaves out lost events.
  Samples LastAgentSeconds() const;
  // All deliveries.
  Samples Seconds() const;
  size_t refused() const { return events_.size() - accepted_; }
  size_t expected() const { return events_.size() * agents_.size(); }
  size_t delivered() const { return delivered_; }
  size_t repeated() const { return repeated_; }

 private:
  struct Connection;
  struct Event {
    TimePoint sent;
    std::vector<TimePoint> arrived;  // by agent; zero: not yet
  };

  absl::Status Open(size_t agent, bool is_stream, const std::string& request);
  void ReadOnce(TimePoint end);
  void ReadFrom(Connection* connection);
  void Note(size_t agent, size_t event);

  const EventDialect dialect_;
  const std::vector<std::string> agents_;
  int epoll_ = -1;
  std::vector<std::unique_ptr<Connection>> connections_;
  size_t subscribed_ = 0;
  std::vector<Event> events_;
  size_t accepted_ = 0;
  size_t delivered_ = 0;
  size_t repeated_ = 0;
};

}  // namespace muster::bench
