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
  size_t answers = 0;
  for (const api::KeysMember& member : answer.members) {
    const std::string name = member.name.empty() ? member.id : member.name;
    if (member.keys.empty()) {
      table.AddRow({name,
                    "-",
                    {member.encryption == "off" ? "no key" : "no answer (" + member.status + ")",
                     Paint::kWarning}});
    } else {
      table.AddRow({name, member.sends_with, absl::StrJoin(member.keys, " ")});
      ++answers;
    }
  }
  std::string summary = absl::StrCat(answers, " of ", answer.members.size(), " members answered");
  for (const std::string& point : answer.open.value_or(std::vector<std::string>())) {
    summary += "\nopen: " + TerminalSafe(point);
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
  output.Talk("cut off until they get the key file of another member: " + TerminalSafe(names));
}

void WarnOfLeft(Output& output, const api::KeysAnswer& answer) {
  if (!answer.left) return;
  std::string names;
  for (const api::MemberReference& member : *answer.left) {
    names += (names.empty() ? "" : ", ") + member.name;
  }
  output.Talk("warning: members that left by themselves miss this change: " + TerminalSafe(names) +
              "\n  A host also leaves when it reboots. With only old keys, it cannot join again." +
              "\n  try: " + TerminalSafe(answer.left_hint.value_or("")));
}

void WarnOfNextStarts(Output& output, const api::KeysAnswer& answer) {
  WarnOfLeft(output, answer);
  const std::string names = UnsavedNames(answer);
  if (names.empty()) return;
  output.Talk("warning: these members have this change only in memory: " + names +
              "\n  try: before they start again, put the key file of this agent into their 'key' "
              "or 'key-secret'");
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
  return Failure{errors::kKeysUnfinished, "some members have not done it", laggards,
                 "fix them, and run the command again"};
}

Result<std::string> ReadKeyInput(Context& context) {
  const std::string bytes = context.process.ReadInput(kKeyBytesMax + 1);
  if (bytes.size() > kKeyBytesMax) {
    return Failure{errors::kBadKey, "cannot read the key",
                   "standard input has more than " + std::to_string(kKeyBytesMax) + " bytes",
                   "give only the key, as 'muster keygen' prints it"};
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
         "\n" + (outside.empty() ? "" : "cut off: " + outside + "\n") +
         "If one of your hosts is not on the first line, run this command there, with --force.\n"
         "Until then, the thief may control that host, and it later passes on the thief's events.\n"
         "If that host runs 0.9.0 or older, it can let the thief back in: stop its agent, and\n"
         "give it the key file of a member before it starts again.\n"
         "What the thief has sent stays: look at 'muster retained' and 'muster history'.\n";
}

// What holds after each gate.
std::string GateText(int64_t gate, const std::string& key) {
  const std::string number = std::to_string(gate) + " of " + std::to_string(kGates) + ": ";
  if (gate == 1) return number + "all members have the key " + key;
  if (gate == 2) return number + "all members send with the key " + key;
  return number + "no member needs another key; the old ones are removed";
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
  return Failure{errors::kBadUsage, "a key must not be an argument",
                 "every user of this host can see the arguments of a program",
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
  return ChangeKeys(context, {"use", options.key, options.force}, "all members send with the key ");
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
                     "the rotation waits for members; all of them still understand each other",
                     laggards, "fix them, and run 'muster keys rotate' again"};
    }
  }
  return Failure{errors::kKeysUnfinished, "the rotation does not finish",
                 "new members keep joining", "run 'muster keys rotate' again"};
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
    return Failure{errors::kBadUsage, "the new key must not travel to another host", "",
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
                 "run this command on these hosts; if none of them is a running host of yours, add "
                 "--force here"};
}

OptionDef ForceOption(KeysOptions& values) {
  return {"--force", "", "even if members are missing; they are cut off", &values.force};
}

const CommandText kKeygenText = {
    "keygen", "", "print a new key for a cluster",
    R"(  muster keygen
  (umask 077; muster keygen > cluster.key)    write it to a file that nobody else can read
  muster agent --key-file cluster.key         on each host of a new cluster, with a copy of it
)",
    R"(All members of a cluster have the same key. Without it, nobody can read their traffic, join
them, or forge a message. The agent refuses a key file that other users can read.

In a running cluster, an agent that restarts with a key cannot reach those without one. So first
restart each agent with --key-file FILE --encryption=accept. When all agents have the key, restart
each with --key-file FILE --encryption=on. To change an existing key, use 'muster keys rotate'.
)"};

const CommandText kKeysListText = {"keys list", "", "show which keys each member has",
                                   R"(  muster keys list
  muster keys list -o json
)",
                                   R"(It shows the ids of keys, never the keys.
  SENDS WITH   the key that the member encrypts with
  KEYS         all keys that it accepts
If a member does not answer, its status is shown.
Lines with 'open:' say what the keys do not protect yet.
)"};

const CommandText kKeysAddText = {
    "keys add", "[-]", "give another key to all members",
    R"(  muster keys add                   generate a new key, and print its id
  muster keys add - < new-key       add the key in this file, as 'muster keygen' prints it
)",
    R"(Members accept the key from now on, but do not send with it. For that, run 'muster keys use'.
'muster keys rotate' does all steps for you.

Do not use this after a key has leaked: see 'muster keys replace'.
)"};

const CommandText kKeysUseText = {
    "keys use", "KEY-ID", "make all members send with this key",
    R"(  muster keys use 5e6f7a8b
)",
    R"(This is refused if a member lacks the key, or if members are missing.
With --force, missing members are cut off until they get the key file of another member.
)"};

const CommandText kKeysRemoveText = {
    "keys remove", "KEY-ID", "remove a key from all members",
    R"(  muster keys remove 1a2b3c4d
)",
    R"(This is refused if a member sends with the key, or if members are missing.
With --force, missing members are cut off until they get the key file of another member.
)"};

const CommandText kKeysRotateText = {"keys rotate", "", "replace the cluster key with a new one",
                                     R"(  muster keys rotate
  muster keys rotate --force    even if members are missing; they are cut off
)",
                                     R"(A rotation generates a new key, and passes three gates:
  1. All members have the new key.
  2. All members send with it.
  3. No member needs the old key, so it is removed.
All members can talk to each other throughout. If a member cannot complete a step, the command names
it and stops. Run it again, on any host, to continue.

Failed members can come back with the old key. So the rotation does not begin while members are
missing. Start them, or remove them with 'muster force-leave' if they are gone for good: a removed
member cannot rejoin until it gets the new key file.

A member that left by itself does not stop the rotation, but it may only be rebooting. The command
names it, and says how it gets the new key.

Do not use this after a key has leaked: the thief can be a member, and would get the new key too.
Use 'muster keys replace' instead.
)"};

const CommandText kKeysReplaceText = {
    "keys replace", "-", "lock out somebody who has the key",
    R"(  muster keys replace - < new.key            on each of your hosts
  muster keys replace - --force < new.key    at the end, if only strangers and dead hosts are left
)",
    R"(Generate the key with 'muster keygen', and copy it to your hosts securely, for example with
scp. It never travels between the agents.

Each run lists the members that still need the key, and exits with 3. The run on the last host
switches all members to the new key, removes all other keys, says 'done', and exits with 0.

A host that has run the command but misses the last step switches when it next hears from a member.
Until then, the leaked key works on that host alone. An agent running 0.9.0 or older does not
switch, and lets the thief back in: give it the key file of a member before it starts again.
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
