#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_join.h"
#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/event_text.h"

namespace muster::cli {
namespace {

struct EventsOptions {
  std::vector<std::string> types;
  std::string name;   // a glob
  std::string since;  // a duration before now, or a time
  bool from_start = false;
  std::string cursor;
  std::string exec;  // a command for the shell
  std::optional<Duration> exec_timeout;
};

bool IsLoss(const std::string& type) { return type == "gap" || type == "reset"; }

// Prints the events of a stream, or runs a command for each. Then it confirms them.
class EventReader {
 public:
  EventReader(Context& context, const EventsOptions& options)
      : context_(context), output_(context.output), options_(options) {
    for (const std::string& list : options.types) {
      for (const std::string& type : SplitAtCommas(list)) types_.push_back(type);
    }
  }

  std::string Path() const;
  // False: stop reading, because of failure(), or because nobody reads our output.
  bool Take(std::string_view line);
  const std::optional<Failure>& failure() const { return failure_; }
  // Whether there was a stream with a cursor since the last call.
  bool TakeCursorUse() { return std::exchange(has_used_cursor_, false); }

 private:
  void Greet(const api::EventAnswer& hello, std::string_view line);
  bool IsWanted(const std::string& type) const;
  void Print(const api::EventAnswer& event, std::string_view line);
  bool RunCommand(const api::EventAnswer& event, std::string_view line);
  bool Confirm(const std::string& id);

  Context& context_;
  Output& output_;
  const EventsOptions& options_;
  std::vector<std::string> types_;
  std::optional<Failure> failure_;
  bool has_used_cursor_ = false;
};

std::string EventReader::Path() const {
  std::vector<std::string> types;
  for (const std::string& type : types_) types.push_back(api::Client::EscapePath(type));
  // The commas between the types are not escaped.
  return WithQuery(types.empty() ? "/v1/events" : "/v1/events?type=" + absl::StrJoin(types, ","),
                   {{"name", options_.name},
                    {"since", options_.since},
                    {"cursor", options_.cursor},
                    {"from_start", options_.from_start ? "1" : ""}});
}

bool EventReader::Take(std::string_view line) {
  const auto event = api::ReadAnswer<api::EventAnswer>(line);
  if (!event || event->type.empty()) {
    if (Trim(line).empty()) return true;  // keeps the connection open
    output_.Detail("skipped a line that is not an event: " + TerminalSafe(line));
    return true;
  }
  const bool is_hello = event->type == "hello";
  if (is_hello) Greet(*event, line);
  if (!IsWanted(event->type)) {
    if (IsLoss(event->type)) output_.Talk("warning: " + EventLine(*event, line));
  } else if (options_.exec.empty()) {
    Print(*event, line);
    if (!output_.data_written()) return false;
  } else if (!RunCommand(*event, line)) {
    return false;
  }
  return is_hello || Confirm(event->id);
}

void EventReader::Greet(const api::EventAnswer& hello, std::string_view line) {
  has_used_cursor_ = !options_.cursor.empty();
  const auto members = api::ReadAnswer<api::MembersAnswer>(line);
  if (members) output_.Warn(members->warning.value_or(""));
  if (!hello.new_cursor.value_or(false)) return;
  output_.Talk("the cursor '" + TerminalSafe(options_.cursor) + "' is new: it begins with the " +
               (options_.from_start ? "oldest event" : "next event"));
}

// The agent also sends 'hello', and says if events are lost. A command gets only what it asked for.
bool EventReader::IsWanted(const std::string& type) const {
  if (std::find(types_.begin(), types_.end(), type) != types_.end()) return true;
  if (options_.exec.empty()) return types_.empty() || IsLoss(type);
  return types_.empty() && type != "hello" && type != "reset";
}

void EventReader::Print(const api::EventAnswer& event, std::string_view line) {
  if (output_.is_table()) {
    output_.DataLine(EventLine(event, line));
  } else if (output_.format() != Format::kName) {
    output_.DataLine(line);
  } else if (const std::string name = NameOfEvent(event, line); !name.empty()) {
    output_.DataLine(TerminalSafe(name));
  }
}

bool EventReader::RunCommand(const api::EventAnswer& event, std::string_view line) {
  const Duration limit = options_.exec_timeout.value_or(Duration::Max());
  ShellCommand command{options_.exec, std::string(line) + "\n", limit};
  command.on_slow = [&] {
    output_.Talk("warning: the command for the event " + TerminalSafe(event.id) +
                 " still runs after " + FormatSpan(command.slow) +
                 ", and all later events wait: " + TerminalSafe(options_.exec) +
                 (options_.exec_timeout ? "" : "; --exec-timeout sets a limit"));
  };
  const std::optional<int> exit_code = context_.process.RunShell(command);
  if (exit_code == 0) return true;
  failure_ = Failure{ExitCode::kError,
                     exit_code ? "the command failed for the event " + event.id +
                                     " with exit code " + std::to_string(*exit_code)
                               : "the command for the event " + event.id + " did not end within " +
                                     FormatSpan(limit) + " and was killed",
                     EventLine(event, line),
                     options_.cursor.empty()
                         ? "use --cursor, so that the event comes again at the next start"
                         : "correct the command, and start again: the event comes again"};
  return false;
}

bool EventReader::Confirm(const std::string& id) {
  if (options_.cursor.empty()) return true;
  const Result<api::Response> moved =
      Call(context_, "PUT", "/v1/cursors/" + api::Client::EscapePath(options_.cursor),
           BodyOf(api::CursorPosition{id}));
  if (!moved.ok()) failure_ = moved.failure();
  return moved.ok();
}

std::optional<Failure> CheckEvents(const EventsOptions& options) {
  if (!options.exec_timeout || !options.exec.empty()) return std::nullopt;
  return Failure{ExitCode::kUsage, "--exec-timeout needs --exec", "it limits each run of a command",
                 "--timeout limits the time of 'muster events' itself"};
}

Outcome RunEvents(Context& context, const EventsOptions& options) {
  EventReader reader(context, options);
  const TimePoint end = context.clock.Now() + context.timeout;
  Duration left = context.TimeoutOr(Duration::Max());
  while (true) {
    std::optional<Failure> failure = Stream(
        context, reader.Path(), left, [&](std::string_view line) { return reader.Take(line); });
    if (reader.failure()) failure = reader.failure();
    if (!failure) return ExitCode::kOk;
    // The agent restarts, or the command took long. The cursor knows where to go on.
    const bool is_closed = failure->exit == ExitCode::kUnreachable && !reader.failure();
    if (!is_closed || !reader.TakeCursorUse()) return *failure;
    if (context.timeout_given) left = std::max(end - context.clock.Now(), Duration::Millis(1));
  }
}

const CommandText kEventsText = {
    "events", "", "print events of members and users as they happen",
    R"(  muster events
  muster events --type member.failed --type member.joined
  muster events -o jsonl | while read -r event; do ...; done
  muster events --since 1h                  first print what happened in the last hour
  muster events --timeout 60s               stop after a minute, with exit code 4
  muster events --type user --name 'cache.*'
  muster events --type user --cursor cache --exec ./drop-from-cache
)",
    R"(The first event is always 'hello'. It holds the current members. All types:
  hello, member.joined, member.suspected, member.refuted, member.away, member.failed,
  member.leaving, member.left, member.returned, member.updated, member.restarted, member.reaped,
  service.up, service.draining, service.down, conflict, self.health, self.isolated,
  self.probation, self.started, self.stopped, self.paused, self.clock, agreement, store.failed,
  store.recovered, store.replaced, history.lost, cluster.merged, user, gap, reset
The command runs until you interrupt it, or until --timeout. If the agent stops, the exit code is 5.

User events are sent by 'muster send'. If some of them are lost for this agent, it gets a 'gap' with
their numbers: then drop what you derived from them.

A new reader begins with the next event. With --cursor, the agent remembers which events the reader
has confirmed, also while it is away. Printing confirms an event. With --exec, the exit code 0 does.
Any other exit code ends 'events' with exit code 1; the event comes again at the next start. So each
event comes at least once. With a cursor, 'events' connects again if the agent restarts. A cursor is
removed after 30 days without a reader, or by 'muster cursors remove'.

With --exec, one command runs at a time. After 30 s, a warning says which event it holds up. If
'events' ends, the command ends, too, with all that it has started.
)"};

}  // namespace

CommandDef EventsCommand() {
  const auto values = std::make_shared<EventsOptions>();
  return {kEventsText,
          values,
          {{"--type", "TYPE",
            "only events of this type; repeat it for more, or separate the types with commas",
            &values->types},
           {"--name", "GLOB", "only events of users, services and members with this name",
            &values->name},
           {"--since", "TIME", "begin with what happened since then: 1h, or 2026-12-22T18:00:00Z",
            &values->since},
           {"--from-start", "", "begin with the oldest event that the agent still has",
            &values->from_start},
           {"--cursor", "NAME", "continue after the last event that was confirmed under this name",
            &values->cursor},
           {"--exec", "COMMAND",
            "instead of printing: run this shell command for each event, with the event as JSON on "
            "its standard input",
            &values->exec},
           {"--exec-timeout", "DURATION",
            "kill a command that takes longer, and treat it as failed; default: no limit",
            SpanSetter(&values->exec_timeout)}},
          RunEvents,
          CheckEvents};
}

}  // namespace muster::cli
