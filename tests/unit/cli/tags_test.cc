#include "src/cli/common/command.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using TagsTest = CommandTest;

TEST_F(TagsTest, SetAndRemovePrintWhatIsThere) {
  agent_.On("PUT /v1/self/tags", R"({"tags":{"note":"a=b","role":"db"}})");
  agent_.On("PUT /v1/self/tags", R"({"tags":{}})");
  EXPECT_EQ(Run("tags set role=db note=a=b"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(PUT /v1/self/tags {"tags":{"role":"db","note":"a=b"}})");
  EXPECT_EQ(out_, "note=\"a=b\",role=db\n");
  EXPECT_EQ(Run("tags rm role note"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(PUT /v1/self/tags {"remove":["role","note"]})");
  EXPECT_EQ(out_, "no tags\n");
}

TEST_F(TagsTest, ATagNeedsAKeyAndAValue) {
  EXPECT_TRUE(ReadTagWords({"role=db", "empty="}).ok());
  EXPECT_EQ(ReadTagWords({"role=db", "zone"}).failure().what, "'zone' is not a tag");
  EXPECT_EQ(ReadTagWords({"role=a", "role=b"}).failure().what, "the tag 'role' is given twice");
  EXPECT_EQ(Run("tags set =db"), ExitCode::kUsage);
}

}  // namespace
}  // namespace muster::cli
