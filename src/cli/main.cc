// Gives the commands the real clock, transport, environment and terminal. Tests use fakes instead.

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "src/agent/agent.h"
#include "src/agent/common/config.h"
#include "src/api/client/client.h"
#include "src/base/error_codes.h"
#include "src/base/exit_code.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/cli/command_line.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/find_agent.h"
#include "src/cli/run/process_one.h"
#include "src/cli/run/shell_command.h"
#include "src/cli/settings/config_file.h"
#include "src/member/common/host_facts.h"
#include "src/member/common/start_failure.h"
#include "src/runtime/programs/descriptors.h"
#include "src/runtime/programs/journal.h"

namespace muster::cli {
namespace {

std::optional<std::string> GetEnv(const std::string& name) {
  const char* const value = std::getenv(name.c_str());
  return value != nullptr ? std::optional<std::string>(value) : std::nullopt;
}

class SystemClock : public Clock {
 public:
  TimePoint Now() override { return TimePoint::FromMicros(MicrosOf<std::chrono::steady_clock>()); }
  int64_t UnixMicros() override { return MicrosOf<std::chrono::system_clock>(); }
  void Pause(Duration d) override { poll(nullptr, 0, static_cast<int>(d.millis_ceil())); }

 private:
  template <typename Source>
  static int64_t MicrosOf() {
    return std::chrono::duration_cast<std::chrono::microseconds>(Source::now().time_since_epoch())
        .count();
  }
};

volatile std::sig_atomic_t was_interrupted = 0;
int interrupt_event = -1;  // readable from then on

class ClientTransport : public Transport {
 public:
  explicit ClientTransport(cli::Connect connect) : connect_(std::move(connect)) {}
  // The command stays with the first agent that it finds.
  std::optional<Failure> Connect() override {
    if (client_ != nullptr) return std::nullopt;
    Result<api::Client> client = connect_();
    if (!client.ok()) return client.failure();
    streams_ = std::make_unique<api::Client>(client->Another());
    client_ = std::make_unique<api::Client>(*std::move(client));
    return std::nullopt;
  }
  void ContinueAfter(const std::string& id) override { streams_->set_last_event_id(id); }
  void OnPause(const std::function<bool()>& on_pause) override { streams_->set_on_pause(on_pause); }
  void SetRetries(bool retries) override {
    client_->set_retries(retries);
    streams_->set_retries(retries);
  }
  const std::string& url() const override { return client_->url(); }
  absl::StatusOr<api::Response> Call(std::string_view method, std::string_view path,
                                     std::string_view body, Duration timeout) override {
    return client_->Call(method, path, body, timeout);
  }
  void SendAndClose(std::string_view method, std::string_view path,
                    std::string_view body) override {
    client_->SendAndClose(method, path, body);
  }
  absl::StatusOr<api::Response> Stream(
      std::string_view path, Duration timeout,
      const std::function<bool(std::string_view line)>& on_line) override {
    return streams_->Stream(path, timeout, on_line);
  }
  absl::StatusOr<api::Response> PostStream(
      std::string_view path, std::string_view body, Duration timeout,
      const std::function<bool(std::string_view line)>& on_line) override {
    streams_->set_interrupt(interrupt_event);
    return streams_->Stream("POST", path, body, timeout, on_line);
  }

 private:
  const cli::Connect connect_;
  std::unique_ptr<api::Client> client_;
  std::unique_ptr<api::Client> streams_;
};

// No output is lost, because it is not buffered.
extern "C" void ExitAtInterrupt(int) { _exit(static_cast<int>(ExitCode::kInterrupted)); }
extern "C" void NoteInterrupt(int) {
  was_interrupted = 1;
  eventfd_write(interrupt_event, 1);
}

void OnSignal(int number, void (*handler)(int)) {
  struct sigaction action {};
  action.sa_handler = handler;
  sigaction(number, &action, nullptr);
}

class SystemProcess : public Process {
 public:
  std::string ReadInput(size_t max) override {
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

  std::string ReadSomeInput(size_t max) override {
    std::string input(max, '\0');
    ssize_t got = -1;
    do {
      got = read(STDIN_FILENO, input.data(), max);
    } while (got < 0 && errno == EINTR);
    input.resize(static_cast<size_t>(std::max<ssize_t>(got, 0)));
    return input;
  }

  std::optional<int> RunShell(const ShellCommand& command) override {
    return RunShellCommand(command);
  }

  std::string Login() override {
    const std::string name = member::NameOfUser(geteuid());
    // "CLIENT PORT SERVER PORT": the address that reached this host.
    std::istringstream connection(GetEnv("SSH_CONNECTION").value_or(""));
    std::string host, unused;
    if (connection >> unused >> unused >> host) return name + "@" + host;
    char own[256] = {};
    return name + "@" + (gethostname(own, sizeof own - 1) == 0 ? own : "HOST");
  }

  void CatchInterrupt(bool on) override {
    if (on && interrupt_event < 0) interrupt_event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    OnSignal(SIGINT, on ? NoteInterrupt : ExitAtInterrupt);
  }
  bool is_interrupted() const override { return was_interrupted != 0; }
};

Terminal DescribeTerminal() {
  Terminal terminal;
  terminal.stdout_is_terminal = isatty(STDOUT_FILENO) == 1;
  terminal.no_color = !GetEnv("NO_COLOR").value_or("").empty();
  terminal.window = [] {
    winsize size{};
    Window window;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) size = {};
    if (size.ws_row > 0) window.rows = size.ws_row;
    if (size.ws_col > 0) window.columns = size.ws_col;
    window.is_guess = size.ws_col == 0;
    return window;
  };
  return terminal;
}

int output_error = 0;  // the errno of standard output

// Writes to standard output or standard error. An Output::Writer.
bool WriteAll(Output::Stream stream, std::string_view text) {
  const int fd = stream == Output::Stream::kData ? STDOUT_FILENO : STDERR_FILENO;
  std::string prefixed;
  if (fd == STDERR_FILENO && (text.starts_with("error: ") || text.starts_with("warning: "))) {
    text = prefixed = runtime::WithJournalPriority(
        text.starts_with("error: ") ? runtime::kJournalError : runtime::kJournalWarning, text);
  }
  while (!text.empty()) {
    const ssize_t written = write(fd, text.data(), text.size());
    if (written < 0 && errno != EINTR) {
      if (fd == STDOUT_FILENO) output_error = errno;
      return false;
    }
    if (written > 0) text.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

// Replaces the progress line on standard error, which must be a terminal. An empty `line` removes
// it.
void ShowProgress(std::string_view line) {
  WriteAll(Output::Stream::kTalk, "\r\x1b[K" + std::string(line));
}

// The token in the file that --token-file names.
Result<std::string> ReadTokenOption(const std::string& value) {
  const std::string path = member::FromUserFolder(value);
  const absl::Status named = member::CheckSecretFile("--token-file", value, path);
  if (!named.ok()) return Failure(ExitCode::kError, Error::Of(named));
  return ReadToken(path);
}

// A client for the agent that the global flags choose.
Result<api::Client> ClientFor(const GlobalOptions& global, Output* output) {
  const Result<std::string> url =
      FindAgent({global.agent, member::DefaultDataBase(), member::SpareSocketBase(),
                 member::FromUserFolder, member::ServiceBases()});
  if (!url.ok()) return url.failure();
  absl::StatusOr<api::Client> client = api::Client::Create(*url);
  if (!client.ok()) {
    return Failure(ExitCode::kUsage,
                   Error::Of(client.status())
                       .During("invalid agent address '" + *url + "'")
                       .OrTry("use --agent PATH, HOST:PORT or https://HOST:PORT"));
  }
  if (!global.token_file.empty()) {
    const std::string path = member::FromUserFolder(global.token_file);
    Result<std::string> token = ReadTokenOption(global.token_file);
    if (!token.ok()) return token.failure();
    const std::string warning = member::WarnOfOpenSecret(path).Line();
    if (!warning.empty()) output->Talk("warning: " + TerminalSafe(warning));
    client->set_token(*std::move(token));
  }
  client->set_on_warning([output](std::string_view warning) { output->Warn(warning); });
  return *std::move(client);
}

ExitCode RunClient(const CommandLine& line, Output& output) {
  ClientTransport transport([&] { return ClientFor(line.global, &output); });
  std::optional<Failure> failure = transport.Connect();
  if (failure && line.command.waits_for_agent && failure->is_agent_gone) {
    // Waiting does not heal a wrong token file.
    const std::string& file = line.global.token_file;
    failure = file.empty() ? std::nullopt : ReadTokenOption(file).error();
  }
  if (failure) return output.Fail(*failure);
  SystemClock clock;
  SystemProcess process;
  Context context{
      transport, output, clock, process, line.global.timeout, line.global.timeout_given};
  if (context.timeout_given) {
    context.deadline = clock.Now() + context.timeout + line.command.overtime();
  }
  return line.command.ask(context);
}

// A Peek.
std::string PeekAtAgent(GlobalOptions global, const std::string& agent,
                        const std::string& token_file, const std::string& path) {
  constexpr Duration kPatience = Duration::Millis(500);
  if (!agent.empty()) global.agent = agent;
  if (!token_file.empty()) global.token_file = token_file;
  Output silent({}, {}, [](Output::Stream, std::string_view) { return true; });
  Result<api::Client> client = ClientFor(global, &silent);
  if (!client.ok()) return "";
  const absl::StatusOr<api::Response> response = client->Call("GET", path, "", kPatience);
  return response.ok() && response->status == 200 ? response->body : "";
}

// Never destroyed: the signal can come while the process exits.
const std::string* words_at_limit = nullptr;

extern "C" void HandleTimeLimit(int) {
  pollfd talk{STDERR_FILENO, POLLOUT, 0};
  if (poll(&talk, 1, 0) == 1) {
    std::ignore = write(STDERR_FILENO, words_at_limit->data(), words_at_limit->size());
  }
  _exit(static_cast<int>(ExitCode::kTimedOut));
}

// Commands end at --timeout by themselves. This ends one that cannot, because it waits for its
// input, a full pipe or a name server: the process prints the error on standard error, and exits
// with ExitCode::kTimedOut. It uses SIGALRM.
void KeepTimeLimit(const GlobalOptions& global) {
  // After the time that the command itself gives a late answer.
  constexpr Duration kLastResort = Duration::Seconds(1);
  std::string words;
  Output(global.output, {}, [&words](Output::Stream, std::string_view text) {
    words = text;
    return true;
  }).Fail(StoppedAfter(global.timeout));
  words_at_limit = new std::string(std::move(words));
  OnSignal(SIGALRM, HandleTimeLimit);
  const Duration limit = global.timeout + kLastResort;
  itimerval timer{};
  timer.it_value = {limit.seconds(), limit.micros() % 1'000'000};
  setitimer(ITIMER_REAL, &timer, nullptr);
}

ExitCode RunCommandLine(const CommandLine& line) {
  Output output(line.global.output, DescribeTerminal(), WriteAll);
  if (const std::optional<Failure> failure = CheckOptions(line)) return output.Fail(*failure);
  for (const std::string& flag : line.repeated) {
    const bool takes_list = flag == "--check" && line.command.word() == "run";
    output.Talk(
        "warning: " + flag + " is repeated; only its last value is used" +
        (takes_list ? R"(; for several checks, write --check '["tcp", "http:/ready"]')" : ""));
  }
  for (const std::string& warning : line.warnings) output.Talk("warning: " + TerminalSafe(warning));
  if (!line.command.keeps_signals) OnSignal(SIGINT, ExitAtInterrupt);
  if (line.command.keeps_signals && line.global.timeout_given) {
    output.Talk(
        "warning: --timeout does not apply to this command; to limit its run time, prefix it with: "
        "timeout SECONDS");
  }
  const bool shows = isatty(STDERR_FILENO) == 1 && !line.global.output.quiet;
  Outside outside{output, [&] { return ClientFor(line.global, &output); },
                  std::bind_front(PeekAtAgent, line.global),
                  shows ? ProgressLine(ShowProgress) : nullptr, agent::Run};
  const ExitCode exit = line.command.run ? line.command.run(outside) : RunClient(line, output);
  if (output.data_written()) return exit;
  return output.Fail(
      {ExitCode::kError,
       FileError(output_error, "").WithRemedy("").During("cannot write to standard output")});
}

// A socket or file must not get the number of a closed standard stream: it would receive our
// output, and libuv aborts when it closes such a number.
void ReserveClosedStandardStreams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(stream, F_GETFD) < 0) open("/dev/null", O_RDWR);
  }
}

int Main(const char* program, std::vector<std::string> args) {
  ReserveClosedStandardStreams();
  runtime::NoteGivenDescriptors();
  std::vector<std::string> environment;
  for (char** entry = environ; *entry != nullptr; ++entry) environment.emplace_back(*entry);
  Parsed parsed =
      ParseCommandLine({std::move(args), GetEnv, member::FromUserFolder, DefaultConfigFile, program,
                        KeepTimeLimit, std::move(environment)});
  if (const auto* failure = std::get_if<Failure>(&parsed)) {
    WriteAll(Output::Stream::kTalk, FormatFailure(*failure));
    return static_cast<int>(failure->exit);
  }
  if (const auto* text = std::get_if<std::string>(&parsed)) {
    return WriteAll(Output::Stream::kData, *text) ? 0 : static_cast<int>(ExitCode::kError);
  }
  LeaveProcessOne();
  return static_cast<int>(RunCommandLine(std::get<CommandLine>(parsed)));
}

}  // namespace
}  // namespace muster::cli

int main(int argc, char** argv) {
  return muster::cli::Main(argc > 0 ? argv[0] : "muster",
                           std::vector<std::string>(argv + (argc > 0 ? 1 : 0), argv + argc));
}
