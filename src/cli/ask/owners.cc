#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/client/client.h"
#include "src/api/schema/services.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/command_context.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/output.h"
#include "src/cli/common/service_names.h"

namespace muster::cli {
namespace {

struct OwnersOptions {
  std::string key;
  std::optional<int64_t> count;
  std::string service;  // if empty, the owners are members
  std::vector<std::string> tags;
};

Outcome RunOwners(Context& context, const OwnersOptions& options) {
  WarnOfFilters(context.output, filters::Names::kServices, options.service, options.tags);
  Output& output = context.output;
  const int64_t count = options.count.value_or(1);
  const auto answer = Ask<api::OwnersAnswer>(
      context, "GET",
      WithQuery("/v1/owners/" + api::Client::EscapePath(options.key),
                {{"count", absl::StrCat(count)}, {"service", options.service}}, options.tags));
  if (!answer.ok()) return answer.failure();
  if (answer->owners.empty()) {
    return WithServiceSuggestion(
        context, options.service,
        {errors::kNotAsExpected, "there is no owner for '" + options.key + "'",
         "no matching member or service instance is up",
         options.service.empty() ? "see 'muster members'" : "see 'muster services'"});
  }
  const auto word_of = [&](const api::KeyOwner& owner) {
    return output.addresses() ? owner.address : owner.member.name;
  };
  PrintList(output, answer->body, answer->owners, word_of, [&] {
    Table table = {"MEMBER", "ADDRESS", "ZONE"};
    for (const api::KeyOwner& owner : answer->owners)
      table.AddRow({owner.member.name, owner.address, owner.zone.value_or("-")});
    output.Data(table.Render(output, ""));
  });
  if (std::ssize(answer->owners) < count) {
    output.Talk(
        absl::StrCat("warning: found only ", answer->owners.size(), " of ", count, " owners"));
  }
  return ExitCode::kOk;
}

const CommandText kOwnersText = {
    "owners", "KEY", "select N members to hold the replicas of a shard key",
    R"(  muster owners user:7 --count 2
  muster owners user:7 --count 2 --service cache -o address
)",
    R"(The owners are selected by member name, so a member keeps its shard keys even if it restarts
without its data directory. The owners are distinct members, and are in different zones if there are
enough zones. The first owner can differ from the member that 'muster owner' selects.

The result is a hint, not a lock. If there is no owner, the exit code is 3.
)"};

}  // namespace

CommandDef OwnersCommand() {
  const auto values = std::make_shared<OwnersOptions>();
  CommandDef command = {
      kOwnersText,
      values,
      {Required("KEY", &values->key),
       {"--count", "N", "number of owners, from 1 (default) to 64", CountSetter(&values->count)},
       {"--service", "NAME", "choose among the members where this service is up", &values->service},
       {"--tag", "K=REGEX",
        "only members or service instances whose tag K fully matches REGEX; K!=REGEX and !K "
        "exclude; if repeated, all must match",
        &values->tags}},
      RunOwners};
  command.has_addresses = true;
  return command;
}

}  // namespace muster::cli
