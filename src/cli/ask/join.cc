#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/agent/common/config.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/base/error_codes.h"
#include "src/base/older_errors.h"
#include "src/base/strings.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/common/user_file.h"
#include "src/member/common/host_facts.h"
#include "src/member/common/start_failure.h"
#include "src/member/keys/key_settings.h"
#include "src/runtime/peer_target.h"

namespace muster::cli {
namespace {

struct JoinOptions {
  std::vector<std::string> addresses;
  std::string key_file;  // keys of that cluster, for this agent
};

constexpr char kJoinPath[] = "/v1/join";
constexpr size_t kJoinAddressesMax = 64;  // of one request
constexpr Duration kBusyPeerPause = Duration::Millis(500);

Error ErrorOfResult(const api::JoinResult& result) {
  if (!result.problem) return ReadOlderJoinError(result.error);
  const api::Problem& problem = *result.problem;
  return {{problem.cause, errors::Kind::kUnknown}, problem.message, problem.hint};
}

void PrintJoined(Output& output, const Answer<api::JoinAnswer>& answer) {
  const auto if_joined = [](const api::JoinResult& result) {
    return result.ok ? std::optional(result.address) : std::nullopt;
  };
  PrintList(output, answer.body, answer.results, if_joined, [&] {
    Table table;
    for (const api::JoinResult& result : answer.results) {
      table.AddRow(
          {result.address,
           {result.ok ? "joined" : "failed", result.ok ? Paint::kGood : Paint::kBad},
           answer.results.size() == 1 ? "" : std::string(result.error)});  // the error has it
    }
    output.Data(table.Render(output));
  });
}

// The keys in the file, each as the agent wants it.
Result<std::vector<std::string>> ReadKeys(const Context& context, const std::string& file) {
  if (!context.transport.url().starts_with("unix:")) {
    return Failure{errors::kBadUsage, "--key-file works only over the agent's unix socket",
                   "this agent is at " + context.transport.url(),
                   "run this on the agent's host, with --agent unix:PATH"};
  }
  const std::string path = member::FromUserFolder(file);
  const member::ActingAsOwner owner(path);  // with sudo, the file is still that of the user
  const absl::Status named = member::CheckSecretFile("--key-file", file, path);
  if (!named.ok()) return FailureOf(named);
  const absl::StatusOr<seal::KeyRing> ring = member::ReadKeyFile(path);
  if (!ring.ok()) {
    return Failure(ExitCode::kUsage, Error::Of(ring.status()).During("cannot use the key file"));
  }
  std::vector<std::string> keys;
  for (const seal::ClusterKey& key : ring->keys()) keys.push_back(key.ToText());
  return keys;
}

// Runs exec:COMMAND here, as this user: the agent runs no command for a client.
Result<std::vector<runtime::PeerTarget>> AskCommand(Context& context, const std::string& text) {
  using runtime::PrintedPeers;
  const auto target = runtime::PeerTarget::ParseSetting(text);
  if (!target.ok()) {
    return Failure(ExitCode::kUsage,
                   Error::Of(target.status()).WithRemedy("muster join 'exec:cat /etc/peers'"));
  }
  std::string output;
  const Duration limit = context.TimeoutOr(PrintedPeers::kTimeMax);
  const std::optional<int> exit_code =
      context.process.RunShell({.text = target->command,
                                .limit = context.WithinDeadline(limit),
                                .output = &output,
                                .output_max = PrintedPeers::kBytesMax});
  PrintedPeers printed;
  if (exit_code == 0) {
    printed = PrintedPeers::Read(output);
  } else if (output.size() > PrintedPeers::kBytesMax) {
    printed = PrintedPeers::Failed("it printed more than " +
                                   std::to_string(PrintedPeers::kBytesMax) + " bytes");
  } else if (exit_code) {
    printed = PrintedPeers::Failed("exit code " + std::to_string(*exit_code), *exit_code);
  } else {
    printed.problem = {
        errors::kJoinCommandFailed,
        "it did not finish within " + FormatSpan(limit) + " and was killed",
        "use a longer --timeout, or run the command manually to see what it is waiting for"};
  }
  if (printed.peers.empty()) {
    return Failure(ExitCode::kError, printed.problem.During("got no address from " + target->text));
  }
  if (!printed.problem.ok()) {
    context.output.Talk("warning: " + TerminalSafe(printed.problem.At(target->text).Summary()));
  }
  return std::move(printed.peers);
}

// The addresses that were typed, then as many of the printed ones as fit into a request.
Result<std::vector<std::string>> CollectAddresses(Context& context, const JoinOptions& options) {
  std::vector<std::string> addresses = options.addresses;
  std::erase_if(addresses, runtime::PeerTarget::IsCommand);
  for (const std::string& text : options.addresses) {
    if (!runtime::PeerTarget::IsCommand(text)) continue;
    const auto peers = AskCommand(context, text);
    if (!peers.ok()) return peers.failure();
    for (const runtime::PeerTarget& peer : *peers) {
      if (addresses.size() < kJoinAddressesMax) addresses.push_back(peer.text);
    }
  }
  return addresses;
}

// The agent answers only after its last attempt, which a short --timeout does not wait for.
Failure ExplainSilence(const Context& context, Failure failure) {
  if (failure.Is(errors::kAgentSilent) && context.timeout < Context::kUsualTimeout) {
    failure.remedy =
        "omit --timeout, so that the agent can report the cause; it waits up to 9 s for an "
        "unresponsive peer or name server";
  }
  return failure;
}

// A replacement host is admitted when the member that had its name has failed. That can take longer
// than one request.
Result<Answer<api::JoinAnswer>> RequestJoin(Context& context, const std::string& body) {
  const TimePoint end = context.clock.Now() + context.TimeoutOr(Context::kBusyPeerTimeout);
  for (bool is_first = true;; is_first = false) {
    auto answer = Ask<api::JoinAnswer>(context, "POST", kJoinPath, body);
    if (!answer.ok() || answer->joined > 0 || context.clock.Now() >= end) return answer;
    const auto busy = std::ranges::find_if(answer->results, [](const api::JoinResult& result) {
      return result.problem && ErrorOfResult(result).Is(errors::kPeerBusy);
    });
    if (busy == answer->results.end()) return answer;
    if (is_first) context.output.Talk("still trying: " + TerminalSafe(busy->problem->message));
    context.clock.Pause(kBusyPeerPause);
  }
}

Outcome RunJoin(Context& context, const JoinOptions& options) {
  Result<std::vector<std::string>> addresses = CollectAddresses(context, options);
  if (!addresses.ok()) return addresses.failure();
  api::JoinRequest request{*std::move(addresses), {}};
  const std::string without_keys = BodyOf(request);
  if (!options.key_file.empty()) {
    Result<std::vector<std::string>> keys = ReadKeys(context, options.key_file);
    if (!keys.ok()) return keys.failure();
    request.keys = *std::move(keys);
  }
  auto answer = RequestJoin(context, BodyOf(request));
  if (answer.ok() && answer->needs_restart.value_or(false)) {
    context.output.Talk(
        "the agent has saved the encryption key; restarting it, because it was started without "
        "one");
    const auto restarted = RestartAgent(context);
    if (!restarted.ok()) return restarted.failure();
    answer = RequestJoin(context, without_keys);
  }
  if (!answer.ok()) return ExplainSilence(context, answer.failure());
  PrintJoined(context.output, *answer);
  if (answer->joined > 0) return ExitCode::kOk;
  const std::string what =
      "could not join; addresses tried: " + std::to_string(answer->results.size());
  if (answer->results.empty()) return Failure{errors::kFailed, what, "", ""};
  Failure failure(ExitCode::kError, ErrorOfResult(answer->results[0]).During(what));
  // The agent's remedy is for its own start, but it runs already.
  if (failure.Is(errors::kKeyMissing)) {
    failure.remedy = "copy the cluster's encryption key to this host, then run: muster join " +
                     ShellWord(answer->results[0].address) + " --key-file FILE";
  }
  return failure;
}

const CommandText kJoinText = {
    "join", "ADDR...", "make the running agent join a cluster through these peers",
    R"(  muster join 10.0.0.7
  muster join 10.0.0.7:7946 db-1.example.net
  muster join 'exec:cat /etc/peers'                  join through the hosts that it prints
  muster join 10.0.0.7 --key-file cluster.key        first install the cluster's encryption key
)",
    R"(Prints one line for each address. If the agent cannot join through any of them, the exit code
is 1.

A name can have many addresses. The agent tries up to 256 in total, but at least the first 16 of
each name. The agent's own --join setting has no such limit.

exec:COMMAND runs once, on this host and as the current user. The first 64 addresses that it prints
are passed to the agent.

With --key-file, the agent saves the encryption key in its own key file, and restarts itself if it
was started without a key. This works only on the agent's host, and only for the agent's user.
)"};

}  // namespace

CommandDef JoinCommand() {
  const auto values = std::make_shared<JoinOptions>();
  return {
      kJoinText,
      values,
      {Required("ADDR", &values->addresses),
       {"--key-file", "FILE", "the cluster's encryption key, which the agent saves before it joins",
        &values->key_file}},
      RunJoin};
}

}  // namespace muster::cli
