#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/schema/schema.h"
#include "src/base/error_codes.h"
#include "src/base/user_text.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/common/user_file.h"
#include "src/seal/cluster_key.h"

// `muster keys list`, `add`, `use`, `remove`, `rotate` and `replace`. They never show a key. Only
// `muster keygen` does, and it needs no agent.

namespace muster::cli {
namespace {

struct KeysOptions {
  std::string key;  // add: "-" for standard input, or empty for a new key; else an id
  bool force = false;
};

constexpr char kKeysPath[] = "/v1/keys";
// Members that do not answer take the agent some seconds.
constexpr Duration kRotationTimeout = Duration::Seconds(30);
constexpr int64_t kGates = 3;
// Members that join meanwhile can take a rotation back by a gate. More steps are a mistake.
constexpr int kStepsMax = 20;
// Room for a key, and for comments.
constexpr size_t kKeyBytesMax = 16'384;

Result<Answer<api::KeysAnswer>> Send(Context& context, api::KeysRequest request) {
  return Ask<api::KeysAnswer>(context, "POST", kKeysPath, BodyOf(std::move(request)),
                              context.TimeoutOr(kRotationTimeout));
}

// Empty if all members store their keys in a file.
std::string UnsavedNames(const api::KeysAnswer& answer) {
  std::vector<std::string> names;
  for (const api::KeysMember& member : answer.members) {
    if (member.unsaved.value_or(false)) names.push_back(member.name);
  }
  return TerminalSafe(absl::StrJoin(names, ", "));
}

std::string RenderKeys(const api::KeysAnswer& answer, const Output& output) {
  Table table = {"MEMBER", "SENDS WITH", "KEYS"};
  size_t answers = 0, keyless = 0;
  for (const api::KeysMember& member : answer.members) {
    const std::string name = member.name.empty() ? member.id : member.name;
    if (!member.keys.empty()) {
      table.AddRow({name, member.sends_with, absl::StrJoin(member.keys, " ")});
      ++answers;
    } else if (member.encryption == "off") {
      table.AddRow({name, "-", {"no key", Paint::kWarning}});
      ++answers;
      ++keyless;
    } else {
      table.AddRow({name, "-", {"no response (" + member.status + ")", Paint::kWarning}});
    }
  }
  std::string summary = absl::StrCat(answers, " of ", answer.members.size(), " members responded");
  if (keyless > 0) absl::StrAppend(&summary, ", ", keyless, " of them without a key");
  for (const std::string& point : answer.open.value_or(std::vector<std::string>())) {
    summary += "\nwarning: " + TerminalSafe(point);
  }
  if (const std::string names = UnsavedNames(answer); !names.empty()) {
    absl::StrAppend(&summary, "\nnote: these members have their keys only in memory: ", names, "; ",
                    api::kUnsavedKeysAdvice);
  }
  return table.Render(output, summary);
}

// "web-7: its disk is full": the members that have not done what the request says. Those that never
// answer are left out if the user does not count on them.
std::string Laggards(const api::KeysAnswer& answer, bool is_forced) {
  std::string text;
  for (const api::KeysMember& member : answer.members) {
    if (member.error.empty() || (is_forced && member.keys.empty())) continue;
    text += (text.empty() ? "" : "; ") + member.name + ": " + member.error;
  }
  return text;
}

void WarnOfCutOff(Output& output, const api::KeysAnswer& answer) {
  std::string names;
  for (const api::KeysMember& member : answer.members) {
    if (member.keys.empty()) names += (names.empty() ? "" : ", ") + member.name;
  }
  if (names.empty()) return;
  output.Talk("these members are locked out until they get another member's key file: " +
              TerminalSafe(names));
}

void WarnOfLeft(Output& output, const api::KeysAnswer& answer) {
  if (!answer.left) return;
  std::string names;
  for (const api::MemberReference& member : *answer.left) {
    names += (names.empty() ? "" : ", ") + member.name;
  }
  output.Talk(
      "warning: members that have left did not receive this change: " + TerminalSafe(names) +
      "\n  A host also leaves when it reboots. It cannot rejoin if it has only old keys." +
      "\n  try: " + TerminalSafe(answer.left_hint.value_or("")));
}

void WarnOfNextStarts(Output& output, const api::KeysAnswer& answer) {
  WarnOfLeft(output, answer);
  const std::string names = UnsavedNames(answer);
  if (names.empty()) return;
  output.Talk("warning: these members have this change only in memory: " + names +
              "\n  try: before they restart, copy the contents of this agent's key file to their "
              "'key' or 'key-secret'");
}

Outcome ChangeKeys(Context& context, api::KeysRequest request, const std::string& done) {
  const bool is_forced = request.force.value_or(false);
  const auto answer = Send(context, std::move(request));
  if (!answer.ok()) return answer.failure();
  const std::string key = answer->key.value_or("");
  const std::string laggards = Laggards(*answer, is_forced);
  PrintAnswer(context.output, answer->body, key, [&] {
    if (laggards.empty()) context.output.DataLine(done + TerminalSafe(key));
  });
  if (is_forced) WarnOfCutOff(context.output, *answer);
  WarnOfNextStarts(context.output, *answer);
  if (laggards.empty()) return ExitCode::kOk;
  return Failure{errors::kKeysUnfinished, "some members have not applied the key change", laggards,
                 "fix these members, then run the command again"};
}

Result<std::string> ReadKeyInput(Context& context) {
  const std::string bytes = context.process.ReadInput(kKeyBytesMax + 1);
  if (bytes.size() > kKeyBytesMax) {
    return Failure{errors::kBadKey, "cannot read the key",
                   "standard input has more than " + std::to_string(kKeyBytesMax) + " bytes",
                   "pass only the key, as 'muster keygen' prints it"};
  }
  const absl::StatusOr<std::string_view> text = UserText(bytes);
  if (!text.ok())
    return Failure(ExitCode::kUsage, Error::Of(text.status()).During("cannot read the key"));
  // The agent says what else is wrong with it.
  return std::string(OnlyValue(*text).value_or(Trim(*text)));
}

std::string ReplacedText(const api::KeysAnswer& answer) {
  std::string inside;
  std::string outside;
  for (const api::KeysMember& member : answer.members) {
    std::string& names = member.error.empty() ? inside : outside;
    names += (names.empty() ? "" : ", ") + TerminalSafe(member.name);
  }
  return "done: only the key " + TerminalSafe(answer.key.value_or("")) + " works on " + inside +
         "\n" + (outside.empty() ? "" : "locked out: " + outside + "\n") +
         "If one of your hosts is not on the first line, run this command there with --force.\n"
         "Until then, the attacker may control that host, which later forwards their events.\n"
         "If that host runs 0.9.0 or older, it can let the attacker back in. Stop its agent,\n"
         "and give it a member's key file before you start it again.\n"
         "Data that the attacker sent remains: review 'muster retained' and 'muster history'.\n";
}

// What holds after each gate.
std::string GateText(int64_t gate, const std::string& key) {
  const std::string number = std::to_string(gate) + " of " + std::to_string(kGates) + ": ";
  if (gate == 1) return number + "all members have the key " + key;
  if (gate == 2) return number + "all members encrypt with the key " + key;
  return number + "no member needs another key; the old keys have been removed";
}

Outcome RunKeysList(Context& context) {
  Output& output = context.output;
  auto answer = Ask<api::KeysAnswer>(context, "GET", kKeysPath);
  if (!answer.ok()) return answer.failure();
  std::stable_sort(answer->members.begin(), answer->members.end(),
                   [](const auto& a, const auto& b) { return a.name < b.name; });
  PrintList(output, answer->body, answer->members, &api::KeysMember::name,
            [&] { output.Data(RenderKeys(*answer, output)); });
  return ExitCode::kOk;
}

std::optional<Failure> CheckKeysAdd(const KeysOptions& options) {
  if (options.key.empty() || options.key == "-") return std::nullopt;
  // Other users of the host see arguments. This one can be a key, so the error does not quote it.
  return Failure{errors::kBadUsage, "an encryption key must not be passed as an argument",
                 "every user on this host can see the arguments of a process",
                 "muster keys add - < FILE"};
}

Outcome RunKeysAdd(Context& context, const KeysOptions& options) {
  api::KeysRequest request;
  request.action = "add";
  if (options.key == "-") {
    Result<std::string> key = ReadKeyInput(context);
    if (!key.ok()) return key.failure();
    request.key = *std::move(key);
  }
  return ChangeKeys(context, std::move(request), "all members have the key ");
}

Outcome RunKeysUse(Context& context, const KeysOptions& options) {
  return ChangeKeys(context, {"use", options.key, options.force},
                    "all members encrypt with the key ");
}

Outcome RunKeysRemove(Context& context, const KeysOptions& options) {
  return ChangeKeys(context, {"remove", options.key, options.force}, "no member has the key ");
}

Outcome RunKeysRotate(Context& context, const KeysOptions& options) {
  Output& output = context.output;
  api::KeysRequest request;
  request.action = "rotate";
  if (options.force) request.force = true;
  int64_t passed = 0;
  for (int step = 0; step < kStepsMax; ++step) {
    const auto answer = Send(context, request);
    if (!answer.ok()) return answer.failure();
    const std::string key = answer->key.value_or("");
    request.key = key;
    if (step == 0 && options.force) WarnOfCutOff(output, *answer);
    for (; passed < answer->gates.value_or(0); ++passed) {
      const std::string text = GateText(passed + 1, TerminalSafe(key));
      output.is_table() ? output.DataLine(text) : output.Talk(text);
    }
    if (answer->gates.value_or(0) >= kGates) {
      PrintAnswer(output, answer->body, key, [] {});
      WarnOfNextStarts(output, *answer);
      return ExitCode::kOk;
    }
    if (const std::string laggards = Laggards(*answer, options.force); !laggards.empty()) {
      return Failure{errors::kKeysUnfinished,
                     "the rotation is waiting for some members; all members can still communicate",
                     laggards, "fix these members, then run 'muster keys rotate' again"};
    }
  }
  return Failure{errors::kKeysUnfinished, "the rotation did not finish", "new members keep joining",
                 "run 'muster keys rotate' again"};
}

std::optional<Failure> CheckKeysReplace(const KeysOptions& options) {
  std::optional<Failure> failure = CheckKeysAdd(options);
  if (failure) failure->remedy = "muster keys replace - < FILE";
  return failure;
}

Outcome RunKeysReplace(Context& context, const KeysOptions& options) {
  Output& output = context.output;
  // The agent refuses it over TCP, but the key would have travelled by then.
  if (!context.transport.url().starts_with("unix:")) {
    return Failure{errors::kBadUsage, "the new key must not be sent over the network", "",
                   "run this command on the agent's host, with its unix socket"};
  }
  const Result<std::string> key = ReadKeyInput(context);
  if (!key.ok()) return key.failure();
  const auto answer = Send(context, {"replace", *key, options.force});
  if (!answer.ok()) return answer.failure();
  const bool is_done = answer->gates.value_or(0) >= kGates;
  PrintAnswer(output, answer->body, answer->key.value_or(""), [&] {
    if (is_done) output.Data(ReplacedText(*answer));
  });
  if (is_done) {
    WarnOfNextStarts(output, *answer);
    return ExitCode::kOk;
  }
  return Failure{errors::kLeakedKeyWorks,
                 "this agent has the new key, but the leaked key still works",
                 Laggards(*answer, false),
                 "run this command on those hosts; if all of them are down or not yours, run it "
                 "here with --force"};
}

OptionDef ForceOption(KeysOptions& values) {
  return {"--force", "", "continue even if members are unreachable; they will be locked out",
          &values.force};
}

const CommandText kKeygenText = {
    "keygen", "", "generate an encryption key for a cluster",
    R"(  muster keygen
  (umask 077; muster keygen > cluster.key)    write it to a file that nobody else can read
  muster agent --key-file cluster.key         on each host of a new cluster, with a copy of it
)",
    R"(All members of a cluster share the same encryption key. Without the key, nobody can read
their traffic, join the cluster or forge a message. The agent rejects a key file that other users
can read.

An agent that requires encryption cannot communicate with agents that have no key, so enable
encryption in a running cluster in two steps:
  1. Restart each agent with --key-file FILE --encryption=accept.
  2. When all agents have the key, restart each one with --key-file FILE --encryption=on.
To change an existing key, use 'muster keys rotate'. The complete steps are in keys.md.
)"};

const CommandText kKeysListText = {"keys list", "", "show which encryption keys each member has",
                                   R"(  muster keys list
  muster keys list -o json
)",
                                   R"(The command shows key ids, never the keys themselves.
  SENDS WITH   the key that the member encrypts with
  KEYS         all keys that the member accepts
If a member does not respond, its status is shown instead. Lines that begin with 'warning:'
describe what encryption does not protect yet.
)"};

const CommandText kKeysAddText = {
    "keys add", "[-]", "install an additional encryption key on all members",
    R"(  muster keys add                   generate a new key, and print its id
  muster keys add - < new-key       add the key in this file, as 'muster keygen' prints it
)",
    R"(Members accept the new key immediately, but do not encrypt with it until you run
'muster keys use'. 'muster keys rotate' performs all of these steps for you.

If a key has leaked, use 'muster keys replace' instead of this command.
)"};

const CommandText kKeysUseText = {
    "keys use", "KEY-ID", "make all members encrypt with this key",
    R"(  muster keys use 5e6f7a8b
)",
    R"(The command fails if a member does not have the key, or if members are unreachable. With
--force, unreachable members are locked out until they get another member's key file.
)"};

const CommandText kKeysRemoveText = {
    "keys remove", "KEY-ID", "remove an encryption key from all members",
    R"(  muster keys remove 1a2b3c4d
)",
    R"(The command fails if a member still encrypts with the key, or if members are unreachable.
With --force, unreachable members are locked out until they get another member's key file.
)"};

const CommandText kKeysRotateText = {
    "keys rotate", "", "rotate the cluster's encryption key",
    R"(  muster keys rotate
  muster keys rotate --force    continue even if members are unreachable; they will be locked out
)",
    R"(A rotation generates a new key and then performs three steps:
  1. It installs the new key on all members.
  2. It makes all members encrypt with the new key.
  3. It removes the old key, which no member needs any longer.
Members can communicate throughout the rotation. If a member cannot complete a step, the command
names that member and stops. To resume, run the command again on any host.

The rotation does not start while members are unreachable, because a failed member can return with
the old key. Start those members, or remove them with 'muster force-leave' if they are permanently
gone. A removed member cannot rejoin until it gets the new key file.

A member that left gracefully does not block the rotation, but it may only be rebooting. The command
names such members and explains how to give them the new key.

If a key has leaked, use 'muster keys replace' instead. The attacker may have joined the cluster,
and would receive the new key from a rotation.
)"};

const CommandText kKeysReplaceText = {
    "keys replace", "-", "replace a leaked encryption key",
    R"(  muster keys replace - < new.key            on each of your hosts
  muster keys replace - --force < new.key    last, if only unknown or dead hosts remain
)",
    R"(Generate the new key with 'muster keygen', and copy it to your hosts securely, for example
with scp. The agents never send this key to each other.

On each host, the command lists the members that still need the key and exits with code 3. On the
last host, it switches all members to the new key, removes all other keys, prints 'done' and exits
with code 0.

If a host has run the command but misses the final step, it switches keys when it next receives a
message from a member. Until then, the leaked key still works on that host, but on no other. An
agent that runs 0.9.0 or older does not switch, and lets the attacker back in. Give it a member's
key file before you start it again.
)"};

}  // namespace

CommandDef KeygenCommand() {
  return {kKeygenText, [](Outside& outside) {
            std::string key = seal::ClusterKey::Make().ToText();
            outside.output.DataLine(key);
            seal::Wipe(&key);
            return ExitCode::kOk;
          }};
}

CommandDef KeysListCommand() { return {kKeysListText, RunKeysList}; }

CommandDef KeysAddCommand() {
  const auto values = std::make_shared<KeysOptions>();
  return {kKeysAddText, values, {{"KEY", "", "", &values->key}}, RunKeysAdd, CheckKeysAdd};
}

CommandDef KeysUseCommand() {
  const auto values = std::make_shared<KeysOptions>();
  return {
      kKeysUseText, values, {Required("KEY-ID", &values->key), ForceOption(*values)}, RunKeysUse};
}

CommandDef KeysRemoveCommand() {
  const auto values = std::make_shared<KeysOptions>();
  return {kKeysRemoveText,
          values,
          {Required("KEY-ID", &values->key), ForceOption(*values)},
          RunKeysRemove};
}

CommandDef KeysRotateCommand() {
  const auto values = std::make_shared<KeysOptions>();
  return {kKeysRotateText, values, {ForceOption(*values)}, RunKeysRotate};
}

CommandDef KeysReplaceCommand() {
  const auto values = std::make_shared<KeysOptions>();
  return {kKeysReplaceText,
          values,
          {Required("KEY", &values->key), ForceOption(*values)},
          RunKeysReplace,
          CheckKeysReplace};
}

}  // namespace muster::cli
