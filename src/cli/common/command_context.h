#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "src/api/client/client.h"
#include "src/api/schema/json.h"
#include "src/base/time.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// Routes that several commands read.
inline constexpr char kMembersPath[] = "/v1/members";
inline constexpr char kServicesPath[] = "/v1/services";
inline constexpr char kStatusPath[] = "/v1/status";

// A connection to one agent: api::Client, or a fake in tests.
class Transport {
 public:
  virtual ~Transport() = default;
  virtual const std::string& url() const = 0;
  virtual absl::StatusOr<api::Response> Call(std::string_view method, std::string_view path,
                                             std::string_view body, Duration timeout) = 0;
  // `on_line` can use Call().
  virtual absl::StatusOr<api::Response> Stream(
      std::string_view path, Duration timeout,
      const std::function<bool(std::string_view line)>& on_line) = 0;
};

class Clock {
 public:
  virtual ~Clock() = default;
  virtual TimePoint Now() = 0;       // monotonic
  virtual int64_t UnixMicros() = 0;  // for ages
  // Between two attempts. To wait for the agent, use LongPoll.
  virtual void Pause(Duration d) = 0;
};

// A command for /bin/sh.
struct ShellCommand {
  std::string text;
  std::string input = {};  // its standard input
  // Then it is killed, with all that it has started.
  Duration limit = Duration::Max();
  api::StringMap variables = {};  // more than those of this process
  // Runs once, if the command takes longer than `slow`.
  std::function<void()> on_slow = nullptr;
  Duration slow = Duration::Seconds(30);
};

// The process that runs the command: its input, and programs that it starts.
class Process {
 public:
  virtual ~Process() = default;
  // Reads standard input to its end, but at most `max` bytes.
  virtual std::string ReadInput(size_t max) = 0;
  // Returns the exit code, or 128 + n after signal n. Unset: it was killed at its limit. If this
  // process ends first, the command ends, too.
  virtual std::optional<int> RunShell(const ShellCommand& command) = 0;
  // USER@HOST, with which ssh reaches this user and host from elsewhere.
  virtual std::string Login() = 0;
};

// What a command needs from outside. Only one thread uses it.
struct Context {
  Transport& transport;
  Output& output;
  Clock& clock;
  Process& process;
  Duration timeout = Duration::Seconds(10);  // --timeout
  bool timeout_given = false;                // then it also limits streams and --watch
};

// Why a request to the agent at `url` has failed. Nullopt: it has not.
std::optional<Failure> FailureOfAnswer(const absl::StatusOr<api::Response>& response,
                                       const std::string& url, Duration timeout);

// Sends one request. An HTTP error, a missing answer and an interruption become a Failure with the
// documented exit code.
Result<api::Response> Call(Context& context, std::string_view method, std::string_view path,
                           std::string_view body, Duration timeout);
inline Result<api::Response> Call(Context& context, std::string_view method, std::string_view path,
                                  std::string_view body = {}) {
  return Call(context, method, path, body, context.timeout);
}

// Reads a stream until `on_line` returns false. Any other end is a failure.
std::optional<Failure> Stream(Context& context, std::string_view path, Duration timeout,
                              const std::function<bool(std::string_view line)>& on_line);

// For an answer that this program cannot read.
Failure StrangeAnswer(const Context& context, std::string_view path);

// An answer as the agent sent it, and what this program reads from it.
template <typename T>
struct Answer : T {
  std::string body;
};

// Reads the answer that Call has got.
template <typename T>
Result<Answer<T>> Read(const Context& context, std::string_view path,
                       Result<api::Response> response) {
  if (!response.ok()) return response.failure();
  std::optional<T> fields = api::ReadAnswer<T>(response->body);
  if (!fields) return StrangeAnswer(context, path);
  return Answer<T>{*std::move(fields), std::move(response->body)};
}

// Sends one request and reads its answer.
template <typename T>
Result<Answer<T>> Ask(Context& context, std::string_view method, std::string_view path,
                      std::string_view body = {}) {
  return Read<T>(context, path, Call(context, method, path, body));
}

// Prints an answer that is one JSON object. json: unchanged; jsonl: on one line; name: `name`,
// unless it is empty; table and wide: calls `for_people`.
void PrintAnswer(Output& output, const std::string& body, const std::string& name,
                 const std::function<void()>& for_people);

// `path` with these parameters as its query, escaped. Those with an empty value are left out.
std::string WithQuery(std::string path, const api::StringMap& parameters);

// "/v1/members/NAME", escaped.
std::string MemberPath(std::string_view name);

}  // namespace muster::cli
