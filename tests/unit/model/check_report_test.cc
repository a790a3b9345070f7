#include "src/model/check_report.h"

#include <gtest/gtest.h>

#include <vector>

namespace muster::model {
namespace {

TEST(CheckReport, OutputNeedsTheSettingThePermissionAndASafePath) {
  int shown = 0;
  for (const CheckOutput setting :
       {CheckOutput::kLog, CheckOutput::kLocal, CheckOutput::kCluster}) {
    for (const CheckReader reader :
         {CheckReader::kThisHost, CheckReader::kEncryptedPeer, CheckReader::kUnencryptedPeer}) {
      for (const bool may_operate : {false, true}) {
        std::vector<CheckReport> reports(2);
        reports[0].failure.output = "secret";
        WithholdOutput(setting, reader, may_operate, &reports);
        const bool is_shown = !reports[0].failure.output.empty();
        EXPECT_EQ(reports[0].withheld == CheckReport::Withheld::kNo, is_shown);
        EXPECT_EQ(reports[1].withheld, CheckReport::Withheld::kNo) << "it has no output";
        if (!is_shown) continue;
        ++shown;
        EXPECT_TRUE(may_operate && setting != CheckOutput::kLog);
        EXPECT_TRUE(reader == CheckReader::kThisHost ||
                    (reader == CheckReader::kEncryptedPeer && setting == CheckOutput::kCluster));
      }
    }
  }
  EXPECT_EQ(shown, 3);
}

TEST(CheckReport, TruncationDoesNotSplitACharacter) {
  EXPECT_EQ(Truncate("a\u00f6b", 2), "a");
  EXPECT_EQ(Truncate("a\u00f6b", 3), "a\u00f6");
}

}  // namespace
}  // namespace muster::model
