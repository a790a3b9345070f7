#include "src/agent/own_identity.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "src/base/address.h"

namespace muster::agent {
namespace {

class OwnIdentityTest : public testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/muster-own-XXXXXX";
    ASSERT_NE(mkdtemp(name), nullptr);
    folder_ = name;
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  // Makes each save fail, also for root.
  void BreakSaving() const { std::filesystem::create_directories(folder_ + "/identity.new/x"); }
  void MendSaving() const { std::filesystem::remove_all(folder_ + "/identity.new"); }
  // One start of an agent.
  store::IdentityRecord Start(const std::string& cluster = "blue", bool saved = true) const {
    const absl::StatusOr<OwnIdentity> identity = OpenIdentity(folder_, cluster);
    EXPECT_TRUE(identity.ok()) << identity.status();
    if (!identity.ok()) return {};
    EXPECT_EQ(identity->saved.ok(), saved) << identity->saved;
    return identity->record;
  }

  std::string folder_;
};

TEST_F(OwnIdentityTest, TheIdStaysAndTheEpochRises) {
  const store::IdentityRecord first = Start();
  EXPECT_TRUE(first.id().is_whole());
  EXPECT_EQ(first.epoch, 1u);
  const store::IdentityRecord second = Start();
  EXPECT_EQ(second.id(), first.id());
  EXPECT_EQ(second.epoch, 2u);
}

TEST_F(OwnIdentityTest, AnOldIdentityStartsWithoutAWritableDisk) {
  const store::IdentityRecord first = Start();
  BreakSaving();
  const store::IdentityRecord second = Start("blue", false);
  EXPECT_EQ(second.id(), first.id());
  EXPECT_GT(second.epoch, first.epoch);
  EXPECT_LT(second.epoch, first.epoch + 1024) << "peers would distrust it";
  MendSaving();
  EXPECT_EQ(Start().epoch, first.epoch + 1);
}

TEST_F(OwnIdentityTest, ANewOneNeedsAWritableDisk) {
  BreakSaving();
  const absl::Status status = OpenIdentity(folder_, "blue").status();
  const std::string text(status.message());
  EXPECT_TRUE(text.starts_with("cannot save this host's identity\ncannot create " + folder_))
      << text;
  EXPECT_NE(text.find("--data-dir"), std::string::npos) << text;
}

TEST_F(OwnIdentityTest, AnotherClusterHasOtherPeers) {
  {
    absl::StatusOr<OwnIdentity> identity = OpenIdentity(folder_, "blue");
    ASSERT_TRUE(identity.ok()) << identity.status();
    identity->record.peers = {*Address::Parse("10.0.0.1")};
    ASSERT_TRUE(identity->file.Save(identity->record).ok());
  }
  const store::IdentityRecord same = Start("blue");
  EXPECT_EQ(same.peers.size(), 1u);
  const store::IdentityRecord other = Start("green");
  EXPECT_EQ(other.id(), same.id());
  EXPECT_EQ(other.epoch, same.epoch + 1);
  EXPECT_TRUE(other.peers.empty());
  EXPECT_EQ(other.cluster, "green");
}

TEST_F(OwnIdentityTest, TheLastTagsStayUntilOthersAreNamed) {
  const auto start = [this](const std::optional<wire::Tags>& tags) {
    const absl::StatusOr<OwnIdentity> identity = OpenIdentity(folder_, "blue", tags);
    return identity.ok() ? identity->record.tags : wire::Tags{{"no", "identity"}};
  };
  EXPECT_EQ(start({}), wire::Tags());
  const wire::Tags web = {{"role", "web"}, {"zone", "a"}};
  EXPECT_EQ(start(web), web);
  EXPECT_EQ(start({}), web);
  const wire::Tags db = {{"role", "db"}};
  EXPECT_EQ(start(db), db) << "all of them are replaced";
  EXPECT_EQ(start({}), db);
  EXPECT_EQ(start(wire::Tags()), wire::Tags()) << "an empty [tags]";
}

TEST_F(OwnIdentityTest, TagsThatUsersSetAreDroppedIfTheyLeaveTheLimits) {
  {
    absl::StatusOr<OwnIdentity> identity = OpenIdentity(folder_, "blue");
    ASSERT_TRUE(identity.ok()) << identity.status();
    identity->record.set_tags = {{"note", std::string(300, 'x')}};
    ASSERT_TRUE(identity->file.Save(identity->record).ok());
  }
  EXPECT_EQ(OpenIdentity(folder_, "blue")->record.set_tags.size(), 1u);
  const wire::Tags large = {{"role", std::string(300, 'x')}};
  EXPECT_EQ(OpenIdentity(folder_, "blue", large)->record.set_tags.size(), 0u);
}

TEST_F(OwnIdentityTest, AFileOfANewerVersionIsRefusedInThreeLines) {
  Start();
  std::filesystem::rename(folder_ + "/identity", folder_ + "/identity.bak");
  std::ofstream(folder_ + "/identity") << "muster-identity 2\n";
  EXPECT_EQ(OpenIdentity(folder_, "blue").status().message(),
            "cannot read this host's identity\n" + folder_ +
                "/identity has a newer format than this version of Muster reads\n"
                "install the newer version of Muster again");
}

TEST_F(OwnIdentityTest, ALinkIsRefusedInThreeLines) {
  std::filesystem::create_symlink("/nowhere", folder_ + "/identity");
  EXPECT_EQ(OpenIdentity(folder_, "blue").status().message(),
            "cannot read this host's identity\ncannot read " + folder_ +
                "/identity: Too many levels of symbolic links\n"
                "remove this symbolic link: no agent created it");
}

}  // namespace
}  // namespace muster::agent
