#include "src/cli/self_commands.h"

namespace muster::cli {
namespace {

const CommandText kAwayText = {
    "away", "--for DURATION", "announce a planned absence, such as a reboot",
    R"(  muster away --for 5m && reboot
  muster away --end                 it does not happen after all
)",
    R"(The other members show this one as 'away until 10:35', and none reports a failure. If it is
not back by then, it is 'failed'. The absence ends at once when the agent starts again.

The agent runs on until you stop it. While it is away, it is not ready (/v1/health/ready), so that
load balancers send it no new work. SIGTERM does not make it leave; 'muster leave' does.
An absence lasts at most 24 hours.
)"};

const CommandText kTagsSetText = {
    "tags set", "KEY=VALUE...", "set tags of this member",
    R"(  muster tags set role=db zone=a
)",
    R"(The other members see them at once. They stay across restarts, and override the tags of the
agent's flags and config file until you remove them with 'muster tags rm'. Prints all tags.
)"};

const CommandText kTagsRemoveText = {
    "tags rm", "KEY...", "remove tags of this member",
    R"(  muster tags rm role zone
)",
    R"(Removes tags of 'muster tags set', and tags that an earlier run of the agent has left. A
tag that a flag or the config file sets has that value again; remove it there.
Prints the tags that are left.
)"};

const CommandText kPingText = {
    "ping", "NAME", "probe a member now, and print the round trip",
    R"(  muster ping web-2
  muster ping web-2 --count 5
)",
    R"(If the member does not answer over UDP at once, the agent asks other members to probe it, and
connects over TCP. The command prints which of these paths brought no answer.

If a probe gets no answer at all, the exit code is 3.
)"};

}  // namespace

CommandDef AwayDef(AwayOptions* away) {
  return {Command::kAway,
          &kAwayText,
          {{"--for", "DURATION", "how long, for example 5m; at most 24h", &away->length},
           {"--end", "", "end the absence now", &away->end}}};
}

CommandDef TagsSetDef(TagsOptions* tags) {
  return {Command::kTagsSet, &kTagsSetText, {{"TAG", "", "", &tags->words, Layers::kNone, true}}};
}

CommandDef TagsRemoveDef(TagsOptions* tags) {
  return {
      Command::kTagsRemove, &kTagsRemoveText, {{"KEY", "", "", &tags->words, Layers::kNone, true}}};
}

CommandDef PingDef(PingOptions* ping) {
  return {Command::kPing,
          &kPingText,
          {{"NAME", "", "", &ping->name, Layers::kNone, true},
           {"--count", "N", "number of probes, one after the other; default: 1",
            CountSetter(&ping->count)}}};
}

}  // namespace muster::cli
