#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/schema/schema.h"
#include "src/base/user_event.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/event_text.h"
#include "src/model/names.h"

namespace muster::cli {
namespace {

// How long a reader with a cursor waits for an agent that was killed.
constexpr Duration kWaitForAgent = Duration::Seconds(30);

// Printed events are confirmed together when the stream pauses. Without a pause, after this time.
constexpr Duration kConfirmEvery = Duration::Seconds(1);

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

  // Reads one stream, and returns why it has ended. Nullopt: this reader has stopped it, because of
  // failure() or has_skipped(), or because nobody reads our output.
  std::optional<Failure> Read(Duration limit);
  const std::optional<Failure>& failure() const { return failure_; }
  // Whether the last stream has begun, and with a cursor.
  bool has_used_cursor() const { return has_used_cursor_; }
  // Whether it had events that the next stream must bring again.
  bool has_skipped() const { return has_skipped_; }

 private:
  std::string Path() const;
  bool Take(std::string_view line);
  void Greet(const api::EventAnswer& hello, std::string_view line);
  bool IsWanted(const std::string& type) const;
  void Print(const api::EventAnswer& event, std::string_view line);
  bool RunCommand(const api::EventAnswer& event, std::string_view line);
  bool Confirm();
  bool ConfirmPrinted() { return confirm_by_.is_never() || Confirm(); }

  Context& context_;
  Output& output_;
  const EventsOptions& options_;
  std::vector<std::string> types_;
  std::optional<Failure> failure_;
  std::string last_id_;  // of the last event that was handled, or of the first `hello`
  TimePoint confirm_by_ = TimePoint::Never();  // never: no printed event waits for that
  bool has_used_cursor_ = false;
  bool is_unconfirmed_ = false;  // the agent was gone when last_id_ was to be confirmed
  bool has_skipped_ = false;
};

std::optional<Failure> EventReader::Read(Duration limit) {
  has_used_cursor_ = is_unconfirmed_ = has_skipped_ = false;
  // A killed agent can have lost the last confirmations, or a new cursor.
  const bool continues = Sequence::FromString(last_id_).has_value();
  if (continues) context_.transport.ContinueAfter(last_id_);
  context_.transport.OnPause([this] { return ConfirmPrinted(); });
  std::optional<Failure> failure =
      Stream(context_, Path(), limit, [this](std::string_view line) { return Take(line); });
  context_.transport.OnPause(nullptr);
  ConfirmPrinted();
  if (!continues || !failure || failure->exit != ExitCode::kNoMatch) return failure;
  return Failure{errors::kEventsLost, "the agent has restarted without its stored events",
                 "it does not have the event " + last_id_ + ", because its data directory is new",
                 "run this command again; the events in between are lost"};
}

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
  // Handle no more events, but read on: the end of the stream shows if the agent was killed.
  if (is_unconfirmed_) {
    has_skipped_ = true;
    return Confirm() && is_unconfirmed_;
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
  last_id_ = event->id;
  if (is_hello) return true;
  if (!options_.exec.empty()) return Confirm();
  const TimePoint now = context_.clock.Now();
  confirm_by_ = std::min(confirm_by_, now + kConfirmEvery);
  return now < confirm_by_ || Confirm();
}

void EventReader::Greet(const api::EventAnswer& hello, std::string_view line) {
  has_used_cursor_ = !options_.cursor.empty();
  const auto members = api::ReadAnswer<api::MembersAnswer>(line);
  if (members) output_.Warn(members->warning.value_or(""));
  if (!hello.new_cursor.value_or(false) || !last_id_.empty()) return;
  output_.Talk(
      "the cursor '" + TerminalSafe(options_.cursor) + "' is new; " +
      (options_.from_start ? "it starts at the oldest event" : "it starts at the next event"));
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
  if (context_.clock.Now() >= context_.deadline) {
    failure_ = StoppedAfter(context_.timeout);
    return false;
  }
  ShellCommand command{options_.exec, std::string(line) + "\n", context_.WithinDeadline(limit)};
  command.on_slow = [&] {
    output_.Talk("warning: the command for the event " + TerminalSafe(event.id) +
                 " is still running after " + FormatSpan(command.slow) +
                 ", which delays all later events: " + TerminalSafe(options_.exec) +
                 (options_.exec_timeout ? "" : "; --exec-timeout sets a limit"));
  };
  const std::optional<int> exit_code = context_.process.RunShell(command);
  if (exit_code == 0) return true;
  if (!exit_code && command.limit < limit) {
    failure_ = StoppedAfter(context_.timeout);
    failure_->fact = "the command for the event " + event.id + " was killed";
    return false;
  }
  failure_ = Failure{
      errors::kCommandFailed,
      exit_code ? "the command failed for the event " + event.id + " with exit code " +
                      std::to_string(*exit_code)
                : "the command for the event " + event.id + " did not finish within " +
                      FormatSpan(limit) + " and was killed; --exec-timeout sets that limit",
      EventLine(event, line),
      exit_code == kNoSuchProgram ? kInstallProgram
      : options_.cursor.empty() ? "use --cursor, so that the event is redelivered at the next start"
                                : "fix the command and start again; the event will be redelivered"};
  return false;
}

bool EventReader::Confirm() {
  confirm_by_ = TimePoint::Never();
  if (options_.cursor.empty()) return true;
  const std::string path = "/v1/cursors/" + api::Client::EscapePath(options_.cursor);
  const std::string body = BodyOf(api::CursorPosition{last_id_});
  const Result<api::Response> moved = Call(context_, "PUT", path, body);
  // Otherwise the next reader would get the event again, although the agent has only stalled.
  if (!moved.ok() && moved.failure().exit == ExitCode::kTimedOut) {
    context_.transport.SendAndClose("PUT", path, body);
  }
  is_unconfirmed_ =
      !moved.ok() && (moved.failure().is_agent_gone || moved.failure().Is(errors::kAgentStopping));
  if (!moved.ok() && !is_unconfirmed_) failure_ = moved.failure();
  return !failure_;
}

std::optional<Failure> CheckEvents(const EventsOptions& options) {
  if (!options.exec_timeout || !options.exec.empty()) return std::nullopt;
  return Failure{errors::kBadUsage, "--exec-timeout needs --exec",
                 "it limits how long the command may run for each event",
                 "--timeout limits the time of 'muster events' itself"};
}

// Returns when something answers at the agent's address. Otherwise, at `end`, the last failure.
std::optional<Failure> AwaitAgent(Context& context, TimePoint end, Failure failure) {
  bool has_told = false;
  while (PauseForAgent(context, end)) {
    const auto answer = Call(context, "GET", "/v1/health/live", {}, end - context.clock.Now());
    if (answer.ok()) return std::nullopt;
    if (answer.failure().exit == ExitCode::kTimedOut) continue;
    if (!answer.failure().is_agent_gone) return std::nullopt;
    failure = answer.failure();
    if (std::exchange(has_told, true)) continue;
    context.output.Talk("lost the connection to the agent; waiting up to " +
                        FormatSpan(kWaitForAgent) + " for it to return");
  }
  failure.exit = ExitCode::kUnreachable;
  return failure;
}

Outcome RunEvents(Context& context, const EventsOptions& options) {
  WarnOfFilters(context.output, filters::Names::kAny, options.name);
  EventReader reader(context, options);
  const TimePoint end =
      context.timeout_given ? context.clock.Now() + context.timeout : TimePoint::Never();
  Duration left = context.TimeoutOr(Duration::Max());
  std::optional<TimePoint> back_by;  // set while a killed agent is awaited
  while (true) {
    std::optional<Failure> failure = reader.Read(left);
    // A restart has cut off the request. The new program takes the next one.
    const bool is_cut_off = failure && failure->Is(errors::kAgentStopping) && !reader.failure();
    if (is_cut_off && !options.cursor.empty()) failure = reader.Read(left);
    if (reader.failure()) return *reader.failure();
    if (!failure && !reader.has_skipped()) return ExitCode::kOk;
    if (reader.has_used_cursor()) {
      // An agent that leaves or restarts ends the stream in good order. It gets one try.
      back_by.reset();
      if (failure && failure->is_agent_gone) {
        back_by = std::min(end, context.clock.Now() + kWaitForAgent);
      } else if (failure && failure->exit != ExitCode::kUnreachable) {
        return *failure;
      }
    } else if (failure && (!back_by || !failure->is_agent_gone)) {
      if (failure->is_agent_gone) failure->exit = ExitCode::kUnreachable;
      return *failure;
    }
    if (back_by && failure) {
      if (std::optional<Failure> gone = AwaitAgent(context, *back_by, *failure)) return *gone;
    }
    if (context.timeout_given) left = std::max(end - context.clock.Now(), Duration::Millis(1));
  }
}

std::string EventTypeLines() {
  std::string names, lines;
  for (const model::EventType& type : model::kEventTypes) {
    if (type.in_agent) absl::StrAppend(&names, names.empty() ? "" : ", ", type.name);
  }
  for (const std::string& line : Wrapped(names, 95)) absl::StrAppend(&lines, "\n  ", line);
  return lines;
}

const std::string kEventsDetails =
    "The first event is always 'hello', which lists the current members. The event types are:" +
    EventTypeLines() + R"(
The command runs until you interrupt it, or until --timeout. If the agent stops, the exit code is 5.
A [[handler]] can also name the type 'query', which is not an event: see 'muster query --help'.

User events are sent with 'muster send'. If this agent cannot recover events that it missed, it
reports a 'gap' with their sequence numbers. Discard any state that depends on those events.

A new reader starts at the next event. With --cursor, the agent records which events the reader has
confirmed, so that the reader can resume later. An event is confirmed when it has been printed, or
when the --exec command exits with code 0. If that command fails, 'events' exits with code 1, and
the event is redelivered at the next start. Each event is therefore delivered at least once. A
cursor is removed after 30 days without a reader, or by 'muster cursors remove'.

With a cursor, 'events' continues without losing or repeating events if the agent restarts, or if it
is killed and returns within 30 s. If the agent does not return in time, or if it leaves the
cluster, the exit code is 5.

With --exec, one command runs at a time. If it runs for more than 30 s, a warning names its event.
If 'events' exits, the command and its child processes are stopped too, unless they have started a
new session. If 'events' crashes or receives SIGKILL, only the command's process group is killed. A
child in another group, such as one under 'timeout' without --foreground, then keeps running, even
while the event is redelivered.
)";

const CommandText kEventsText = {"events", "", "print member and user events as they happen",
                                 R"(  muster events
  muster events --type member.failed --type member.joined
  set -o pipefail; muster events -o jsonl | while read -r event; do ...; done
  muster events --since 1h                  first print what happened in the last hour
  muster events --timeout 60s               stop after a minute, with exit code 4
  muster events --type user --name 'cache.*'
  muster events --type user --cursor cache --exec ./drop-from-cache
)",
                                 kEventsDetails.c_str()};

}  // namespace

CommandDef EventsCommand() {
  const auto values = std::make_shared<EventsOptions>();
  return {kEventsText,
          values,
          {{"--type", "TYPE",
            "only events of this type; repeat the flag, or separate the types with commas",
            &values->types},
           {"--name", "GLOB", "only user, service and member events with this name", &values->name},
           {"--since", "TIME", "start with the events since this time: 1h, or 2026-12-22T18:00:00Z",
            &values->since},
           {"--from-start", "", "start with the oldest event that the agent still has",
            &values->from_start},
           {"--cursor", "NAME", "resume after the last event that was confirmed with this cursor",
            &values->cursor},
           {"--exec", "COMMAND",
            "run this shell command for each event instead of printing it; the command receives "
            "the event as JSON on standard input",
            &values->exec},
           {"--exec-timeout", "DURATION",
            "kill a command that takes longer, and treat it as failed; default: no limit",
            SpanSetter(&values->exec_timeout)}},
          RunEvents,
          CheckEvents};
}

}  // namespace muster::cli
