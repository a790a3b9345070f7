#include "bench/cluster/event_traffic.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/check.h"
#include "src/base/status_macros.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {
namespace {

constexpr size_t kPayloadBytes = 100;
constexpr size_t kDigits = 6;
constexpr size_t kMarkBytes = kDigits + 2;  // "#000017#"

// A string of msgpack with less than 64 KiB.
std::string Packed(std::string_view text) {
  std::string packed;
  if (text.size() < 32) {
    packed.push_back(static_cast<char>(0xa0 | text.size()));
  } else {
    packed = {'\xda', static_cast<char>(text.size() >> 8), static_cast<char>(text.size())};
  }
  return packed.append(text);
}

// Serf's header of a request. The first request of each connection is the handshake.
std::string SerfRequest(std::string_view command) {
  const auto header = [](std::string_view name, char number) {
    return absl::StrCat("\x82", Packed("Command"), Packed(name), Packed("Seq"),
                        std::string(1, number));
  };
  return absl::StrCat(header("handshake", 0), "\x81", Packed("Version"), "\x01",
                      header(command, 1));
}

int Connect(const std::string& agent) {
  constexpr std::string_view kUnix = "unix:";
  sockaddr_storage address = {};
  socklen_t size = 0;
  if (agent.rfind(kUnix, 0) == 0) {
    auto* local = reinterpret_cast<sockaddr_un*>(&address);
    local->sun_family = AF_UNIX;
    agent.copy(local->sun_path, sizeof local->sun_path - 1, kUnix.size());
    size = sizeof *local;
  } else {
    const size_t colon = agent.rfind(':');
    auto* remote = reinterpret_cast<sockaddr_in*>(&address);
    remote->sin_family = AF_INET;
    remote->sin_port = htons(static_cast<uint16_t>(std::stoi(agent.substr(colon + 1))));
    inet_pton(AF_INET, agent.substr(0, colon).c_str(), &remote->sin_addr);
    size = sizeof *remote;
  }
  const int fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd >= 0 && connect(fd, reinterpret_cast<const sockaddr*>(&address), size) == 0) return fd;
  if (fd >= 0) close(fd);
  return -1;
}

}  // namespace

// ---- The two programs ----

EventDialect MusterDialect() {
  EventDialect dialect;
  // With HTTP/1.0, no chunk can end in the middle of a number.
  dialect.subscribe = "GET /v1/events?type=user HTTP/1.0\r\nAccept: application/jsonl\r\n\r\n";
  dialect.subscribed = "\"hello\"";
  dialect.send = [](const std::string& payload) {
    const std::string body = absl::StrCat(R"({"name":"bench","payload":")", payload, "\"}");
    return absl::StrCat("POST /v1/user-events HTTP/1.1\r\nHost: muster\r\nContent-Length: ",
                        body.size(), "\r\n\r\n", body);
  };
  dialect.accepted = "HTTP/1.1 200";
  return dialect;
}

EventDialect SerfDialect() {
  EventDialect dialect;
  dialect.subscribe =
      absl::StrCat(SerfRequest("stream"), "\x81", Packed("Type"), Packed("user:bench"));
  dialect.subscribed = "Seq\x01";
  dialect.send = [](const std::string& payload) {
    return absl::StrCat(SerfRequest("event"), "\x83", Packed("Name"), Packed("bench"),
                        Packed("Payload"), Packed(payload), Packed("Coalesce"), "\xc2");
  };
  dialect.accepted = "Seq\x01";
  return dialect;
}

EventDialect ServiceDialect(const std::string& type) {
  EventDialect dialect;
  dialect.subscribe =
      absl::StrCat("GET /v1/events?type=", type, " HTTP/1.0\r\nAccept: application/jsonl\r\n\r\n");
  dialect.subscribed = "\"hello\"";
  dialect.before = 's';
  dialect.after = '"';
  return dialect;
}

EventDialect MusterQueryDialect(Duration timeout) {
  const std::string body =
      absl::StrCat(R"({"name":"bench","timeout":")", timeout.millis_ceil(), "ms\"}");
  EventDialect dialect;
  dialect.subscribe = absl::StrCat(
      "POST /v1/queries?stream=1 HTTP/1.0\r\nContent-Length: ", body.size(), "\r\n\r\n", body);
  dialect.subscribed = " 200 OK";
  return dialect;
}

EventDialect SerfQueryDialect(Duration timeout) {
  std::string nanos = "\xd3";  // msgpack's int 64
  for (int shift = 56; shift >= 0; shift -= 8) {
    nanos.push_back(static_cast<char>((timeout.micros() * 1000) >> shift));
  }
  EventDialect dialect;
  dialect.subscribe = absl::StrCat(SerfRequest("query"), "\x82", Packed("Name"), Packed("bench"),
                                   Packed("Timeout"), nanos);
  dialect.subscribed = "Seq\x01";
  return dialect;
}

// ---- Numbers of events ----

std::string PayloadOf(size_t event) {
  std::string payload = absl::StrCat("#", absl::Dec(event, absl::kZeroPad6), "#");
  payload.resize(kPayloadBytes, 'x');
  return payload;
}

std::string ServiceOf(size_t event) { return absl::StrCat("s", absl::Dec(event, absl::kZeroPad6)); }

void EventScanner::Scan(std::string_view bytes, const std::function<void(size_t event)>& found) {
  rest_.append(bytes);
  size_t at = rest_.find(before_);
  while (at != std::string::npos && at + kMarkBytes <= rest_.size()) {
    const char* const digits = rest_.data() + at + 1;
    const bool is_mark =
        digits[kDigits] == after_ &&
        std::all_of(digits, digits + kDigits, [](char c) { return c >= '0' && c <= '9'; });
    if (is_mark) found(std::stoul(rest_.substr(at + 1, kDigits)));
    at = rest_.find(before_, at + (is_mark ? kMarkBytes : 1));
  }
  rest_.erase(0, std::min(at, rest_.size()));
}

// ---- Traffic ----

struct EventTraffic::Connection {
  size_t agent = 0;
  bool is_stream = false;
  int fd = -1;
  std::string answer;  // until it has begun
  bool has_begun = false;
  EventScanner scanner;

  ~Connection() {
    if (fd >= 0) close(fd);
  }
};

EventTraffic::EventTraffic(EventDialect dialect, std::vector<std::string> agents)
    : dialect_(std::move(dialect)),
      agents_(std::move(agents)),
      epoll_(epoll_create1(EPOLL_CLOEXEC)) {
  MUSTER_CHECK(epoll_ >= 0);
}

EventTraffic::~EventTraffic() { close(epoll_); }

absl::Status EventTraffic::Subscribe(Duration budget) {
  const TimePoint end = e2e::Now() + budget;
  for (size_t i = 0; i < agents_.size(); ++i) {
    MUSTER_RETURN_IF_ERROR(Open(i, true, dialect_.subscribe));
  }
  while (subscribed_ < agents_.size() && e2e::Now() < end) ReadOnce(end);
  if (subscribed_ == agents_.size()) return absl::OkStatus();
  return absl::DeadlineExceededError(
      absl::StrCat(subscribed_, " of ", agents_.size(), " agents have opened a stream"));
}

absl::Status EventTraffic::Send(size_t agent) {
  Expect();
  return Open(agent, false, dialect_.send(PayloadOf(events_.size() - 1)));
}

void EventTraffic::Expect() {
  events_.push_back({e2e::Now(), std::vector<TimePoint>(agents_.size())});
}

absl::Status EventTraffic::Open(size_t agent, bool is_stream, const std::string& request) {
  auto connection = std::make_unique<Connection>();
  connection->agent = agent;
  connection->is_stream = is_stream;
  connection->scanner = EventScanner(dialect_.before, dialect_.after);
  connection->fd = Connect(agents_[agent]);
  // A new socket has room for a whole request.
  if (connection->fd < 0 || send(connection->fd, request.data(), request.size(), MSG_NOSIGNAL) !=
                                static_cast<ssize_t>(request.size())) {
    return absl::UnavailableError(
        absl::StrCat("cannot send to ", agents_[agent], ": ", strerror(errno)));
  }
  epoll_event wanted = {};
  wanted.events = EPOLLIN;
  wanted.data.ptr = connection.get();
  MUSTER_CHECK(epoll_ctl(epoll_, EPOLL_CTL_ADD, connection->fd, &wanted) == 0);
  connections_.push_back(std::move(connection));
  return absl::OkStatus();
}

void EventTraffic::ReadUntil(TimePoint end) {
  while (e2e::Now() < end) ReadOnce(end);
}

void EventTraffic::ReadRest(TimePoint end) {
  while (delivered_ < expected() && e2e::Now() < end) ReadOnce(end);
}

void EventTraffic::ReadOnce(TimePoint end) {
  std::array<epoll_event, 64> ready;
  const int64_t wait_ms = std::max<int64_t>((end - e2e::Now()).millis_ceil(), 0);
  const int count =
      epoll_wait(epoll_, ready.data(), static_cast<int>(ready.size()), static_cast<int>(wait_ms));
  for (int i = 0; i < count; ++i) ReadFrom(static_cast<Connection*>(ready[i].data.ptr));
}

void EventTraffic::ReadFrom(Connection* connection) {
  std::array<char, 65536> buffer;
  const ssize_t size = recv(connection->fd, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (size < 0 && errno == EAGAIN) return;
  const std::string_view bytes(buffer.data(), static_cast<size_t>(std::max<ssize_t>(size, 0)));
  if (!connection->has_begun) {
    connection->answer.append(bytes);
    const std::string& begun = connection->is_stream ? dialect_.subscribed : dialect_.accepted;
    connection->has_begun = connection->answer.find(begun) != std::string::npos;
    if (connection->has_begun) ++(connection->is_stream ? subscribed_ : accepted_);
  }
  if (connection->is_stream) {
    connection->scanner.Scan(bytes, [&](size_t event) { Note(connection->agent, event); });
  }
  const bool is_done = size <= 0 || (connection->has_begun && !connection->is_stream);
  if (is_done) {
    std::erase_if(connections_, [&](const auto& each) { return each.get() == connection; });
  }
}

void EventTraffic::Note(size_t agent, size_t event) {
  if (event >= events_.size()) return;
  TimePoint& arrived = events_[event].arrived[agent];
  if (arrived != TimePoint()) {
    ++repeated_;
    return;
  }
  arrived = e2e::Now();
  ++delivered_;
}

// ---- Results ----

Samples EventTraffic::LastAgentSeconds() const {
  Samples seconds;
  for (const Event& event : events_) {
    const auto [first, last] = std::minmax_element(event.arrived.begin(), event.arrived.end());
    if (*first == TimePoint()) continue;
    seconds.Add(static_cast<double>((*last - event.sent).micros()) / 1e6);
  }
  return seconds;
}

Samples EventTraffic::Seconds() const {
  Samples seconds;
  for (const Event& event : events_) {
    for (const TimePoint arrived : event.arrived) {
      if (arrived == TimePoint()) continue;
      seconds.Add(static_cast<double>((arrived - event.sent).micros()) / 1e6);
    }
  }
  return seconds;
}

}  // namespace muster::bench
