#include "tests/e2e/harness/agent_process.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/api/client/client.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

std::string TextOf(const nlohmann::json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

// Reads Incarnation::ToString(). Zero if it is something else.
Incarnation ParseIncarnation(const std::string& text) {
  uint64_t raw = 0;
  return absl::SimpleAtoi(text, &raw) ? Incarnation::FromRaw(raw) : Incarnation();
}

}  // namespace

std::string MusterBinary() {
  const char* path = getenv("MUSTER_BINARY");
  return path != nullptr ? path : "";
}

CommandResult RunMuster(const std::vector<std::string>& arguments, const std::string& socket,
                        Duration budget) {
  ProcessOptions options;
  options.argv = {MusterBinary()};
  options.argv.insert(options.argv.end(), arguments.begin(), arguments.end());
  if (!socket.empty()) options.environment = {{"MUSTER_AGENT", "unix:" + socket}};
  return RunCommand(std::move(options), budget);
}

absl::Status WriteKeyFile(const std::string& path) {
  const CommandResult made = RunMuster({"keygen"});
  if (made.exit_code != 0) return absl::InternalError("muster keygen: " + made.err);
  std::ofstream file(path);
  if (chmod(path.c_str(), 0600) != 0 || !(file << made.out).flush()) {
    return absl::InternalError("cannot write " + path);
  }
  return absl::OkStatus();
}

std::string ReadFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

absl::Status CopyDataFolder(const std::string& from, const std::string& to) {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::create_directory(to, error);
  fs::permissions(to, fs::perms::owner_all, error);
  for (const auto& file : fs::directory_iterator(from, error)) {
    if (!file.is_regular_file(error)) continue;
    fs::copy(file.path(), fs::path(to) / file.path().filename(), error);
    // Temporary files can disappear while we copy.
    if (error == std::errc::no_such_file_or_directory) error.clear();
    if (error) break;
  }
  return error ? absl::InternalError(absl::StrCat(from, ": ", error.message())) : absl::OkStatus();
}

Agent::Agent(AgentOptions options) : options_(std::move(options)) {}

absl::Status Agent::Start(bool with_join) {
  ProcessOptions process;
  process.argv = {options_.program,
                  "agent",
                  "--name=" + options_.name,
                  "--bind=" + options_.ip,
                  "--advertise=" + options_.ip,
                  "--data-dir=" + data_folder(),
                  "--profile=" + options_.profile};
  const auto [tolerance, restart_grace] = options_.detection;
  if (tolerance != nullptr) process.argv.push_back(absl::StrCat("--tolerance=", tolerance));
  if (restart_grace != nullptr) {
    process.argv.push_back(absl::StrCat("--restart-grace=", restart_grace));
  }
  if (with_join) {
    for (const std::string& peer : options_.join) process.argv.push_back("--join=" + peer);
  }
  process.argv.insert(process.argv.end(), options_.more.begin(), options_.more.end());
  process.environment = options_.environment;
  process.stderr_path = log_path();
  process.stderr_fd = options_.stderr_fd;
  return StartProcess(process);
}

absl::Status Agent::StartProcess(const ProcessOptions& process) {
  log_begin_ = ReadFile(log_path()).size();
  absl::StatusOr<Process> started = Process::Start(process);
  if (!started.ok()) return started.status();
  process_ = *std::move(started);
  return absl::OkStatus();
}

void Agent::Kill() {
  process_.Kill();
  paused_ = false;
}

void Agent::Pause() {
  process_.Signal(SIGSTOP);
  paused_ = true;
}

void Agent::Resume() {
  process_.Signal(SIGCONT);
  paused_ = false;
}

void Agent::Terminate() { process_.Signal(SIGTERM); }

bool Agent::WaitReady(Duration budget) {
  const auto listens = [this] {
    const std::string log = Log();
    return log.find(" listening: name=") != std::string::npos ||
           log.find("\"event\":\"listening\"") != std::string::npos;
  };
  return WaitUntil(budget, [&] { return listens() || !running(); }) && running();
}

Duration Agent::ProcessorTime() const {
  clockid_t clock = 0;
  timespec used = {};
  if (clock_getcpuclockid(pid(), &clock) != 0 || clock_gettime(clock, &used) != 0) return {};
  return Duration::Micros(int64_t{used.tv_sec} * 1'000'000 + used.tv_nsec / 1000);
}

bool Agent::WaitRemembers(Duration budget) const {
  return WaitUntil(budget, [this] {
    return ReadFile(data_folder() + "/identity").find("\npeer ") != std::string::npos;
  });
}

std::string Agent::Log() const {
  const std::string whole = ReadFile(log_path());
  return whole.size() <= log_begin_ ? std::string() : whole.substr(log_begin_);
}

bool Agent::WaitLog(const std::string& text) const {
  return WaitUntil(kTestDeadline, [&] { return Log().find(text) != std::string::npos; });
}

absl::StatusOr<nlohmann::json> Agent::Call(const std::string& method, const std::string& path,
                                           const std::string& body) const {
  absl::StatusOr<api::Client> client = api::Client::Create(url());
  if (!client.ok()) return client.status();
  const absl::StatusOr<api::Response> answer = client->Call(method, path, body, kTestDeadline);
  if (!answer.ok()) return answer.status();
  if (answer->status != 200) {
    return absl::InternalError(absl::StrCat(answer->status, " ", answer->body));
  }
  nlohmann::json parsed = nlohmann::json::parse(answer->body, nullptr, false);
  if (parsed.is_discarded()) return absl::InternalError(absl::StrCat("no JSON: ", answer->body));
  return parsed;
}

std::map<std::string, MemberRow> Agent::Members() const {
  std::map<std::string, MemberRow> rows;
  const absl::StatusOr<nlohmann::json> answer = Get("/v1/members");
  if (!answer.ok() || !answer->contains("members")) return rows;
  for (const nlohmann::json& member : (*answer)["members"]) {
    MemberRow row;
    row.name = TextOf(member, "name");
    row.id = TextOf(member, "id");
    row.address = TextOf(member, "address");
    row.status = TextOf(member, "status");
    row.incarnation = ParseIncarnation(TextOf(member, "incarnation"));
    rows[row.name] = row;
  }
  return rows;
}

std::string Agent::StatusOf(const std::string& name) const {
  const std::map<std::string, MemberRow> rows = Members();
  const auto found = rows.find(name);
  return found == rows.end() ? std::string() : found->second.status;
}

std::string Agent::Describe() const {
  std::string text = name() + " sees:";
  for (const auto& [member, row] : Members()) {
    absl::StrAppend(&text, " ", member, " ", row.status, ",");
  }
  text.back() = ';';
  return text;
}

uint64_t Agent::RejectedTotal() const {
  const absl::StatusOr<nlohmann::json> status = Get("/v1/status");
  uint64_t total = 0;
  if (!status.ok() || !status->contains("rejected")) return 0;
  for (const auto& item : (*status)["rejected"].items()) {
    if (item.key() == "unsolicited") continue;
    uint64_t count = 0;
    if (item.value().is_number_unsigned()) {
      count = item.value().get<uint64_t>();
    } else if (item.value().is_string() &&
               !absl::SimpleAtoi(item.value().get<std::string>(), &count)) {
      count = 0;
    }
    total += count;
  }
  return total;
}

CommandResult Agent::Run(std::vector<std::string> arguments, Duration budget) const {
  const bool has_timeout = std::ranges::any_of(
      arguments, [](const std::string& argument) { return argument.starts_with("--timeout"); });
  // `muster run` has no time limit, and warns about the flag.
  if (!has_timeout && arguments.at(0) != "run") {
    arguments.insert(arguments.begin(), absl::StrCat("--timeout=", budget.millis(), "ms"));
  }
  return RunMuster(arguments, socket(), budget);
}

}  // namespace muster::e2e
