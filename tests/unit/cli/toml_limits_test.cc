#include "src/cli/settings/toml_limits.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"

namespace muster::cli {
namespace {

std::string FactOf(const std::string& text) {
  return CheckTomlLimits(text, "f").value_or(Failure{}).fact;
}

std::string Times(const std::string& text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) all += text;
  return all;
}

// If the scanner misjudged the end of a string, it would miss the next key or count the content.
TEST(TomlLimitsTest, NestingIsNotCountedInsideStringsAndComments) {
  const std::string marks = Times(".[{", 40);
  const std::string deep = Times("a.", 40) + "a = 1";
  for (std::string text :
       {R"("X")", R"("\"X")", R"("X\\")", R"('X\')", R"('"X')", R"("'#X")", R"("""X""")",
        R"("""X"""")", R"("""X""""")", R"("""\"""X""")", R"(""""X""X""")", R"('''X\''')",
        R"('''X'''')", R"(["", "X"])", R"(['', 'X'])"}) {
    for (size_t at = 0; (at = text.find('X')) != std::string::npos;) text.replace(at, 1, marks);
    EXPECT_EQ(FactOf(absl::StrCat("t = {k = ", text, "} # '", marks)), "") << text;
    EXPECT_EQ(FactOf(absl::StrCat("# \"\nt = {k = ", text, ", ", deep, "}")),
              "line 2: it has more than 32 levels of nesting")
        << text;
  }
  EXPECT_EQ(FactOf("k = '''\n" + marks + "\n'''"), "");
}

TEST(TomlLimitsTest, OnlyHeadersAndDottedKeysCountTowardsTheTableLimit) {
  const std::string full = Times("[[event]]\nk = [[1.5], {a = 2.5}]\n", 100'000);
  EXPECT_EQ(FactOf(full), "");
  for (const char* more : {"[t]", "a.b = 1", "k = {a.b = 1}"}) {
    EXPECT_EQ(FactOf(full + more), "line 200001: it has more than 100000 tables") << more;
  }
}

}  // namespace
}  // namespace muster::cli
