#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"
#include "src/cli/show/event_text.h"

namespace muster::cli {
namespace {

std::string RenderRetained(const api::RetainedAnswer& answer, int64_t now_us,
                           const Output& output) {
  Table table = {"NAME", "KEY", "AGE", "FROM", "PAYLOAD"};
  for (const api::UserEventAnswer& event : answer.events) {
    table.AddRow({event.name.value_or(""), event.key.value_or(""), FormatSince(event.time, now_us),
                  event.from.name, FormatPayload(event)});
  }
  return table.Render(output, Counted(std::ssize(answer.events), "retained event"),
                      Table::Fit::kList);
}

Outcome RunRetained(Context& context, const std::string& glob) {
  Output& output = context.output;
  const std::string path = WithQuery("/v1/retained", {{"name", glob}});
  const auto answer = Ask<api::RetainedAnswer>(context, "GET", path);
  if (!answer.ok()) return answer.failure();
  const auto name_of = [](const api::UserEventAnswer& event) { return event.name.value_or(""); };
  PrintList(output, answer->body, answer->events, name_of,
            [&] { output.Data(RenderRetained(*answer, context.clock.UnixMicros(), output)); });
  return ExitCode::kOk;
}

const CommandText kRetainedText = {
    "retained", "[NAME-GLOB]", "list the retained events",
    R"(  muster retained
  muster retained 'config*' -o json
)",
    R"(For each key, this is the latest event that was sent with 'muster send --retain'.
All members keep these events on disk.
)"};

}  // namespace

CommandDef RetainedCommand() {
  const auto values = std::make_shared<std::string>();
  return {kRetainedText, values, {{"NAME-GLOB", "", "", values.get()}}, RunRetained};
}

}  // namespace muster::cli
