#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/event_text.h"
#include "src/cli/show/member_rows.h"

namespace muster::cli {
namespace {

constexpr char kRetainedPath[] = "/v1/retained";

std::string RenderRetained(const api::RetainedAnswer& answer, int64_t now_us,
                           const Output& output) {
  Table table;
  if (output.headers() && !answer.events.empty()) {
    std::vector<Table::Cell> header;
    for (const char* title : {"NAME", "KEY", "AGE", "FROM", "PAYLOAD"}) {
      header.push_back({title, Paint::kBold});
    }
    table.AddRow(std::move(header));
  }
  for (const api::UserEventAnswer& event : answer.events) {
    table.AddRow({{TerminalSafe(event.name.value_or(""))},
                  {TerminalSafe(event.key.value_or(""))},
                  {FormatSince(event.time, now_us)},
                  {TerminalSafe(event.from.name)},
                  {FormatPayload(event)}});
  }
  if (!output.headers()) return table.Render(output);
  return table.Render(output) + std::to_string(answer.events.size()) +
         (answer.events.size() == 1 ? " retained event\n" : " retained events\n");
}

}  // namespace

ExitCode RunRetained(Context& context, const RetainedOptions& options) {
  std::string path = kRetainedPath;
  if (!options.glob.empty()) path += "?name=" + api::Client::EscapePath(options.glob);
  const auto answer = Ask<api::RetainedAnswer>(context, "GET", path);
  if (!answer.ok()) return context.output.Fail(answer.failure());
  switch (context.output.format()) {
    case Format::kJson:
      context.output.DataLine(answer->body);
      break;
    case Format::kJsonl:
      for (const api::UserEventAnswer& event : answer->events) context.output.DataLine(event.json);
      break;
    case Format::kName:
      for (const api::UserEventAnswer& event : answer->events) {
        context.output.DataLine(TerminalSafe(event.name.value_or("")));
      }
      break;
    case Format::kTable:
    case Format::kWide:
      context.output.Data(RenderRetained(*answer, context.clock.UnixMicros(), context.output));
      break;
  }
  return ExitCode::kOk;
}

const CommandText kRetainedText = {
    "retained", "[NAME-GLOB]", "list the retained events",
    R"(  muster retained
  muster retained 'config*' -o json
)",
    R"(These are the latest events of each key that were sent with 'muster send --retain'.
All members keep them on disk.
)"};

CommandDef RetainedCommand() {
  const auto values = std::make_shared<RetainedOptions>();
  return {kRetainedText, values, {{"NAME-GLOB", "", "", &values->glob}}, RunRetained};
}

}  // namespace muster::cli
