#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "src/agent/agent.h"
#include "src/agent/common/config.h"
#include "src/api/client/client.h"
#include "src/base/strings.h"
#include "src/cli/ask/commands.h"
#include "src/cli/command_line.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/find_agent.h"
#include "src/cli/process_context.h"
#include "src/cli/run/process_one.h"
#include "src/cli/settings/config_file.h"

namespace muster::cli {
namespace {

// A client for the agent that the global flags choose.
Result<api::Client> ClientFor(const GlobalOptions& global, Output* output) {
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
  Result<api::Client> client = ClientFor(line.global, &output);
  if (!client.ok()) return output.Fail(client.failure());
  ClientTransport transport(*std::move(client));
  SystemClock clock;
  SystemProcess process;
  Context context{
      transport, output, clock, process, line.global.timeout, line.global.timeout_given};
  return line.command.ask(context);
}

// The names of all members, for completion.
std::vector<std::string> ReadMemberNames() {
  CommandLine line{MembersCommand(), {}};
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

ExitCode RunCommandLine(const CommandLine& line) {
  Output output(line.global.output, DescribeTerminal(), WriteAll);
  if (const std::optional<Failure> failure = CheckOptions(line)) return output.Fail(*failure);
  if (!line.command.keeps_signals) ExitOnInterrupt();
  const bool shows = StderrIsTerminal() && !line.global.output.quiet;
  Outside outside{output, [&] { return ClientFor(line.global, &output); }, ReadMemberNames,
                  shows ? ProgressLine(ShowProgress) : nullptr, agent::Run};
  const ExitCode exit = line.command.run ? line.command.run(outside) : RunClient(line, output);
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
  LeaveProcessOne();
  return static_cast<int>(RunCommandLine(std::get<CommandLine>(parsed)));
}

}  // namespace
}  // namespace muster::cli

int main(int argc, char** argv) {
  return muster::cli::Main(std::vector<std::string>(argv + (argc > 0 ? 1 : 0), argv + argc));
}
