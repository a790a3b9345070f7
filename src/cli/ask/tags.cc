#include <utility>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/tag_words.h"
#include "src/cli/show/member_rows.h"

namespace muster::cli {
namespace {

constexpr char kTagsPath[] = "/v1/self/tags";

ExitCode ChangeTags(Context& context, api::TagsRequest request) {
  const auto answer = Ask<api::TagsAnswer>(context, "PUT", kTagsPath,
                                           api::DumpJson(api::ToJson(std::move(request))));
  if (!answer.ok()) return context.output.Fail(answer.failure());
  PrintAnswer(context.output, answer->body, "", [&] {
    context.output.DataLine(answer->tags.empty() ? "no tags" : FormatTags(answer->tags));
  });
  return ExitCode::kOk;
}

}  // namespace

std::optional<Failure> CheckTagsSet(const TagsOptions& options) {
  const Result<api::StringMap> tags = ReadTagWords(options.words);
  return tags.ok() ? std::nullopt : std::optional(tags.failure());
}

ExitCode RunTagsSet(Context& context, const TagsOptions& options) {
  Result<api::StringMap> tags = ReadTagWords(options.words);
  if (!tags.ok()) return context.output.Fail(tags.failure());
  return ChangeTags(context, {*std::move(tags), {}});
}

ExitCode RunTagsRemove(Context& context, const TagsOptions& options) {
  return ChangeTags(context, {{}, options.words});
}

const CommandText kTagsSetText = {
    "tags set", "KEY=VALUE...", "set tags of this member",
    R"(  muster tags set role=db zone=a
)",
    R"(The other members see them at once. They stay across restarts, and override the tags of the
agent's flags and config file until you remove them with 'muster tags rm'. Prints all tags.
)"};

CommandDef TagsSetCommand() {
  const auto values = std::make_shared<TagsOptions>();
  return {kTagsSetText, values, {Required("TAG", &values->words)}, RunTagsSet, CheckTagsSet};
}

const CommandText kTagsRemoveText = {
    "tags rm", "KEY...", "remove tags of this member",
    R"(  muster tags rm role zone
)",
    R"(Removes tags of 'muster tags set', and tags that an earlier run of the agent has left. A
tag that a flag or the config file sets has that value again; remove it there.
Prints the tags that are left.
)"};

CommandDef TagsRemoveCommand() {
  const auto values = std::make_shared<TagsOptions>();
  return {kTagsRemoveText, values, {Required("KEY", &values->words)}, RunTagsRemove};
}

}  // namespace muster::cli
