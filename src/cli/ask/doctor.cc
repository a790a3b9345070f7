#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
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

std::string SummaryOfPassed(const api::DoctorAnswer& answer) {
  const bool has_others = std::ranges::any_of(answer.checks, [](const api::CheckAnswer& check) {
    return check.name == api::kOtherMembersCheck || check.name == api::kAllServicesCheck;
  });
  return has_others ? "this host passed its checks, but the cluster has problems; see the warnings"
                    : "no problem found";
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
    // The API has no result for a risk that is not a fault, so the agent marks it in the text.
    if (constexpr std::string_view kPrefix = "warning: ";
        check.result == "ok" && check.finding.starts_with(kPrefix)) {
      table.AddRow(
          {check.name, {"warning", Paint::kWarning}, check.finding.substr(kPrefix.size())});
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
  return table.Render(output, wrong == 0 ? SummaryOfPassed(answer) : Counted(wrong, "problem")) +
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
    "doctor", "", "diagnose this host's network, clock, disk, datastore and services",
    R"(  muster doctor
  muster doctor -o json
  muster doctor && echo fine
)",
    R"(The agent and up to five other members probe each other over UDP and TCP. If a check finds a
problem, the command suggests a fix and exits with code 3. A local service that is down counts as a
problem, and so does the loss of a zone. The most likely cause is listed first, and problems that
result from it are marked as symptoms. Failed members and the broken services of other hosts are
warnings, which do not change the exit code.

The probes allow for a round-trip time of up to 1 s. A slower link looks like a blocked port, so
compare the result with 'muster ping NAME'.

If the agent runs with --dns, it also looks up this host's name, both on its own DNS port and
through the system resolver. If the system resolver cannot resolve the name, the suggested fix
includes a config file for that resolver.
)"};

}  // namespace

CommandDef DoctorCommand() { return {kDoctorText, RunDoctor}; }

}  // namespace muster::cli
