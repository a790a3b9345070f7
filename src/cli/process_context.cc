#include "src/cli/process_context.h"

#include <poll.h>
#include <pwd.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <sstream>

#include "src/base/user_text.h"
#include "src/cli/common/user_file.h"
#include "src/cli/run/shell_command.h"

namespace muster::cli {
namespace {

constexpr size_t kTokenBytesMax = 4096;

extern "C" void HandleInterrupt(int) { _exit(static_cast<int>(ExitCode::kInterrupted)); }

template <typename Source>
int64_t MicrosOf() {
  return std::chrono::duration_cast<std::chrono::microseconds>(Source::now().time_since_epoch())
      .count();
}

}  // namespace

TimePoint SystemClock::Now() {
  return TimePoint::FromMicros(MicrosOf<std::chrono::steady_clock>());
}

int64_t SystemClock::UnixMicros() { return MicrosOf<std::chrono::system_clock>(); }

void SystemClock::Pause(Duration d) { poll(nullptr, 0, static_cast<int>(d.millis_ceil())); }

std::string SystemProcess::ReadInput(size_t max) {
  std::string input(max, '\0');
  size_t size = 0;
  while (size < max) {
    const ssize_t got = read(STDIN_FILENO, input.data() + size, max - size);
    if (got == 0 || (got < 0 && errno != EINTR)) break;
    if (got > 0) size += static_cast<size_t>(got);
  }
  input.resize(size);
  return input;
}

std::optional<int> SystemProcess::RunShell(const ShellCommand& command) {
  return RunShellCommand(command);
}

std::string SystemProcess::Login() {
  const passwd* const user = getpwuid(geteuid());
  const std::string name = user != nullptr ? user->pw_name : std::to_string(geteuid());
  // "CLIENT PORT SERVER PORT": the address that reached this host.
  std::istringstream connection(GetEnv("SSH_CONNECTION").value_or(""));
  std::string host, unused;
  if (connection >> unused >> unused >> host) return name + "@" + host;
  char own[256] = {};
  return name + "@" + (gethostname(own, sizeof own - 1) == 0 ? own : "HOST");
}

std::optional<std::string> GetEnv(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value != nullptr ? std::optional<std::string>(value) : std::nullopt;
}

Terminal DescribeTerminal() {
  Terminal terminal;
  terminal.stdout_is_terminal = isatty(STDOUT_FILENO) == 1;
  terminal.no_color = !GetEnv("NO_COLOR").value_or("").empty();
  terminal.window = [] {
    winsize size{};
    Window window;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_col > 0) {
      window = {size.ws_row, size.ws_col};
    }
    return window;
  };
  return terminal;
}

bool WriteAll(Output::Stream stream, std::string_view text) {
  const int fd = stream == Output::Stream::kData ? STDOUT_FILENO : STDERR_FILENO;
  while (!text.empty()) {
    const ssize_t written = write(fd, text.data(), text.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) text.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

bool StderrIsTerminal() { return isatty(STDERR_FILENO) == 1; }

void ShowProgress(std::string_view line) {
  WriteAll(Output::Stream::kTalk, "\r\x1b[K" + std::string(line));
}

void ExitOnInterrupt() {
  struct sigaction action {};
  action.sa_handler = HandleInterrupt;
  sigaction(SIGINT, &action, nullptr);
}

Result<std::string> ReadToken(const std::string& path) {
  const Result<std::string> bytes =
      ReadUserFile({"token file", path, kTokenBytesMax, ExitCode::kError,
                    "check --token-file (or MUSTER_TOKEN_FILE) and the file's permissions"});
  if (!bytes.ok()) return bytes.failure();
  const absl::StatusOr<std::string_view> token = OnlyValue(*bytes);
  const std::string what = "cannot read the token file " + path;
  constexpr char kRemedy[] = "write only the token into this file";
  if (!token.ok()) return FailureOfText(ExitCode::kError, what, token.status(), kRemedy);
  if (token->find_first_of(" \t") != token->npos) {
    return Failure{ExitCode::kError, what, "it must hold one token and nothing else", kRemedy};
  }
  return std::string(*token);
}

}  // namespace muster::cli
