#include <gtest/gtest.h>

#include <string>

#include "src/agent/start/logging.h"
#include "src/runtime/event_log.h"

namespace muster::agent {
namespace {

constexpr int64_t kTime = 1'797'962'400'123'000;  // 2026-12-22T18:00:00.123Z
const std::string kFields = runtime::LogLine()
                                .Add("event", "member.failed")
                                .Add("member", "7")
                                .Add("reason", "no \"answer\"\n")
                                .text();

TEST(LogFormatTest, TextBeginsWithTimeAndLevel) {
  EXPECT_EQ(FormatLogLine(LogFormat::kText, kTime, "warning", kFields),
            "time=2026-12-22T18:00:00.123Z level=warning event=member.failed member=7 "
            "reason=\"no \\\"answer\\\"\\n\"\n");
  EXPECT_EQ(FormatLogLine(LogFormat::kText, std::nullopt, "info", "event=reload"),
            "level=info event=reload\n");
}

TEST(LogFormatTest, JsonHasTheSameKeysAndOnlyTexts) {
  EXPECT_EQ(FormatLogLine(LogFormat::kJson, kTime, "warning", kFields),
            R"({"time":"2026-12-22T18:00:00.123Z","level":"warning","event":"member.failed",)"
            R"("member":"7","reason":"no \"answer\"\n"})"
            "\n");
}

TEST(LogFormatTest, AnyOtherTextIsAMessage) {
  EXPECT_EQ(FormatLogLine(LogFormat::kText, std::nullopt, "error", "two\nlines"),
            "level=error message=\"two\\nlines\"\n");
  EXPECT_EQ(FormatLogLine(LogFormat::kJson, std::nullopt, "error", "caf\xc3\xa9 \xff"),
            "{\"level\":\"error\",\"message\":\"caf\\u00e9 \\ufffd\"}\n");
}

TEST(LogFormatTest, DebugLinesBringTheirLevel) {
  const std::string line = std::string(runtime::kDebugLine) + "event=x value=1";
  EXPECT_EQ(FormatLogLine(LogFormat::kText, std::nullopt, "info", line), line + "\n");
  EXPECT_EQ(FormatLogLine(LogFormat::kJson, std::nullopt, "info", line),
            "{\"level\":\"debug\",\"event\":\"x\",\"value\":\"1\"}\n");
}

}  // namespace
}  // namespace muster::agent
