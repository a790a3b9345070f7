#include "src/cli/event_commands.h"

namespace muster::cli {
namespace {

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
removed when events have been waiting for its reader for a week.

With --exec, one command runs at a time. After 30 s, a warning says which event it holds up. If
'events' ends, the command ends, too, with all that it has started.
)"};

const CommandText kHistoryText = {
    "history", "[NAME]", "say what happened: what failed, when, why, and who noticed",
    R"(  muster history                            the last week
  muster history --since 1h
  muster history db-2                       only what happened to this member and its services
  muster history web                        only what happened to this service
  muster history --since 2026-12-22T18:00:00Z --until 2026-12-22T19:00:00Z -o json
)",
    R"(Each line is one incident. Members or programs that failed together share a line.
  TIME         the first sign of it, in UTC
  LASTED       until all of them were back
  NOTICED BY   the member whose report decided it

The agent keeps the history on disk for a week, at most 10,000 changes. It tells what this agent
saw. Other members can have seen something else, for example on the other side of a split network.
While the agent did not run, it saw nothing; the history says when that was.

If a member fails, all its services are down, too. They have no line of their own.

With -o json and -o jsonl you get each single change. 'muster events --since 1h' prints them, too,
and goes on live.
)"};

const CommandText kSendText = {
    "send", "NAME [PAYLOAD|-]", "send an event to all members",
    R"(  muster send cache.drop user:7
  muster send deploy '{"version": "1.4"}' --wait all --timeout 5s
  muster send logo - < logo.png                       the payload comes from standard input
  muster send config on --key dark-mode --retain      all members keep it; newcomers get it
  muster send config --key dark-mode --retain         an empty payload removes it
)",
    R"(Prints the id of the event, which is the same at every member. Programs on the other hosts
receive it with 'muster events --type user'.

NAME has 1 to 64 letters, digits, and -._:/ and PAYLOAD has at most 64 KiB.

Standard input is sent byte for byte, also the line end that 'echo' adds. With --text it is read as
a text file: without a byte order mark, with LF for CRLF, and without the last line end.

--wait asks the members that are up now, this one included. It prints how many have the event, and
which do not. If there are too few after --timeout (default: 5s), the exit code is 4. They still get
the event when they answer again.
)"};

const CommandText kRetainedText = {
    "retained", "[NAME-GLOB]", "list the retained events",
    R"(  muster retained
  muster retained 'config*' -o json
)",
    R"(These are the latest events of each key that were sent with 'muster send --retain'.
All members keep them on disk.
)"};

}  // namespace

CommandDef EventsDef(EventsOptions* options) {
  return {Command::kEvents,
          &kEventsText,
          {{"--type", "TYPE",
            "only events of this type; repeat it for more, or separate the types with commas",
            &options->types},
           {"--name", "GLOB", "only events of users, services and members with this name",
            &options->name},
           {"--since", "TIME", "begin with what happened since then: 1h, or 2026-12-22T18:00:00Z",
            &options->since},
           {"--from-start", "", "begin with the oldest event that the agent still has",
            &options->from_start},
           {"--cursor", "NAME", "continue after the last event that was confirmed under this name",
            &options->cursor},
           {"--exec", "COMMAND",
            "instead of printing: run this shell command for each event, with the event as JSON on "
            "its standard input",
            &options->exec},
           {"--exec-timeout", "DURATION",
            "kill a command that takes longer, and treat it as failed; default: no limit",
            SpanSetter(&options->exec_timeout)}}};
}

CommandDef HistoryDef(HistoryOptions* options) {
  return {Command::kHistory,
          &kHistoryText,
          {{"NAME", "", "", &options->name},
           {"--since", "TIME", "only what happened since then: 1h, or 2026-12-22T18:00:00Z",
            &options->since},
           {"--until", "TIME", "only what happened until then", &options->until}}};
}

CommandDef SendDef(SendOptions* send) {
  return {
      Command::kSend,
      &kSendText,
      {{"NAME", "", "", &send->name, Layers::kNone, true},
       {"PAYLOAD", "", "", &send->payload},
       {"--key", "KEY",
        "replace an earlier event with this name and key, where it has not been read yet",
        &send->key},
       {"--retain", "", "with --key: all members keep the latest event of this key", &send->retain},
       {"--wait", "MEMBERS",
        "wait until so many members have the event: all, a number, or a share such as 90%",
        &send->wait},
       {"--text", "", "read standard input as a text file, not as bytes", &send->is_text}}};
}

CommandDef RetainedDef(RetainedOptions* retained) {
  return {Command::kRetained, &kRetainedText, {{"NAME-GLOB", "", "", &retained->glob}}};
}

}  // namespace muster::cli
