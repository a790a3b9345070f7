#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/api/client/client.h"
#include "src/api/schema/json.h"
#include "src/api/schema/schema.h"
#include "src/base/time.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// In place of "2 of 2 peers agree".
inline constexpr char kHearsNobody[] = "no peer is responding, so agreement is unknown";

// Routes that several commands read.
inline constexpr char kMembersPath[] = "/v1/members";
inline constexpr char kServicesPath[] = "/v1/services";
inline constexpr char kStatusPath[] = "/v1/status";

using Member = api::MemberAnswer;
using Members = api::MembersAnswer;

// A connection to one agent: api::Client, or a fake in tests.
class Transport {
 public:
  virtual ~Transport() = default;
  // Finds the agent, if that has not happened yet. Only a command that waits for its agent begins
  // without one. It must not use the other methods before this one has succeeded.
  virtual std::optional<Failure> Connect() { return std::nullopt; }
  // Later streams begin after the event with this id.
  virtual void ContinueAfter(const std::string& /*id*/) {}
  // For later streams, as api::Client::set_on_pause. The function can use Call().
  virtual void OnPause(const std::function<bool()>& /*on_pause*/) {}
  // For later requests, as api::Client::set_retries.
  virtual void SetRetries(bool /*retries*/) {}
  virtual const std::string& url() const = 0;
  virtual absl::StatusOr<api::Response> Call(std::string_view method, std::string_view path,
                                             std::string_view body, Duration timeout) = 0;
  // As api::Client::SendAndClose.
  virtual void SendAndClose(std::string_view /*method*/, std::string_view /*path*/,
                            std::string_view /*body*/) {}
  // `on_line` can use Call().
  virtual absl::StatusOr<api::Response> Stream(
      std::string_view path, Duration timeout,
      const std::function<bool(std::string_view line)>& on_line) = 0;
  // The same for the answer to a POST.
  virtual absl::StatusOr<api::Response> PostStream(
      std::string_view path, std::string_view /*body*/, Duration timeout,
      const std::function<bool(std::string_view line)>& on_line) {
    return Stream(path, timeout, on_line);
  }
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
  // If set, gets its standard output. After more than `output_max` bytes, it is killed.
  std::string* output = nullptr;
  size_t output_max = 0;
};

// The exit code of a shell that finds no such program, and its remedy.
inline constexpr int kNoSuchProgram = 127;
inline constexpr char kInstallProgram[] = "install the program, or correct its path";

// The process that runs the command: its input, and programs that it starts.
class Process {
 public:
  virtual ~Process() = default;
  // Reads standard input to its end, but at most `max` bytes.
  virtual std::string ReadInput(size_t max) = 0;
  // The same, but it returns as soon as there is something. Empty: the end.
  virtual std::string ReadSomeInput(size_t max) { return ReadInput(max); }
  // Returns the exit code, or 128 + n after signal n. Unset: it was killed at its limit. If this
  // process ends first, the command ends, too.
  virtual std::optional<int> RunShell(const ShellCommand& command) = 0;
  // USER@HOST, with which ssh reaches this user and host from elsewhere.
  virtual std::string Login() = 0;
  // While this is on, SIGINT does not end the process. It ends a request that waits, and sets
  // is_interrupted().
  virtual void CatchInterrupt(bool /*on*/) {}
  virtual bool is_interrupted() const { return false; }
};

// What a command needs from outside. Only one thread uses it.
struct Context {
  static constexpr Duration kUsualTimeout = Duration::Seconds(10);
  // Without --timeout, the longest wait for a peer that cannot admit the agent yet.
  static constexpr Duration kBusyPeerTimeout = Duration::Seconds(300);

  Transport& transport;
  Output& output;
  Clock& clock;
  Process& process;
  Duration timeout = kUsualTimeout;         // --timeout
  bool timeout_given = false;               // then it also limits streams and --watch
  TimePoint deadline = TimePoint::Never();  // of the whole command, if the user gave --timeout
  // How long requests have waited for the agent's name to become free.
  Duration name_wait = Duration::Zero();

  // The wait for the name counts only toward an explicit --timeout.
  Duration extra_time() const { return timeout_given ? Duration::Zero() : name_wait; }
  // --timeout, if the user gave it.
  Duration TimeoutOr(Duration otherwise) const { return timeout_given ? timeout : otherwise; }
  // The same or a shorter time, which ends at the deadline.
  Duration WithinDeadline(Duration limit) const {
    return deadline.is_never() ? limit
                               : std::clamp(deadline - clock.Now(), Duration::Zero(), limit);
  }
};

// The end of a command at its --timeout.
Failure StoppedAfter(Duration timeout);

// Follows a statement that the agent has exited.
inline constexpr const char* kSeeLog =
    "see its log for the reason (under systemd: sudo journalctl -u muster)";

// The time and reason of the last agent's exit, if its history has them. The text is not escaped.
std::optional<std::string> ReadLastExit(const std::string& folder);
// Why the last agent of this data folder ended, by its history; or where that stands. Empty if no
// agent has run there. The text is not escaped.
std::string DescribeLastEnd(const std::string& folder);

// Why a request to the agent at `url` has failed. Nullopt: it has not.
std::optional<Failure> FailureOfAnswer(const absl::StatusOr<api::Response>& response,
                                       const std::string& url, Duration timeout);

// Sends one request. An HTTP error, a missing answer and an interruption become a Failure with the
// documented exit code. Without `timeout`, that of the context holds. No request lasts much
// longer than the deadline of the context. While the agent is waiting for its name, a request that
// needs its peers is repeated.
Result<api::Response> Call(Context& context, std::string_view method, std::string_view path,
                           std::string_view body = {}, std::optional<Duration> timeout = {});

// The same, for an error that says more. `answered` gets the body of any response.
Result<api::Response> CallKeepingBody(Context& context, std::string_view method,
                                      std::string_view path, std::string_view body,
                                      std::string* answered, std::optional<Duration> timeout = {});

// The JSON of a request.
template <typename Request>
std::string BodyOf(Request request) {
  return api::DumpJson(api::ToJson(std::move(request)));
}

// Reads a stream until `on_line` returns false. Any other end is a failure. If the agent has ended
// the stream in good order, that failure is kUnreachable without `is_agent_gone`. With a `body`,
// the request is a POST.
std::optional<Failure> Stream(Context& context, std::string_view path, Duration timeout,
                              const std::function<bool(std::string_view line)>& on_line,
                              std::string_view body = {});

// Pauses before the next try to reach an agent that is gone. False: no time is left for a try
// before `end`, and `end` has come.
bool PauseForAgent(Context& context, TimePoint end);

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
                      std::string_view body = {}, std::optional<Duration> timeout = {}) {
  return Read<T>(context, path, Call(context, method, path, body, timeout));
}

// `path` with these parameters added to its query, escaped. Those with an empty value are left out.
// Each of `tags` becomes a parameter "tag".
std::string WithQuery(std::string path, api::StringMap parameters,
                      const std::vector<std::string>& tags = {});

// "/v1/members/NAME", escaped.
std::string MemberPath(std::string_view name);

// Whether `text` is IP, IP:PORT or [IP]:PORT.
bool IsAddress(std::string_view text);

// The member at the address `text`. Null if there is none, if `text` is no address, or if it is the
// name of a member. A member that failed or left gives way to a live one with the same IP and port.
// If several members remain, the failure lists them, and its remedy is `command` with a name.
Result<const Member*> MemberAt(const Members& members, const std::string& text,
                               const std::string& command);

struct MemberWord {
  std::string name;
  std::string key;  // what the agent takes for it: the name, or the id if the name is not unique
};

// The member that the user means by a name, an id or an address. Only an address costs a request.
// Agents know no addresses in their routes.
Result<MemberWord> ResolveMember(Context& context, const std::string& text,
                                 const std::string& command);

// Reads `path` again at each change. The agent answers the first request at once. Each later one
// (`?wait=&index=`) waits at the agent until the version is above that of the last Seen(), but at
// most for `longest_wait`.
class LongPoll {
 public:
  // `path` can have a query. `limit` is for all requests together, from now.
  LongPoll(Context& context, std::string path, Duration limit,
           Duration longest_wait = Duration::Seconds(30));

  // The next answer. kTimedOut: the limit is reached. kError: the agent answers without waiting, or
  // the request failed.
  Result<api::Response> Next();
  // For the requests from now on.
  void set_longest_wait(Duration wait) { longest_wait_ = wait; }
  // Call this with the version of each answer.
  void Seen(uint64_t version);

  // Reads answers until `lacks` returns an empty text, and returns that answer. Another text says
  // what is still missing. At the limit, the last such text becomes the fact of `timed_out`.
  template <typename T>
  Result<Answer<T>> Until(const std::function<Result<std::string>(const T& answer)>& lacks,
                          Failure timed_out) {
    while (true) {
      Result<Answer<T>> answer = Read<T>(context_, path_, Next());
      if (!answer.ok()) {
        const bool is_over = answer.failure().exit == ExitCode::kTimedOut;
        return is_over && !timed_out.fact.empty() ? timed_out : answer.failure();
      }
      if constexpr (requires { answer->view; }) {
        Seen(answer->view.version);
      } else {
        Seen(answer->version);
      }
      const Result<std::string> missing = lacks(*answer);
      if (!missing.ok()) return missing.failure();
      if (missing->empty()) return answer;
      timed_out.fact = *missing;
    }
  }

 private:
  Context& context_;
  std::string path_;
  Duration limit_;
  TimePoint deadline_;  // without Context::extra_time()
  Duration longest_wait_;
  std::optional<uint64_t> version_;
  TimePoint asked_at_;
  Duration asked_for_;
  bool stuck_ = false;  // the agent answered early, without a change
};

// Why StatusAnswer::agrees() is false.
std::string Disagreement(const api::StatusAnswer& status);

// Waits until the agent has complete lists, and all peers that it hears from have the same members.
// Returns the status answer. After `limit` it fails with kTimedOut, and names the peers that
// differ. `spent`: the part of `limit` that is over already.
Result<Answer<api::StatusAnswer>> WaitForAgreement(Context& context, Duration limit,
                                                   Duration spent = Duration::Zero());

}  // namespace muster::cli
