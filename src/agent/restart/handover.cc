#include "src/agent/restart/handover.h"

#include <fcntl.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/agent/common/error_codes.h"
#include "src/base/error_codes.h"
#include "src/base/older_errors.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/runtime/programs/descriptor_limit.h"
#include "src/runtime/programs/descriptors.h"
#include "src/runtime/programs/environment.h"
#include "src/runtime/programs/program_check.h"

namespace muster::agent {
namespace {

constexpr char kVariable[] = "MUSTER_HANDOVER";
constexpr char kTrial[] = "trial";
constexpr std::pair<const char*, int Handover::*> kDescriptors[] = {
    {"lock", &Handover::lock},
    {"udp", &Handover::udp},
    {"tcp", &Handover::tcp},
    {"api", &Handover::api},
    {"http", &Handover::http},
    {"dns-udp", &Handover::dns_udp},
    {"dns-tcp", &Handover::dns_tcp},
    {"api-read", &Handover::api_read},
    {"consul-http", &Handover::consul_http}};

bool IsKnown(const std::string& name) {
  return std::any_of(std::begin(kDescriptors), std::end(kDescriptors),
                     [&name](const auto& known) { return known.first == name; });
}

constexpr char kPassed[] = "ready to start: muster ";
constexpr char kTakes[] = "takes over: ";
// What a program takes that does not say it. No later socket may be added.
constexpr char kTakenByFirst[] = "lock,udp,tcp,api,http";
// Of a program's output, this much is passed on.
constexpr size_t kOutputBytesMax = 2000;

// The lines of an error as one line.
std::string OneLine(const std::string& text) {
  std::vector<std::string> lines;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const absl::string_view trimmed = absl::StripAsciiWhitespace(line);
    if (!trimmed.empty()) lines.emplace_back(trimmed);
  }
  return absl::StrJoin(lines, "; ");
}

// The rest of the line that begins with `start`, if `text` has one.
std::optional<std::string> RestOfLine(const std::string& text, const std::string& start) {
  const size_t found = text.rfind(start);
  if (found == std::string::npos) return std::nullopt;
  const size_t begin = found + start.size();
  return text.substr(begin, text.find('\n', begin) - begin);
}

// The environment of this process for a program that gets `handover`.
std::vector<std::string> EnvironmentWith(const Handover& handover) {
  std::vector<std::string> environment = runtime::WholeEnvironment();
  environment.push_back(handover.ToVariable());
  return environment;
}

}  // namespace

// ---- Handover ----

Handover Handover::Take() {
  Handover handover;
  const char* const value = std::getenv(kVariable);
  if (value == nullptr) return handover;
  const std::string text = value;
  unsetenv(kVariable);
  handover.is_trial = text == kTrial;
  std::vector<std::pair<std::string, int>> passed;
  for (const absl::string_view part : absl::StrSplit(text, ',')) {
    const std::pair<std::string, std::string> item = absl::StrSplit(part, absl::MaxSplits('=', 1));
    int fd = -1;
    if (absl::SimpleAtoi(item.second, &fd)) passed.emplace_back(item.first, fd);
  }
  // The previous program can be of a later version. If a socket that nobody serves stayed open, its
  // clients would wait for ever.
  for (const auto& [name, fd] : passed) {
    if (!IsKnown(name) && fd > STDERR_FILENO) close(fd);
  }
  for (const auto& [name, fd] : passed) {
    for (const auto& [known, descriptor] : kDescriptors) {
      // This also finds out whether the descriptor is open.
      if (name == known && fcntl(fd, F_SETFD, FD_CLOEXEC) == 0) handover.*descriptor = fd;
    }
  }
  return handover;
}

std::string Handover::ToVariable() const {
  std::string text = absl::StrCat(kVariable, "=", is_trial ? kTrial : "");
  const char* separator = "";
  for (const auto& [name, descriptor] : kDescriptors) {
    if (this->*descriptor < 0) continue;
    absl::StrAppend(&text, std::exchange(separator, ","), name, "=", this->*descriptor);
  }
  return text;
}

std::string Handover::Names() {
  std::vector<std::string> names;
  for (const auto& [name, descriptor] : kDescriptors) names.emplace_back(name);
  return absl::StrJoin(names, ",");
}

Handover Handover::Only(std::string_view names) const {
  const std::vector<std::string> taken = absl::StrSplit(ToAbsl(names), ',');
  Handover passed = *this;
  for (const auto& [name, descriptor] : kDescriptors) {
    if (std::find(taken.begin(), taken.end(), name) == taken.end()) passed.*descriptor = -1;
  }
  return passed;
}

// ---- Program ----

absl::StatusOr<Program> Program::OfThisProcess() {
  Program program;
  // /proc/self/exe would name the old file after an upgrade, and the target if this is a link.
  const auto* const started_as = reinterpret_cast<const char*>(getauxval(AT_EXECFN));
  std::error_code error;
  if (started_as != nullptr) program.path = std::filesystem::absolute(started_as, error).string();
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  for (std::string argument; std::getline(file, argument, '\0');) {
    program.arguments.push_back(argument);
  }
  if (program.path.empty() || program.arguments.empty()) {
    return Error(errors::kUnavailable,
                 "cannot determine how this agent was started, because /proc is not mounted",
                 "mount /proc, or restart the agent through its supervisor");
  }
  return program;
}

absl::Status Program::Replace(const Handover& handover) const {
  runtime::CloseOwnDescriptorsOnExec();
  // A copy stays open in the new program. The original does not, so a failure changes nothing.
  Handover passed = handover;
  for (const auto& [name, descriptor] : kDescriptors) {
    if (passed.*descriptor >= 0) passed.*descriptor = dup(passed.*descriptor);
  }
  const std::vector<std::string> environment = EnvironmentWith(passed);
  int error = 0;
  runtime::WithFirstDescriptorLimit([&] {
    execve(path.c_str(), PointersTo(arguments).data(), PointersTo(environment).data());
    error = errno;
  });
  for (const auto& [name, descriptor] : kDescriptors) {
    if (passed.*descriptor >= 0) close(passed.*descriptor);
  }
  return FileError(error, path).At("cannot start " + path);
}

// ---- Trial ----

std::string Trial::PassedLines(const std::string& version) {
  return absl::StrCat(kPassed, version, "\n", kTakes, Handover::Names(), "\n");
}

void Trial::Start(uv_loop_t* loop, const Program& program, Done done) {
  done_ = std::move(done);
  path_ = program.path;
  // Both standard streams go to one pipe, which has room for more than an error.
  int pipe[2] = {-1, -1};
  runtime::Child::Order order = {path_, program.arguments, EnvironmentWith({.is_trial = true})};
  order.error = -uv_pipe(pipe, UV_NONBLOCK_PIPE, 0);
  output_fd_ = pipe[0];
  order.streams = {open("/dev/null", O_RDONLY | O_CLOEXEC), pipe[1], pipe[1]};
  if (order.streams[STDIN_FILENO] < 0) order.error = errno;
  child_.Start(loop, std::move(order), [this](const runtime::Child::End& end) { Finish(end); });
  limit_.emplace(loop).Start(kLimitMs, [this] { child_.Kill(); });
}

void Trial::Cancel() {
  done_ = nullptr;
  child_.Kill();
}

std::string Trial::ReadOutput() const {
  std::string text(kOutputBytesMax, '\0');
  const ssize_t size = read(output_fd_, text.data(), text.size());
  text.resize(size > 0 ? static_cast<size_t>(size) : 0);
  return text;
}

absl::StatusOr<std::string> Trial::Judge(const runtime::Child::End& end) {
  const bool is_late = !limit_->is_active();
  if (end.start_error != 0 && !is_late) {
    return end.fault.value_or(runtime::SpawnError(end.start_error))
        .At("cannot start " + path_)
        .WithKind(errors::Kind::kFailedPrecondition);
  }
  const std::string output = ReadOutput();
  // The exit code alone proves little. For example, an empty file is a shell script that succeeds.
  const std::optional<std::string> version = RestOfLine(output, kPassed);
  if (end.exit_code == 0 && end.signal == 0 && version) {
    taken_ = RestOfLine(output, kTakes).value_or(kTakenByFirst);
    return *version;
  }
  std::string ended = absl::StrCat("exit code ", end.exit_code);
  if (end.signal != 0) ended = absl::StrCat("terminated by signal ", end.signal);
  if (is_late) ended = absl::StrCat("it did not exit within ", kLimitMs / 1000, " s");
  const std::string words = OneLine(output);
  // Commands read this sentence: see ReadOlderBrokenProgram().
  return Error(errors::kNewProgramFails,
               absl::StrCat(path_, " does not start with the options of this agent: ", ended,
                            words.empty() ? "" : ": ", words),
               "install a working binary, or correct the agent's settings");
}

void Trial::Finish(const runtime::Child::End& end) {
  const absl::StatusOr<std::string> result = Judge(end);
  if (output_fd_ >= 0) close(std::exchange(output_fd_, -1));
  limit_.reset();
  if (const Done done = std::exchange(done_, nullptr)) done(result);
}

absl::Status CheckClusterData(const std::string& version, bool knows_next_name) {
  const std::pair<std::string, std::string> parts = absl::StrSplit(version, '.');
  if (int minor = 0; parts.first == "0" && absl::SimpleAtoi(parts.second, &minor) && minor < 13) {
    return Error(errors::kMemberTooOld,
                 "the installed binary (muster " + version + ") is too old for --cluster-data",
                 "install Muster 0.13.0 or later, and repeat the command");
  }
  if (knows_next_name) return absl::OkStatus();
  return Error(
      errors::kMemberTooOld,
      "cannot apply --cluster-data, because the running agent cannot read the new settings",
      "run 'muster restart' with the old cluster name first, and then change the name");
}

}  // namespace muster::agent
