#include "src/base/user_text.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

namespace muster {
namespace {

std::string ValueIn(std::string_view bytes) {
  const absl::StatusOr<std::string_view> value = OnlyValue(bytes);
  return value.ok() ? std::string(*value) : "error: " + std::string(value.status().message());
}

TEST(UserTextTest, AValueIsReadDespiteBomLineEndingsWhitespaceAndComments) {
  for (const std::string_view bytes :
       {"a#b", "a#b\n", "\xef\xbb\xbf\x61#b\r\n", "  a#b\t\n\n", "# of 2026\r\n\r\na#b # old\r\n",
        "\xc2\xa0\x61#b\xc2\xa0\n", "# note\ra#b\r", "a#b\t#note"}) {
    EXPECT_EQ(ValueIn(bytes), "a#b") << bytes;
  }
  EXPECT_EQ(ValueIn("#token\n"), "#token");
}

TEST(UserTextTest, AnErrorNeverShowsTheValue) {
  EXPECT_EQ(ValueIn(" \n"), "error: it is empty");
  EXPECT_EQ(ValueIn("# a note\n"), "error: it contains only comments");
  EXPECT_EQ(ValueIn("one\n\ntwo\n"),
            "error: line 3 contains a second value; remove it, or comment it out with '#'");
}

TEST(UserTextTest, Utf16AndUtf32AreRejectedByName) {
  const auto error = [](const char* bytes) {
    return std::string(UserText({bytes, 4}).status().message());
  };
  EXPECT_EQ(error("\xff\xfek\0"),
            "it is saved as UTF-16; save it as UTF-8, or run: iconv -f UTF-16 -t UTF-8 FILE -o "
            "FILE.new && cp FILE.new FILE && rm FILE.new");
  EXPECT_TRUE(error("\xfe\xff\0k").starts_with("it is saved as UTF-16;"));
  EXPECT_TRUE(error("k\0e\0").starts_with("it is saved as UTF-16LE;"));
  EXPECT_TRUE(error("\0k\0e").starts_with("it is saved as UTF-16BE;"));
  EXPECT_TRUE(error("\xff\xfe\0\0").starts_with("it is saved as UTF-32;"));
}

TEST(UserTextTest, LinesKeepTheirNumbers) {
  const std::vector<UserLine> lines = ContentLines("# a\r\n\r\n b c \r\nd");
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_EQ(lines[0].number, 3);
  EXPECT_EQ(lines[0].text, "b c");
  EXPECT_EQ(lines[1].number, 4);
}

}  // namespace
}  // namespace muster
