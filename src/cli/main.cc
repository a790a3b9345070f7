#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "src/agent/agent.h"
#include "src/agent/common/config.h"
#include "src/agent/common/host_facts.h"
#include "src/api/client/client.h"
#include "src/base/strings.h"
#include "src/base/version.h"
#include "src/cli/command_line.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/completion.h"
#include "src/cli/config_commands.h"
#include "src/cli/config_file.h"
#include "src/cli/find_agent.h"
#include "src/cli/help.h"
#include "src/cli/keygen.h"
#include "src/cli/process_context.h"
#include "src/cli/run/process_one.h"
#include "src/cli/run/supervisor.h"
#include "src/cli/run_command.h"
#include "src/cli/sim.h"

namespace muster::cli {
namespace {

// A client for the agent that the global flags choose.
Result<api::Client> Connect(const GlobalOptions& global, Output* output) {
  const Result<std::string> url =
      FindAgent({global.agent, agent::DefaultDataBase(), agent::SpareSocketBase(),
                 agent::FromUserFolder, agent::ServiceBases()});
  if (!url.ok()) return url.failure();
  absl::StatusOr<api::Client> client = api::Client::Create(*url);
  if (!client.ok()) {
    return Failure{ExitCode::kUsage, "this is not the address of an agent: '" + *url + "'",
                   std::string(ToStd(client.status().message())),
                   "use --agent PATH, HOST:PORT or https://HOST:PORT"};
  }
  if (!global.token_file.empty()) {
    const std::string path = agent::FromUserFolder(global.token_file);
    Result<std::string> token = ReadToken(path);
    if (!token.ok()) return token.failure();
    const std::string warning = agent::WarnOfOpenSecret(path);
    if (!warning.empty()) output->Talk("warning: " + TerminalSafe(warning));
    client->set_token(*std::move(token));
  }
  return *std::move(client);
}

ExitCode RunClient(const CommandLine& line, Output& output) {
  Result<api::Client> client = Connect(line.global, &output);
  if (!client.ok()) return output.Fail(client.failure());
  ClientTransport transport(*std::move(client));
  SystemClock clock;
  SystemProcess process;
  Context context{
      transport, output, clock, process, line.global.timeout, line.global.timeout_given};
  return RunCommand(context, line);
}

// The names of all members, for completion.
std::vector<std::string> ReadMemberNames() {
  CommandLine line;
  line.command = Command::kMembers;
  line.global.output.format = Format::kName;
  line.global.timeout = Duration::Millis(500);
  line.global.agent = GetEnv("MUSTER_AGENT").value_or("");
  line.global.token_file = GetEnv("MUSTER_TOKEN_FILE").value_or("");
  std::string text;
  Output output(line.global.output, {}, [&text](Output::Stream stream, std::string_view part) {
    if (stream == Output::Stream::kData) text += part;
    return true;
  });
  RunClient(line, output);
  std::vector<std::string> names;
  std::istringstream lines(text);
  for (std::string name; std::getline(lines, name);) names.push_back(name);
  return names;
}

void PrintVersion(Output& output) {
  PrintAnswer(output, std::string("{\"version\":\"") + kVersion + "\"}", kVersion,
              [&output] { output.DataLine(std::string("muster ") + kVersion); });
}

// The commands that need no agent. Nothing if `line` has another one.
std::optional<ExitCode> RunAlone(const CommandLine& line, Output& output) {
  const bool shows = StderrIsTerminal() && !line.global.output.quiet;
  switch (line.command) {
    case Command::kKeygen:
      return RunKeygen(output);
    case Command::kSim:
      return RunSim(output, line.sim, shows ? ProgressLine(ShowProgress) : nullptr);
    case Command::kExplain:
      return RunExplain(output, line.agent, line.explain);
    case Command::kConfigCheck:
      return RunConfigCheck(output, line.agent, line.config, agent::ReadHostFacts());
    case Command::kConfigShow:
      return RunConfigShow(output, line.agent, line.config, agent::ReadHostFacts());
    case Command::kCompletion:
      return RunCompletion(output, line.completion, ReadMemberNames);
    case Command::kMan:
      return RunMan(output, line.man);
    case Command::kVersion:
      PrintVersion(output);
      return ExitCode::kOk;
    default:
      return std::nullopt;
  }
}

// Runs a command that is not `agent`.
ExitCode RunCommandLine(const CommandLine& line) {
  Output output(line.global.output, DescribeTerminal(), WriteAll);
  if (const std::optional<Failure> failure = CheckOptions(line)) return output.Fail(*failure);
  // Its program must begin with the signals as they are.
  if (line.command == Command::kRun) {
    return RunProgram(output, line.run, [&] { return Connect(line.global, &output); });
  }
  ExitOnInterrupt();
  const std::optional<ExitCode> alone = RunAlone(line, output);
  const ExitCode exit = alone ? *alone : RunClient(line, output);
  if (output.data_written()) return exit;
  return output.Fail({ExitCode::kError, "cannot write to standard output", "", ""});
}

int Main(std::vector<std::string> args) {
  Parsed parsed =
      ParseCommandLine({std::move(args), GetEnv, agent::FromUserFolder, DefaultConfigFile});
  if (const auto* failure = std::get_if<Failure>(&parsed)) {
    WriteAll(Output::Stream::kTalk, FormatFailure(*failure));
    return static_cast<int>(failure->exit);
  }
  if (const auto* text = std::get_if<std::string>(&parsed)) {
    return WriteAll(Output::Stream::kData, *text) ? 0 : static_cast<int>(ExitCode::kError);
  }
  CommandLine& line = std::get<CommandLine>(parsed);
  LeaveProcessOne();
  if (line.command == Command::kAgent) return static_cast<int>(agent::Run(line.agent));
  return static_cast<int>(RunCommandLine(line));
}

}  // namespace
}  // namespace muster::cli

int main(int argc, char** argv) {
  return muster::cli::Main(std::vector<std::string>(argv + (argc > 0 ? 1 : 0), argv + argc));
}
