#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"
#include "src/cli/show/event_text.h"

namespace muster::cli {
namespace {

constexpr char kRetainedPath[] = "/v1/retained";

struct RetainedOptions {
  std::string glob;
  std::string key;
  bool is_raw = false;
};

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

std::optional<Failure> CheckRetained(const RetainedOptions& options) {
  const bool names_one = !options.glob.empty() &&
                         options.glob.find_first_of("*?[") == std::string::npos &&
                         !options.key.empty();
  if (!options.is_raw || names_one) return std::nullopt;
  return Failure{errors::kBadUsage, "--raw needs a name and --key",
                 "it prints one value, so the name cannot be a pattern",
                 "muster retained NAME --key KEY --raw"};
}

Outcome PrintRawValue(Context& context, const RetainedOptions& options,
                      const api::RetainedAnswer& answer) {
  if (answer.events.empty()) {
    return Failure{
        errors::kNotAsExpected,
        "'" + options.glob + "' has no retained value with the key '" + options.key + "'", "",
        "'muster retained' lists the values"};
  }
  const api::UserEventAnswer& event = answer.events[0];
  std::string bytes = event.payload.value_or("");
  if (event.payload_base64 && !absl::Base64Unescape(*event.payload_base64, &bytes)) {
    return StrangeAnswer(context, kRetainedPath);
  }
  context.output.Data(bytes);
  return ExitCode::kOk;
}

Outcome RunRetained(Context& context, const RetainedOptions& options) {
  WarnOfFilters(context.output, filters::Names::kEvents, options.glob);
  Output& output = context.output;
  auto answer =
      Ask<api::RetainedAnswer>(context, "GET", WithQuery(kRetainedPath, {{"name", options.glob}}));
  if (!answer.ok()) return answer.failure();
  if (!options.key.empty()) {
    std::erase_if(answer->events, [&options](const api::UserEventAnswer& event) {
      return event.key.value_or("") != options.key;
    });
    // The events stay as the agent sent them, with the fields of later versions.
    answer->body = R"({"events":[)" +
                   absl::StrJoin(answer->events, ",",
                                 [](std::string* list, const api::UserEventAnswer& event) {
                                   *list += event.json;
                                 }) +
                   "]}";
  }
  if (options.is_raw) return PrintRawValue(context, options, *answer);
  const auto name_of = [](const api::UserEventAnswer& event) { return event.name.value_or(""); };
  PrintList(output, answer->body, answer->events, name_of,
            [&] { output.Data(RenderRetained(*answer, context.clock.UnixMicros(), output)); });
  return ExitCode::kOk;
}

const CommandText kRetainedText = {
    "retained", "[NAME-GLOB]", "list the retained events",
    R"(  muster retained
  muster retained 'config*' -o json
  muster retained config --key main --raw > config.new && mv config.new config.json
)",
    R"(For each event key, the list shows the latest event that was sent with
'muster send --retain'. All members store these events on disk.

--raw prints one value byte for byte, without adding a newline. If there is no such value, the exit
code is 3.
)"};

}  // namespace

CommandDef RetainedCommand() {
  const auto values = std::make_shared<RetainedOptions>();
  return {kRetainedText,
          values,
          {{"NAME-GLOB", "", "", &values->glob},
           {"--key", "KEY", "only the values with this event key", &values->key},
           {"--raw", "", "print only the value, byte for byte", &values->is_raw}},
          RunRetained,
          CheckRetained};
}

}  // namespace muster::cli
