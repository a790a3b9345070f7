#include "src/embed/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "src/base/error.h"
#include "src/member/common/host_facts.h"

namespace muster::embed {
namespace {

absl::StatusOr<Settings> ReadWith(std::vector<std::string> texts) {
  texts.insert(texts.begin(), "bind=127.0.0.1");
  return ReadSettings(texts, member::HostFacts());
}

TEST(LibrarySettingsTest, ASettingCanBeWrittenAsTheAgentsFlag) {
  const auto settings = ReadWith({"--name", "one", "--tag a=1", "--tag=b=2 3", "tag=c=4"});
  ASSERT_TRUE(settings.ok()) << settings.status();
  EXPECT_EQ(settings->name, "one");
  EXPECT_EQ(settings->tags, (wire::Tags{{"a", "1"}, {"b", "2 3"}, {"c", "4"}}));
}

TEST(LibrarySettingsTest, ThereIsNoDefaultPathAndAGivenOneIsAbsolute) {
  EXPECT_EQ(ReadWith({"name=one"})->data_dir, "");
  EXPECT_EQ(ReadWith({"name=one"})->keys.file, "");
  EXPECT_THAT(ReadWith({"name=one", "data-dir=state"})->keys.file,
              ::testing::MatchesRegex("/.*/state/keys"));
}

TEST(LibrarySettingsTest, PortZeroIsAnyFreePort) {
  for (const std::string ip : {"127.0.0.1", "[::1]"}) {
    const auto settings = ReadSettings({"name=one", "bind=" + ip + ":0"}, member::HostFacts());
    ASSERT_TRUE(settings.ok()) << settings.status();
    EXPECT_EQ(settings->bind.port(), 0);
    EXPECT_EQ(settings->advertise.port(), 0);
  }
  const auto with = [](const char* advertise) {
    return ReadSettings({"name=one", "bind=0.0.0.0:0", advertise}, member::HostFacts());
  };
  EXPECT_EQ(with("advertise=127.0.0.1")->advertise.port(), 0);
  EXPECT_EQ(Error::Of(with("advertise=127.0.0.1:9").status()).setting, "--advertise");
}

TEST(LibrarySettingsTest, EachInvalidSettingGetsASpecificError) {
  const std::pair<std::vector<std::string>, std::string> cases[] = {
      {{}, "has no name"},
      {{"name=a", "name=b"}, "'name' is given twice"},
      {{"name"}, "'name' has no value"},
      {{"--name"}, "'name' has no value"},
      {{"name=a", "http=127.0.0.1"}, "unknown setting 'http'"},
      {{std::string(43, 'k') + "="}, "unknown setting of 43 bytes"},
      {{"name=a", "join=exec:true"}, "does not run commands"},
      {{"name=a", "log-level=loud"}, "bad value for --log-level: 'loud'"},
      {{"name=a", "tolerance=5"}, "bad value for --tolerance: '5'"},
      {{"name=a", "data-dir=" + std::string(Settings::kTextBytesMax, 'x')}, "is too long"},
      {std::vector<std::string>(10'000, "tag=a=b"), "the limit is 10000"}};
  for (const auto& [texts, said] : cases) {
    const Error error = Error::Of(ReadWith(texts).status());
    EXPECT_EQ(error.code, "bad_setting") << said;
    EXPECT_THAT(error.Summary(), ::testing::HasSubstr(said));
    EXPECT_NE(error.remedy, "") << said;
  }
}

}  // namespace
}  // namespace muster::embed
