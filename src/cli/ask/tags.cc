#include <string>
#include <utility>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/show/cells.h"

namespace muster::cli {
namespace {

Outcome ChangeTags(Context& context, api::TagsRequest request) {
  const auto answer =
      Ask<api::TagsAnswer>(context, "PUT", "/v1/self/tags", BodyOf(std::move(request)));
  if (!answer.ok()) return answer.failure();
  PrintAnswer(context.output, answer->body, "", [&] {
    context.output.DataLine(answer->tags.empty() ? "no tags" : FormatTags(answer->tags));
  });
  return ExitCode::kOk;
}

std::optional<Failure> CheckTagsSet(const std::vector<std::string>& words) {
  return ReadTagWords(words).error();
}

Outcome RunTagsSet(Context& context, const std::vector<std::string>& words) {
  return ChangeTags(context, {*ReadTagWords(words), {}});
}

Outcome RunTagsRemove(Context& context, const std::vector<std::string>& words) {
  return ChangeTags(context, {{}, words});
}

const CommandText kTagsSetText = {
    "tags set", "KEY=VALUE...", "set tags of this member",
    R"(  muster tags set role=db zone=a
)",
    R"(The other members see the change immediately. These tags persist across restarts, and
override the tags from the agent's flags and config file until you remove them with
'muster tags rm'. The command prints all tags of this member.
)"};

const CommandText kTagsRemoveText = {
    "tags rm", "KEY...", "remove tags of this member",
    R"(  muster tags rm role zone
)",
    R"(Removes tags that were set with 'muster tags set', and tags left over from an earlier agent
process. A tag that is also set by a flag or the config file reverts to that value, so remove it
there. The command prints the remaining tags.
)"};

}  // namespace

CommandDef TagsSetCommand() {
  const auto values = std::make_shared<std::vector<std::string>>();
  return {kTagsSetText, values, {Required("TAG", values.get())}, RunTagsSet, CheckTagsSet};
}

CommandDef TagsRemoveCommand() {
  const auto values = std::make_shared<std::vector<std::string>>();
  return {kTagsRemoveText, values, {Required("KEY", values.get())}, RunTagsRemove};
}

}  // namespace muster::cli
