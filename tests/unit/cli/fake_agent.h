#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_split.h"
#include "src/api/client/client.h"
#include "src/base/time.h"
#include "src/cli/command_line.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// A clock that only moves with Advance().
class FakeClock : public Clock {
 public:
  TimePoint Now() override { return now_; }
  // Starts at 2026-11-20T12:00:00Z.
  int64_t UnixMicros() override { return kStartUnixUs + (now_ - kStart).micros(); }
  void Pause(Duration d) override { Advance(d); }
  void Advance(Duration d) { now_ += d; }

 private:
  static constexpr TimePoint kStart = TimePoint::FromMicros(1'000'000);
  static constexpr int64_t kStartUnixUs = 1'795'176'000'000'000;
  TimePoint now_ = kStart;
};

// The answer to one request.
struct Reply {
  int status = 200;
  std::string body = {};
  absl::Status error = absl::OkStatus();   // instead of an answer
  Duration takes = Duration::Zero();       // moves the clock
  bool waits = false;                      // uses the time in ?wait= instead of `takes`
  Duration line_takes = Duration::Zero();  // each line of a stream moves the clock
};

// An agent with prepared replies. Each request ("GET /v1/members", with or without its query) gets
// its replies in order. The last one is repeated. An unexpected request fails the test.
class FakeAgent : public Transport {
 public:
  explicit FakeAgent(FakeClock* clock) : clock_(clock) {}

  void On(const std::string& request, Reply reply) { script_[request].push_back(std::move(reply)); }
  void On(const std::string& request, const std::string& body) { On(request, Reply{200, body}); }
  // "METHOD PATH?QUERY", then " BODY" if there was one.
  const std::vector<std::string>& requests() const { return requests_; }
  Duration last_timeout() const { return last_timeout_; }

  void ContinueAfter(const std::string& id) override { requests_.push_back("AFTER " + id); }
  void OnPause(const std::function<bool()>& on_pause) override { on_pause_ = on_pause; }
  const std::string& url() const override { return url_; }
  absl::StatusOr<api::Response> Call(std::string_view method, std::string_view path,
                                     std::string_view body, Duration timeout) override;
  // Passes on the lines of the body, then returns the error. It pauses before an empty line.
  absl::StatusOr<api::Response> Stream(
      std::string_view path, Duration timeout,
      const std::function<bool(std::string_view line)>& on_line) override;
  absl::StatusOr<api::Response> PostStream(
      std::string_view path, std::string_view body, Duration timeout,
      const std::function<bool(std::string_view line)>& on_line) override {
    requests_.push_back("BODY " + std::string(body));
    return Stream(path, timeout, on_line);
  }

 private:
  Reply Next(std::string_view method, std::string_view path);

  FakeClock* clock_;
  const std::string url_ = "unix:/run/fake.sock";
  std::map<std::string, std::vector<Reply>> script_;
  std::map<std::string, size_t> told_;
  std::vector<std::string> requests_;
  Duration last_timeout_;
  std::function<bool()> on_pause_;
};

// An error of the API.
Reply Refusal(int status, const std::string& message, const std::string& hint = "");

// Commands return the prepared exit codes, then 0.
class FakeProcess : public Process {
 public:
  std::string ReadInput(size_t max) override {
    std::string read = input.substr(input_read, max);
    input_read = read.size() < max ? 0 : input_read + max;  // the next command reads it again
    return read;
  }
  std::string ReadSomeInput(size_t max) override {
    std::string read = input.substr(input_read, max);
    input_read = read.empty() ? 0 : input_read + read.size();
    return read;
  }
  std::optional<int> RunShell(const ShellCommand& command) override {
    runs.push_back(command.text + " < " + command.input);
    last_limit = command.limit;
    if (on_run) on_run(command);
    if (command.output != nullptr) *command.output = output;
    return runs.size() <= exit_codes.size() ? exit_codes[runs.size() - 1] : 0;
  }

  std::string Login() override { return "ann@10.0.1.11"; }

  std::string input;
  size_t input_read = 0;
  std::string output;                          // of each command
  std::vector<std::optional<int>> exit_codes;  // unset: it hangs until its limit
  Duration last_limit;
  std::function<void(const ShellCommand&)> on_run;
  std::vector<std::string> runs;
};

using Words = std::vector<std::string>;

// A command line that must be free of mistakes.
CommandLine Typed(const Words& words);

testing::AssertionResult HasPart(const std::string& text, const std::string& part);
// How often `part` occurs in `text`.
size_t CountOf(const std::string& text, const std::string& part);
// The last line of an error with this code.
inline std::string LinkOf(const std::string& code) {
  return "  manual: /usr/share/doc/muster/manual/errors.md#" + code + "\n";
}

// For tests of one command: the fake agent, and the output of the command.
class CommandTest : public testing::Test {
 protected:
  // Checks the options, and does the work, with the present values of the fields below.
  ExitCode Run(const CommandLine& line);
  // Blanks separate the words.
  ExitCode Run(const std::string& line) { return Run(Typed(absl::StrSplit(line, ' '))); }
  // What a command prints that must succeed.
  std::string OutputOf(const std::string& line) {
    EXPECT_EQ(Run(line), ExitCode::kOk) << line << '\n' << err_;
    return out_;
  }

  FakeClock clock_;
  FakeAgent agent_{&clock_};
  FakeProcess process_;
  Terminal terminal_;
  bool disk_full_ = false;  // data cannot be written
  std::string out_;
  std::string err_;
};

// A member, as the API shows it.
struct MemberJson {
  std::string name;
  std::string status = "alive";
  std::string since = "2026-11-20T11:59:57.000Z";
  std::string id = "0f3a5c77e1d24b6f8a90b1c2d3e4f506";
  std::string address = "10.0.1.12:7946";
  std::string tags = "{}";
  std::string rtt = "null";
  bool self = false;
  std::string agent = "0.2.0";  // empty: as an agent of version 0.1.0 writes it

  std::string Text() const;
};
std::string MembersJson(int version, const std::vector<MemberJson>& members);

// Web-1 (self, alive), web-2 (suspect), db-2 (failed), as in the project's documentation.
std::vector<MemberJson> ThreeMembers();

}  // namespace muster::cli
