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
#include "src/cli/common/output.h"

namespace muster::cli {
namespace {

struct OwnersOptions {
  std::string key;
  std::optional<int64_t> count;
  std::string service;  // empty: of members
  std::vector<std::string> tags;
};

Outcome RunOwners(Context& context, const OwnersOptions& options) {
  Output& output = context.output;
  const int64_t count = options.count.value_or(1);
  const auto answer = Ask<api::OwnersAnswer>(
      context, "GET",
      WithQuery("/v1/owners/" + api::Client::EscapePath(options.key),
                {{"count", absl::StrCat(count)}, {"service", options.service}}, options.tags));
  if (!answer.ok()) return answer.failure();
  if (answer->owners.empty()) {
    return Failure{errors::kNotAsExpected, "nobody can own '" + options.key + "'",
                   "nothing that matches is up",
                   options.service.empty() ? "see 'muster members'" : "see 'muster services'"};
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
        absl::StrCat("warning: there are only ", answer->owners.size(), " of ", count, " owners"));
  }
  return ExitCode::kOk;
}

const CommandText kOwnersText = {
    "owners", "KEY", "name the members that hold the replicas of a key",
    R"(  muster owners user:7 --count 2
  muster owners user:7 --count 2 --service cache -o address
)",
    R"(The same names own the same keys, also after a restart without a data folder. The owners are
different members, and in different zones if there are enough. The first one need not be the one
that 'muster owner' names. This is a hint, not a lock. If there is no owner, the exit code is 3.
)"};

}  // namespace

CommandDef OwnersCommand() {
  const auto values = std::make_shared<OwnersOptions>();
  CommandDef command = {
      kOwnersText,
      values,
      {Required("KEY", &values->key),
       {"--count", "N", "how many owners, from 1 (default) to 64", CountSetter(&values->count)},
       {"--service", "NAME", "choose among the members where this service is up", &values->service},
       {"--tag", "K=REGEX",
        "only members, or services, whose tag K fully matches REGEX; if repeated, all must match",
        &values->tags}},
      RunOwners};
  command.has_addresses = true;
  return command;
}

}  // namespace muster::cli
