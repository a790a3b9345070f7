#include "src/cli/ask/commands.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using TagsTest = CommandTest;

TEST_F(TagsTest, SetAndRemovePrintWhatIsThere) {
  agent_.On("PUT /v1/self/tags", R"({"tags":{"note":"a=b","role":"db"}})");
  agent_.On("PUT /v1/self/tags", R"({"tags":{}})");
  const TagsOptions set = {{"role=db", "note=a=b"}};
  EXPECT_EQ(Run([&](Context& context) { return RunTagsSet(context, set); }), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(PUT /v1/self/tags {"tags":{"role":"db","note":"a=b"}})");
  EXPECT_EQ(out_, "note=\"a=b\",role=db\n");
  const TagsOptions remove = {{"role", "note"}};
  EXPECT_EQ(Run([&](Context& context) { return RunTagsRemove(context, remove); }), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(PUT /v1/self/tags {"remove":["role","note"]})");
  EXPECT_EQ(out_, "no tags\n");
}

TEST_F(TagsTest, ATagNeedsAKeyAndAValue) {
  EXPECT_FALSE(CheckTagsSet({{"role=db", "empty="}}));
  EXPECT_EQ(CheckTagsSet({{"role=db", "zone"}})->what, "'zone' is not a tag");
  EXPECT_EQ(CheckTagsSet({{"=db"}})->exit, ExitCode::kUsage);
  EXPECT_EQ(CheckTagsSet({{"role=a", "role=b"}})->what, "the tag 'role' is given twice");
}

TEST_F(TagsTest, ATagOfAFlagCannotBeRemoved) {
  agent_.On("PUT /v1/self/tags",
            Reply{.status = 404, .body = ErrorJson("not_found", "tag 'role' was not set", "")});
  const TagsOptions remove = {{"role"}};
  EXPECT_EQ(Run([&](Context& context) { return RunTagsRemove(context, remove); }),
            ExitCode::kNoMatch);
  EXPECT_NE(err_.find("tag 'role' was not set"), std::string::npos) << err_;
}

}  // namespace
}  // namespace muster::cli
