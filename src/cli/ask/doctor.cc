#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_split.h"
#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

Paint PaintOfCheck(const std::string& result) {
  if (result == "wrong") return Paint::kBad;
  return result == "ok" ? Paint::kGood : Paint::kFaint;
}

// Causes come first, then the other problems, then the symptoms, and then the checks that passed.
std::vector<api::CheckAnswer> Sorted(std::vector<api::CheckAnswer> checks) {
  std::ranges::stable_sort(checks, {}, [](const api::CheckAnswer& check) {
    return std::tuple(check.result != "wrong", check.symptom.value_or(false),
                      check.rank.value_or(INT64_MAX));
  });
  return checks;
}

std::string RenderChecks(const api::DoctorAnswer& answer, const Output& output) {
  Table table = {"CHECK", "RESULT", "FINDING"};
  int64_t wrong = 0;
  std::string remedies;  // on a terminal they stand below: a wrapped command cannot be copied
  for (const api::CheckAnswer& check : Sorted(answer.checks)) {
    if (check.symptom.value_or(false)) {
      table.AddRow({check.name, {"symptom", Paint::kFaint}, check.finding});
      continue;
    }
    table.AddRow({check.name, {check.result, PaintOfCheck(check.result)}, check.finding});
    if (check.result != "wrong") continue;
    ++wrong;
    if (check.remedy.empty()) continue;
    // Later lines are the content of a file.
    const std::vector<std::string> lines = absl::StrSplit(check.remedy, '\n');
    for (size_t i = 0; i < lines.size(); ++i) {
      const std::string line = (i == 0 ? "try: " : "  ") + lines[i];
      if (output.is_terminal()) {
        remedies += TerminalSafe(i == 0 ? check.name + ": " + line : line) + "\n";
      } else {
        table.AddRow({"", "", line});
      }
    }
  }
  return table.Render(output, wrong == 0 ? "no problem found" : Counted(wrong, "problem")) +
         remedies;
}

Outcome RunDoctor(Context& context) {
  const auto answer = Ask<api::DoctorAnswer>(context, "POST", "/v1/doctor");
  if (!answer.ok()) return answer.failure();
  Output& output = context.output;
  PrintAnswer(output, answer->body, "", [&] { output.Data(RenderChecks(*answer, output)); });
  if (output.format() == Format::kName) {
    for (const api::CheckAnswer& check : answer->checks) {
      if (check.result == "wrong") output.DataLine(TerminalSafe(check.name));
    }
  }
  return answer->ok ? ExitCode::kOk : ExitCode::kNoMatch;
}

const CommandText kDoctorText = {
    "doctor", "", "check this host: network, clock, disk, datastore, services",
    R"(  muster doctor
  muster doctor -o json
  muster doctor && echo fine
)",
    R"(The agent and up to five other members probe each other over UDP and TCP. If a check finds a
problem, it suggests a remedy, and the exit code is 3. A service of this host that is down counts as
a problem, and so does a lost zone. The likeliest cause comes first, and a problem that it explains
is shown as a symptom.

An agent with --dns also looks up the name of this host: on its own port, and the way programs do.
If programs cannot resolve it, the remedy shows the config file for this host's resolver.
)"};

}  // namespace

CommandDef DoctorCommand() { return {kDoctorText, RunDoctor}; }

}  // namespace muster::cli
