#include <string>

#include "src/api/schema/schema.h"
#include "src/api/schema/services.h"
#include "src/base/error_codes.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/near_options.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

struct OwnerOptions {
  std::string key;
  std::string service;            // empty: of members
  std::vector<std::string> tags;  // --tag k=regex; all must match
  std::optional<Duration> settled;
  NearOptions near;
};

using Owner = Answer<api::OwnerAnswer>;

// How sure the answer is.
std::string Certainty(const api::OwnerAnswer& owner) {
  const std::string agreement =
      owner.hears_nobody.value_or(false)
          ? kHearsNobody
          : std::to_string(owner.agreeing) + " of " + std::to_string(owner.peers) + " peers agree";
  return agreement + "; " + Counted(owner.candidates, "candidate") + ", unchanged for " +
         FormatAge(Duration::Millis(owner.settled_ms)) +
         (owner.near.value_or(true)
              ? ""
              : "; all zones are used, because too few candidates are in this zone");
}

Result<Owner> AskUntilSettled(Context& context, const std::string& path, Duration settled) {
  // A change of the member list ends the pause between two requests early.
  constexpr Duration kPause = Duration::Millis(250);
  // Without --timeout, there must be time for the wait itself.
  const Duration limit = context.TimeoutOr(context.timeout + settled);
  LongPoll pause(context, kStatusPath, limit, kPause);
  Result<Owner> owner = Failure();
  const auto status = pause.Until<api::StatusAnswer>(
      [&](const api::StatusAnswer& agent) -> Result<std::string> {
        // Updates on their way do not matter, because the candidates must not have changed.
        const bool do_peers_agree = agent.agreement_level() != api::kNoAgreement;
        // The first request reports a mistake in the command. More would only repeat its warning.
        if (do_peers_agree || !owner.ok()) owner = Ask<api::OwnerAnswer>(context, "GET", path);
        if (!owner.ok()) return owner.failure();
        if (!do_peers_agree) return Disagreement(agent);
        return Duration::Millis(owner->settled_ms) >= settled ? "" : Certainty(*owner);
      },
      {errors::kTimedOut, "the candidates have not settled within " + FormatSpan(limit), "",
       "use a longer --timeout, or check 'muster status'"});
  return status.ok() ? owner : status.failure();
}

Outcome RunOwner(Context& context, const OwnerOptions& options) {
  WarnOfFilters(context.output, filters::Names::kServices, options.service, options.tags);
  Output& output = context.output;
  const std::string path = WithQuery(
      "/v1/owner/" + api::Client::EscapePath(options.key),
      {{"service", options.service}, {"near_min", options.near.parameter()}}, options.tags);
  const Result<Owner> owner = options.settled ? AskUntilSettled(context, path, *options.settled)
                                              : Ask<api::OwnerAnswer>(context, "GET", path);
  if (!owner.ok()) return owner.failure();
  if (!owner->member) {
    return WithServiceSuggestion(
        context, options.service,
        {errors::kNotAsExpected, "there is no owner for '" + options.key + "'",
         options.service.empty() ? "no member matches"
                                 : "no instance of '" + options.service + "' is up",
         options.service.empty() ? "see 'muster members'" : "see 'muster services'"});
  }
  if (output.addresses()) {
    output.DataLine(TerminalSafe(owner->address.empty() ? owner->member->address : owner->address));
    return ExitCode::kOk;
  }
  PrintAnswer(output, owner->body, owner->member->name, [&] {
    output.DataLine(TerminalSafe(owner->member->name));
    output.Talk(Certainty(*owner));
  });
  return ExitCode::kOk;
}

const CommandText kOwnerText = {
    "owner", "KEY", "select one member as the owner of a job or shard key",
    R"shell(  muster owner nightly-backup
  owner=$(muster owner nightly-backup --settled 5s --timeout 10m) || exit    in a script
  muster owner user:7 --service cache -o address    the 'cache' instance for this user
  muster owner compaction --tag role=db
  muster owner cache-warmer --near                  one owner in each zone
)shell",
    R"(All members select the same owner once they have the same member list. Shard keys are
distributed evenly among the members. If a member leaves or fails, only its own keys move to new
owners.

The result is a hint, not a lock. A key can have two owners while two agents have different lists,
for example during a network partition, and --settled does not prevent this. Use it only to
distribute work that can safely be done twice.

The command also reports how many peers agree, and how long the list has been unchanged. With
--settled, it waits until the list is stable, or exits with code 4 at --timeout. If there is no
owner, the exit code is 3.
)"};

}  // namespace

CommandDef OwnerCommand() {
  const auto values = std::make_shared<OwnerOptions>();
  CommandDef command = {
      kOwnerText,
      values,
      {Required("KEY", &values->key),
       {"--service", "NAME", "choose among the members where this service is up", &values->service},
       {"--tag", "K=REGEX",
        "only members or service instances whose tag K fully matches REGEX; K!=REGEX and !K "
        "exclude; if repeated, all must match",
        &values->tags},
       {"--settled", "DURATION",
        "wait until all peers agree, and nothing has changed for this long",
        SpanSetter(&values->settled)}},
      RunOwner,
      [](const OwnerOptions& options) { return options.near.Check(); }};
  values->near.AddTo(&command);
  command.has_addresses = true;
  return command;
}

}  // namespace muster::cli
