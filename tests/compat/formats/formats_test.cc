#include <filesystem>
#include <fstream>
#include <vector>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"
#include "tests/compat/formats/samples.h"

namespace muster::compat {
namespace {

struct Line {
  std::string record, verb, name, value;
};

// Returns the lines that begin with `verb` in each tests/compat/*/formats.txt.
std::vector<Line> Recorded(std::string_view verb) {
  std::vector<Line> lines;
  for (const auto& folder : std::filesystem::directory_iterator("tests/compat")) {
    std::ifstream file(folder.path() / "formats.txt");
    Line line;
    line.record = folder.path();
    while (file >> line.verb >> line.name >> line.value) {
      if (line.verb == verb) lines.push_back(line);
    }
  }
  EXPECT_FALSE(lines.empty());
  return lines;
}

TEST(Records, ComputedValuesMatchTheRecordedOnes) {
  Results results = AllResults();
  for (const Line& line : Recorded("computes")) {
    EXPECT_EQ(results[line.name], line.value) << line.record << ": " << line.name;
  }
}

TEST(Records, MessagesAreEncodedToTheRecordedBytes) {
  Messages messages = AllMessages();
  for (const Line& line : Recorded("sends")) {
    EXPECT_EQ(absl::BytesToHexString(messages[line.name].bytes), line.value)
        << line.record << ": " << line.name;
  }
}

TEST(Records, RecordedMessagesAreDecodedAndReencodedUnchanged) {
  const Messages messages = AllMessages();
  for (const Line& line : Recorded("sends")) {
    ASSERT_TRUE(messages.contains(line.name)) << line.record << ": " << line.name;
    const std::string again = messages.at(line.name).rewrite(absl::HexStringToBytes(line.value));
    EXPECT_EQ(absl::BytesToHexString(again), line.value) << line.record << ": " << line.name;
  }
}

}  // namespace
}  // namespace muster::compat
