#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/json.h"

namespace muster::api {

// Where a request comes from.
enum class Caller : uint8_t {
  kOwner,      // unix socket: the agent's user or root
  kOtherUser,  // unix socket: another user with access to it
  kLoopback,   // TCP, from this host
  kRemote,     // TCP, from another host
  kReader,     // the unix socket that only reads
};
// That socket has the path of the other one, and this.
inline constexpr char kReadOnlySuffix[] = ".read-only";

// Which API a listener serves.
enum class Dialect : uint8_t { kMuster, kConsul };

// One complete request. Header fields that were not sent are empty.
struct Request {
  Caller caller = Caller::kOwner;
  bool is_encrypted = false;  // by TLS
  std::string method;
  std::string target;  // as sent: path and query, escaped
  std::string host;
  std::string authorization;
  std::string origin;
  std::string fetch_site;  // Sec-Fetch-Site
  std::string accept;
  std::string if_none_match;
  std::string last_event_id;
  std::string body;
  int process = 0;           // of the client, on a unix socket; 0: unknown
  std::string timeout = {};  // Muster-Timeout
  std::string user_agent = {};
  std::optional<bool> retries = {};  // Muster-Retry: 1 or 0
  Dialect dialect = Dialect::kMuster;
  std::string consul_token = {};  // X-Consul-Token
};

// One complete answer. Empty header fields are not sent.
struct Reply {
  int status = 200;
  absl::Cord body = {};
  std::string content_type = "application/json";
  std::string etag = {};
  std::string allow = {};
  std::string version = {};          // of the member table; the client's next `index`
  std::string retry_after = {};      // in seconds
  std::string security_policy = {};  // Content-Security-Policy, for browsers
  bool is_last = false;              // closes the connection
};

Reply MakeReply(const Json& json);
template <HasFields Answer>
Reply MakeReply(Answer answer) {
  return MakeReply(ToJson(std::move(answer)));
}
// The HTTP status follows from the error's kind: kNotFound gives 404.
Reply MakeError(const Error& error);
inline Reply MakeError(const absl::Status& status) { return MakeError(Error::Of(status)); }
// An error as Consul's clients expect it: one line of plain text.
Reply MakePlainError(int status, std::string line);
// Converts a result of MakeError() to that form. Other replies are returned unchanged.
Reply WithPlainError(Reply reply);

// The EventSource of a browser connects again when its stream ends. After any status but 200, it
// gives up for ever (WHATWG HTML, "Server-sent events"). So it gets errors that pass as a short
// stream.
bool IsEventSource(const Request& request);
// Turns 429 and 503 into an event `unavailable`, if the request is that of an EventSource.
Reply FitToEventSource(const Request& request, Reply reply);
// A stream of one event `reset`. It also clears the id that the browser sends as Last-Event-ID.
// `data` is one line.
Reply ResetOfEventSource(const std::string& data);

// The body of an endless answer. The HTTP server reads it when the client can take more.
class ByteSource {
 public:
  virtual ~ByteSource() = default;
  // Copies at most `max` bytes, and returns how many. Fewer than `max` mean the end if
  // finished(). Otherwise Exchange::Wake is called when there is more.
  virtual size_t Read(char* to, size_t max) = 0;
  virtual bool finished() const = 0;
};

// One request, and the connection for its answer. The HTTP server and the request handler share it.
// If the client has disconnected, the answer is dropped. Use it only on the loop's thread.
class Exchange {
 public:
  virtual ~Exchange() = default;
  virtual const Request& request() const = 0;
  // Whether it may wait, because it takes no place of a short request.
  virtual bool is_long() const { return true; }
  // Sends this along with the answer. Call it before the answer.
  virtual void Warn(std::string warning) = 0;
  // The same for a filter that can never match. It has its own header, because clients treat a list
  // with any other warning as stale.
  virtual void WarnOfFilter(std::string warning) = 0;
  // Call one of these two, once. Nothing is sent before the caller returns to the event loop, so
  // any callback can call them.
  virtual void Answer(Reply reply) = 0;
  virtual void AnswerStream(std::string content_type, std::shared_ptr<ByteSource> source) = 0;
  // Call it when the source of AnswerStream has more to read, or has finished.
  virtual void Wake() = 0;
  // True if the client has disconnected. The exchange then ends without an answer. Costs a system
  // call.
  virtual bool HasVanished() = 0;
  // `done` runs once, when the answer has been sent or the client is gone. The client of a stream
  // is gone as soon as it closes its side of the connection.
  virtual void OnDone(std::function<void()> done) = 0;
};

}  // namespace muster::api
