#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "src/api/client/client.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/output.h"

// The real clock, transport, environment and terminal. Tests use fakes instead.

namespace muster::cli {

class SystemClock : public Clock {
 public:
  TimePoint Now() override;
  int64_t UnixMicros() override;
  void Pause(Duration d) override;
};

class ClientTransport : public Transport {
 public:
  explicit ClientTransport(api::Client client)
      : client_(std::move(client)), streams_(client_.Another()) {}
  const std::string& url() const override { return client_.url(); }
  absl::StatusOr<api::Response> Call(std::string_view method, std::string_view path,
                                     std::string_view body, Duration timeout) override {
    return client_.Call(method, path, body, timeout);
  }
  absl::StatusOr<api::Response> Stream(
      std::string_view path, Duration timeout,
      const std::function<bool(std::string_view line)>& on_line) override {
    return streams_.Stream(path, timeout, on_line);
  }

 private:
  api::Client client_;
  api::Client streams_;
};

class SystemProcess : public Process {
 public:
  std::string ReadInput(size_t max) override;
  std::optional<int> RunShell(const ShellCommand& command) override;
  std::string Login() override;
};

std::optional<std::string> GetEnv(const std::string& name);
Terminal DescribeTerminal();
// Writes to standard output or standard error. An Output::Writer.
bool WriteAll(Output::Stream stream, std::string_view text);

bool StderrIsTerminal();
// Replaces the progress line on standard error, which must be a terminal. An empty `line` removes
// it.
void ShowProgress(std::string_view line);

// From now on, SIGINT ends the process at once with exit code 130. No output is lost, because it is
// not buffered.
void ExitOnInterrupt();

// The token in this file, without blanks and comments. kError if there is none.
Result<std::string> ReadToken(const std::string& path);

}  // namespace muster::cli
