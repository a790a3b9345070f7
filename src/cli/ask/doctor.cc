#include <algorithm>
#include <string>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/answers.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr char kDoctorPath[] = "/v1/doctor";

Paint PaintOfCheck(const std::string& result) {
  if (result == "wrong") return Paint::kBad;
  return result == "ok" ? Paint::kGood : Paint::kFaint;
}

void PrintTable(Output& output, const api::DoctorAnswer& answer) {
  Table table;
  if (output.headers()) {
    table.AddRow({{"CHECK", Paint::kBold}, {"RESULT", Paint::kBold}, {"FINDING", Paint::kBold}});
  }
  int64_t wrong = 0;
  for (const api::CheckAnswer& check : answer.checks) {
    table.AddRow({{TerminalSafe(check.name)},
                  {TerminalSafe(check.result), PaintOfCheck(check.result)},
                  {TerminalSafe(check.finding)}});
    if (check.result != "wrong") continue;
    ++wrong;
    table.AddRow({{""}, {""}, {"try: " + TerminalSafe(check.remedy)}});
  }
  output.Data(table.Render(output));
  if (!output.headers()) return;
  output.DataLine(wrong == 0 ? "no problem found"
                             : std::to_string(wrong) + (wrong == 1 ? " problem" : " problems"));
}

}  // namespace

ExitCode RunDoctor(Context& context) {
  const auto answer = Ask<api::DoctorAnswer>(context, "POST", kDoctorPath);
  if (!answer.ok()) return context.output.Fail(answer.failure());
  Output& output = context.output;
  switch (output.format()) {
    case Format::kJson:
      output.DataLine(answer->body);
      break;
    case Format::kJsonl:
      output.DataLine(OneLine(answer->body));
      break;
    case Format::kName:
      for (const api::CheckAnswer& check : answer->checks) {
        if (check.result == "wrong") output.DataLine(TerminalSafe(check.name));
      }
      break;
    case Format::kTable:
    case Format::kWide:
      PrintTable(output, *answer);
  }
  return answer->ok ? ExitCode::kOk : ExitCode::kNoMatch;
}

const CommandText kDoctorText = {
    "doctor", "", "check this host: network, clock, disk, datastore, versions",
    R"(  muster doctor
  muster doctor -o json
  muster doctor && echo fine
)",
    R"(The agent and up to five other members probe each other over UDP and TCP. If a check finds a
problem, it names a remedy, and the exit code is 3.
)"};

CommandDef DoctorCommand() { return {kDoctorText, RunDoctor}; }

}  // namespace muster::cli
