#include "src/cli/common/terminal_text.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/status/status.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"

namespace muster::cli {
namespace {

TEST(TerminalSafe, LeavesWhatCanBeSeen) {
  for (const char* text : {"", "web-1", "a b\\c\"d", "Z\xc3\xbcrich", "\xe6\x9d\xb1\xe4\xba\xac",
                           "\xf0\x9f\x90\x99"}) {
    EXPECT_EQ(TerminalSafe(text), text);
  }
}

TEST(TerminalSafe, EscapesWhatSteersOrMisleads) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"\x1b[31m", "\\x1b[31m"},
      {"a\nb\rc\td", "a\\x0ab\\x0dc\\x09d"},
      {std::string("\0", 1), "\\x00"},
      {"\x7f", "\\x7f"},
      {"\xc2\x9b", "\\xc2\\x9b"},                    // C1: the one-byte form of ESC [
      {"\xe2\x80\xae", "\\u{202e}"},                 // turns the direction of text
      {"\xe2\x80\x8b", "\\u{200b}"},                 // zero width
      {"\xef\xbb\xbf", "\\u{feff}"},                 // byte order mark
      {"\xff", "\\xff"},                             // never UTF-8
      {"\xc0\x80", "\\xc0\\x80"},                    // overlong
      {"\xe0\x80\x80", "\\xe0\\x80\\x80"},           // overlong
      {"\xed\xa0\x80", "\\xed\\xa0\\x80"},           // half of a surrogate pair
      {"\xf4\x90\x80\x80", "\\xf4\\x90\\x80\\x80"},  // above U+10FFFF
      {"\xe6\x9d", "\\xe6\\x9d"},                    // cut off
      {"\xe6x", "\\xe6x"}};
  for (const auto& [text, escaped] : cases) EXPECT_EQ(TerminalSafe(text), escaped);
}

TEST(NaturalLess, CountsAsPeopleDo) {
  const std::vector<std::string> sorted = {"",
                                           "a",
                                           "a-1",
                                           "a-2",
                                           "a-10",
                                           "a-10b",
                                           "a-010c",
                                           "web-1",
                                           "web-01",
                                           "web-2",
                                           "web-18446744073709551616"};
  for (size_t i = 0; i < sorted.size(); ++i) {
    for (size_t j = 0; j < sorted.size(); ++j) {
      if (sorted[i] == "web-1" || sorted[i] == "web-01") continue;
      if (sorted[j] == "web-1" || sorted[j] == "web-01") continue;
      EXPECT_EQ(NaturalLess(sorted[i], sorted[j]), i < j) << sorted[i] << " " << sorted[j];
    }
  }
  // Equal numbers are ordered byte by byte, so that the order is total.
  EXPECT_TRUE(NaturalLess("web-01", "web-1"));
  EXPECT_FALSE(NaturalLess("web-1", "web-01"));
  EXPECT_TRUE(NaturalLess("web-1", "web-2"));
}

TEST(SplitAtCommas, DropsEmptyParts) {
  using Parts = std::vector<std::string>;
  EXPECT_EQ(SplitAtCommas(""), Parts());
  EXPECT_EQ(SplitAtCommas(","), Parts());
  EXPECT_EQ(SplitAtCommas("a"), Parts{"a"});
  EXPECT_EQ(SplitAtCommas(",a,,b c,"), (Parts{"a", "b c"}));
}

TEST(Trim, CutsBothEnds) {
  EXPECT_EQ(Trim(" \t a b\r\n"), "a b");
  EXPECT_EQ(Trim(" \n"), "");
  EXPECT_EQ(Trim(""), "");
}

TEST(FormatAge, OneUnit) {
  const std::vector<std::pair<int64_t, std::string>> cases = {
      {-5, "0s"},     {0, "0s"},    {3, "3s"},        {119, "119s"},   {120, "2m"},
      {7199, "119m"}, {7200, "2h"}, {172'799, "47h"}, {172'800, "2d"}, {1'036'800, "12d"}};
  for (const auto& [seconds, text] : cases) EXPECT_EQ(FormatAge(Duration::Seconds(seconds)), text);
  EXPECT_EQ(FormatAge(Duration::Millis(1999)), "1s");
}

TEST(FormatSpan, AsUsersWriteIt) {
  const std::vector<std::pair<int64_t, std::string>> cases = {
      {250, "250ms"}, {1000, "1s"},      {1500, "1.500s"},    {10'000, "10s"},
      {60'000, "1m"}, {90'000, "1m30s"}, {3'600'000, "1h00m"}};
  for (const auto& [ms, text] : cases) EXPECT_EQ(FormatSpan(Duration::Millis(ms)), text);
}

TEST(WidthOf, CountsColumns) {
  const std::vector<std::pair<std::string, size_t>> cases = {
      {"", 0},
      {"web-1", 5},
      {"Z\xc3\xbcrich", 6},
      {"e\xcc\x81", 1},                 // with a combining accent
      {"\xe6\x9d\xb1\xe4\xba\xac", 4},  // Tokyo
      {"\xf0\x9f\x90\x99", 2},
      {"\x1b[31mfailed\x1b[0m", 6}};
  for (const auto& [text, width] : cases) EXPECT_EQ(WidthOf(text), width) << text;
}

TEST(CutToWidth, KeepsWholeCharactersAndEndsColours) {
  EXPECT_EQ(CutToWidth("web-1", 5), "web-1");
  EXPECT_EQ(CutToWidth("web-1", 4), "web-");
  EXPECT_EQ(CutToWidth("web-1", 0), "");
  EXPECT_EQ(CutToWidth("a\xe6\x9d\xb1", 2), "a") << "half a character does not fit";
  EXPECT_EQ(CutToWidth("\x1b[31mfailed\x1b[0m x", 3), "\x1b[31mfai\x1b[0m");
  EXPECT_EQ(CutToWidth("\x1b[31mfailed\x1b[0m", 6), "\x1b[31mfailed\x1b[0m");
}

TEST(Nearest, FewestEditsOrTheBeginning) {
  const std::vector<std::string> flags = {"--advertise", "--bind", "--tag", "--tolerance"};
  for (const auto& [typed, nearest] :
       std::vector<std::pair<std::string, std::string>>{{"--advertize", "--advertise"},
                                                        {"--bnid", "--bind"},
                                                        {"--tags", "--tag"},
                                                        {"--tol", "--tolerance"},
                                                        {"--adv", "--advertise"},
                                                        {"--tag", "--tag"}}) {
    EXPECT_EQ(Nearest(typed, flags), nearest) << typed;
  }
  EXPECT_EQ(Nearest("x", {}), "");
}

TEST(DidYouMean, OnlyNearMisses) {
  const std::vector<std::string> commands = {"sim", "members", "force-leave"};
  EXPECT_EQ(DidYouMean("memebrs", commands), "did you mean 'members'?");
  EXPECT_EQ(DidYouMean("sum", commands), "did you mean 'sim'?");
  EXPECT_EQ(DidYouMean("mem", commands), "did you mean 'members'?");
  for (const char* typed : {"", "s", "ps", "si", "--", "-x", "smi2", "frobnicate", "leave-it"}) {
    EXPECT_EQ(DidYouMean(typed, commands), "") << typed;
  }
}

TEST(FormatFailure, UpToThreeLinesEscaped) {
  EXPECT_EQ(FormatFailure({errors::kFailed, "a\nb", "c", "d"}), "error: a\\x0ab\n  c\n  try: d\n");
  EXPECT_EQ(FormatFailure({errors::kFailed, "a", "", ""}), "error: a\n");
}

TEST(FormatFailure, LinksToTheSectionOfASpecificCause) {
  Failure failure{errors::kNoAgent, "a", "", "b"};
  failure.note = "c";
  EXPECT_EQ(FormatFailure(failure),
            "error: a\n  try: b\n  c\n"
            "  manual: /usr/share/doc/muster/manual/errors.md#no_agent\n");
  EXPECT_EQ(FailureJson(failure),
            R"({"error":{"cause":"no_agent","message":"a","fact":"","hint":"b"}})");
  for (const char* code : {"bad_usage", "bad_setting", "timed_out", "", "from\x1b the network"}) {
    failure.code = code;
    EXPECT_EQ(FormatFailure(failure), "error: a\n  try: b\n  c\n") << code;
  }
}

TEST(Output, KeepsTalkAndDataApart) {
  for (const auto& [quiet, verbose, talk] : std::vector<std::tuple<bool, bool, std::string>>{
           {false, false, "talk\n"}, {true, false, ""}, {false, true, "talk\ndetail\n"}}) {
    std::string data, other;
    OutputOptions options;
    options.quiet = quiet;
    options.verbose = verbose;
    Output output(options, {}, [&](Output::Stream stream, std::string_view text) {
      (stream == Output::Stream::kData ? data : other) += text;
      return true;
    });
    output.DataLine("line");
    output.DataLine("ended\n");
    output.Talk("talk");
    output.Detail("detail");
    EXPECT_EQ(data, "line\nended\n");
    EXPECT_EQ(other, talk);
    EXPECT_EQ(output.Fail({errors::kTimedOut, "late", "", ""}), ExitCode::kTimedOut);
    EXPECT_EQ(other, talk + "error: late\n") << "errors are printed in any case";
  }
}

TEST(Output, RemembersThatDataWasLost) {
  bool full = false;
  int writes = 0;
  Output output({}, {}, [&](Output::Stream, std::string_view) {
    ++writes;
    return !full;
  });
  output.Data("a");
  EXPECT_TRUE(output.data_written());
  full = true;
  output.Data("b");
  EXPECT_FALSE(output.data_written());
  full = false;
  output.Data("c");
  EXPECT_FALSE(output.data_written()) << "a hole stays a hole";
  EXPECT_EQ(writes, 2);
}

TEST(FailureOf, KeepsThePartsOfAnError) {
  const Failure failure =
      FailureOf(Error(errors::kBadSetting, "bad value", "it is odd", "change it"));
  EXPECT_EQ(FormatFailure(failure), "error: bad value\n  it is odd\n  try: change it\n");
  EXPECT_EQ(failure.exit, ExitCode::kUsage);
}

TEST(Table, AlignsByWhatIsSeen) {
  OutputOptions options;
  options.color = ColorMode::kAlways;
  Output output(options, {}, [](Output::Stream, std::string_view) { return true; });
  Table table;
  table.AddRow({{"NAME"}, {"X"}, {"LAST"}});
  table.AddRow({{"a", Paint::kGood}, {"longer"}, {""}});
  table.AddRow({{"Z\xc3\xbc"}, {""}, {"z"}});
  EXPECT_EQ(table.Render(output),
            "NAME  X       LAST\n"
            "\x1b[32ma\x1b[0m     longer\n"
            "Z\xc3\xbc            z\n");
}

TEST(TerminalJsonTest, JsonKeepsItsValueAndCannotSteerATerminal) {
  std::string written;
  OutputOptions options;
  options.format = Format::kJson;
  Output output(options, {}, [&written](Output::Stream, std::string_view text) {
    written += text;
    return true;
  });
  output.DataLine("\"\xc2\x9b \x7f \xe2\x80\x8b \xf3\xa0\x80\x81 \xc3\xa4\"");
  EXPECT_EQ(written, "\"\\u009b \\u007f \\u200b \\udb40\\udc01 \xc3\xa4\"\n");
}

}  // namespace
}  // namespace muster::cli
