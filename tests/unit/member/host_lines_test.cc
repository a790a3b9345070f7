#include "src/member/common/host_lines.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/testing/temp_folder.h"
#include "tests/unit/member/test_host.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {
namespace {

class HostLinesTest : public testing::Test {
 protected:
  static constexpr uint64_t kHosts = 5000;

  void SetUp() override {
    for (uint64_t i = 1; i <= kHosts; ++i) Set(i, "old");
    ASSERT_EQ(Save(), 3);
  }
  void Set(uint64_t i, const std::string& text) {
    const HostId id{i, 1};
    truth_[id] = id.ToHex() + text;
    if (text.empty()) truth_.erase(id);
    lines_.NoteChange(id);
  }
  // Returns the number of jobs.
  int Save() {
    int jobs = 0;
    for (; jobs == 0 || lines_.has_more(); ++jobs) EXPECT_TRUE(lines_.NextJob()().ok());
    return jobs;
  }
  std::vector<std::string> Read() const {
    return ReadHostLines(path_,
                         [](const std::string& line) {
                           return HostId::FromHex(line.substr(0, 32)).value_or(HostId());
                         })
        ->lines;
  }
  bool IsTrue() const {
    std::multiset<std::string> wanted;
    for (const auto& [id, line] : truth_) wanted.insert(line);
    const std::vector<std::string> read = Read();
    return wanted == std::multiset<std::string>(read.begin(), read.end());
  }
  std::vector<HostId> Hosts() const {
    std::vector<HostId> hosts;
    hosts.reserve(truth_.size());
    for (const auto& [id, line] : truth_) hosts.push_back(id);
    return hosts;
  }
  HostLines::Text TextOf(const HostId& id) const {
    return [text = truth_.contains(id) ? truth_.at(id) + "\n" : ""] { return text; };
  }

  TempFolder folder_;
  const std::string path_ = folder_ / "list", changes_ = path_ + ".changes";
  std::map<HostId, std::string> truth_;
  HostLines lines_{path_,
                   {[this] { return Hosts(); }, [this](const HostId& id) { return TextOf(id); }}};
};

TEST_F(HostLinesTest, AChangeAppendsOnlyItsOwnLines) {
  for (const char* text : {"new", "newer"}) {
    Set(1, text);
    Set(2, "");
    Set(kHosts + 1, text);
    EXPECT_EQ(Save(), 1);
    EXPECT_TRUE(IsTrue());
  }
  EXPECT_LT(std::filesystem::file_size(changes_), 500u);
  std::ofstream(changes_, std::ios::app) << "host " << HostId{3, 1}.ToHex() << "\nhalf a li";
  EXPECT_TRUE(IsTrue()) << "after a crash";
  lines_.RequestFullRewrite();
  Save();
  EXPECT_FALSE(std::filesystem::exists(changes_));
  EXPECT_TRUE(IsTrue());
}

TEST_F(HostLinesTest, TheChangeLogIsIgnoredIfAnOlderVersionRewroteTheList) {
  Set(1, "new");
  Save();
  folder_.Write("list", "other\n");
  EXPECT_EQ(Read(), std::vector<std::string>{"other"});
}

TEST_F(HostLinesTest, AfterAnErrorTheListIsFullyRewritten) {
  Set(1, "new");
  Save();
  std::filesystem::remove(changes_);
  Set(2, "new");
  EXPECT_FALSE(lines_.NextJob()().ok());
  EXPECT_EQ(Save(), 3);
  EXPECT_TRUE(IsTrue());
}

TEST_F(HostLinesTest, AnErrorAbortsTheRewriteEvenIfTheDiskKeepsFailing) {
  std::filesystem::create_directory(path_ + ".new");
  lines_.RequestFullRewrite();
  EXPECT_FALSE(lines_.NextJob()().ok());
  EXPECT_FALSE(lines_.NextJob()().ok());
  EXPECT_FALSE(lines_.has_more());
  std::filesystem::remove(path_ + ".new");
  Set(1, "new");
  EXPECT_EQ(Save(), 3);
  EXPECT_TRUE(IsTrue());
}

TEST_F(HostLinesTest, AFlushWaitsForTheLastPieceOfALongList) {
  for (uint64_t i = 1; i <= 20 * HostLines::kHostsAtOnce; ++i) Set(i, "new");
  runtime::Loop loop;
  FolderWriter writer(loop.get(), folder_ / "");
  KeptLists lists(&writer, FolderWriter::kServers, {lines_});
  lists.NoteChange(0, HostId{1, 1}, KeptFile::kPauseMs);
  EXPECT_TRUE(Flush(loop, writer));
  EXPECT_TRUE(IsTrue());
  // The second rewrite is requested after the first has taken the lines of this host.
  lists.SaveWhole();
  Set(1, "last");
  lists.SaveWhole();
  EXPECT_TRUE(Flush(loop, writer));
  EXPECT_TRUE(IsTrue());
  EXPECT_FALSE(std::filesystem::exists(changes_));
}

}  // namespace

}  // namespace muster::member
