#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "absl/strings/str_split.h"
#include "src/cli/common/output.h"
#include "src/cli/common/terminal_text.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

// Returns `count` characters that are two columns wide each.
std::string Wide(int count) {
  std::string text;
  while (count-- > 0) text += "\u6771";
  return text;
}

class TableFitTest : public testing::Test {
 protected:
  TableFitTest() {
    table_.AddRow({"web-1", {"alive", Paint::kGood}, "10.0.1.11:7946", "role=web"});
    table_.AddRow({"ip-10-0-1-12.eu-central-1.internal", "failed", "10.0.1.12:7946",
                   "city=" + Wide(13) + ",role=db"});
    options_.color = ColorMode::kNever;
  }
  std::string At(size_t columns, Table::Fit fit) const {
    const Terminal terminal = {is_terminal_, false, [this, columns] {
                                 return Window{24, columns, is_guess_};
                               }};
    return table_.Render(Output(options_, terminal, nullptr), "2 members", fit);
  }

  Table table_ = {"NAME", "STATUS", "ADDRESS", "TAGS"};
  OutputOptions options_;
  bool is_terminal_ = true;
  bool is_guess_ = false;
};

TEST_F(TableFitTest, NoLineIsWiderThanTheWindow) {
  options_.color = ColorMode::kAlways;
  for (const Table::Fit fit : {Table::Fit::kWrap, Table::Fit::kList, Table::Fit::kScreen}) {
    for (size_t columns = 6; columns < 110; ++columns) {
      const std::string text = At(columns, fit);
      for (const std::string& line : Words(absl::StrSplit(text, '\n'))) {
        ASSERT_LE(WidthOf(line), columns) << text;
      }
    }
  }
}

TEST_F(TableFitTest, ATruncatedListIsMarkedAsTruncated) {
  EXPECT_EQ(At(80, Table::Fit::kList),
            "NAME                                STATUS  ADDRESS         TAGS\n"
            "web-1                               alive   10.0.1.11:7946  role=web\n"
            "ip-10-0-1-12.eu-central-1.internal  failed  10.0.1.12:7946  city=" +
                Wide(6) +
                "...\n"
                "2 members\nTruncated to fit; -o wide shows all.\n");
  EXPECT_TRUE(
      HasPart(At(60, Table::Fit::kList),
              "\nip-10-0-1-....internal  failed  10.0.1.12:7946  city=" + Wide(2) + "...\n"));
  EXPECT_FALSE(HasPart(At(45, Table::Fit::kList), "TAGS"));
  options_.no_headers = true;
  EXPECT_TRUE(HasPart(At(45, Table::Fit::kList), "Truncated to fit"));
}

TEST_F(TableFitTest, WideFormatTruncatesNothing) {
  options_.format = Format::kWide;
  EXPECT_EQ(At(60, Table::Fit::kList),
            "NAME     web-1\nSTATUS   alive\nADDRESS  10.0.1.11:7946\nTAGS     role=web\n\n"
            "NAME     ip-10-0-1-12.eu-central-1.internal\nSTATUS   failed\n"
            "ADDRESS  10.0.1.12:7946\nTAGS     city=" +
                Wide(13) +
                ",role=db\n"
                "2 members\n");
  EXPECT_TRUE(
      HasPart(At(94, Table::Fit::kList), Wide(13) + ",\n" + std::string(60, ' ') + "role=db\n"));
}

TEST_F(TableFitTest, NothingIsTruncatedWithoutATerminalOfKnownWidth) {
  const std::string whole = At(1000, Table::Fit::kList);
  EXPECT_EQ(std::count(whole.begin(), whole.end(), '\n'), 4);
  is_guess_ = true;
  EXPECT_EQ(At(40, Table::Fit::kList), whole);
  is_guess_ = is_terminal_ = false;
  EXPECT_EQ(At(40, Table::Fit::kList), whole);
  EXPECT_EQ(At(40, Table::Fit::kWrap), whole);
}

TEST(WrappedTest, BreaksAtBlanksAndAfterCommas) {
  EXPECT_EQ(Wrapped("one two three", 7), (Words{"one two", "three"}));
  EXPECT_EQ(Wrapped("a=1,b=2,c=3", 9), (Words{"a=1,b=2,", "c=3"}));
  EXPECT_EQ(Wrapped(Wide(3), 5), (Words{Wide(2), Wide(1)}));
  EXPECT_EQ(Wrapped("", 5), Words{""});
}

}  // namespace
}  // namespace muster::cli
