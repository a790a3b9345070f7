#include "src/member/own_identity.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "src/base/address.h"
#include "tests/testing/error_parts.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/member/test_host.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {
namespace {

class OwnIdentityTest : public testing::Test {
 protected:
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

  const TempFolder temp_;
  const std::string folder_ = temp_.path();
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
  const std::string text = PartsOf(status);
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
  EXPECT_EQ(PartsOf(OpenIdentity(folder_, "blue").status()),
            "cannot read this host's identity\n" + folder_ +
                "/identity: the file has a newer format than this version of Muster can read\n"
                "install the newer version of Muster again");
}

// A running agent whose flags name role=web and zone=a.
class IdentityKeeperTest : public OwnIdentityTest {
 protected:
  ~IdentityKeeperTest() override {
    AwaitWrites();
    loop_.Close(*driver_);
  }
  store::IdentityRecord OnDisk() const {
    const auto loaded = store::IdentityFile(folder_).Load();
    return loaded.ok() ? loaded->record : store::IdentityRecord();
  }
  // The loop ends when the writer is idle, because nothing else runs on it.
  void AwaitWrites() { uv_run(disk_loop_.get(), UV_RUN_DEFAULT); }
  wire::Tags Shown() const { return driver_->node().members().self().attributes().tags; }
  absl::Status Change(const wire::Tags& set, const std::vector<std::string>& remove) {
    return keeper_.ChangeTags(set, remove, named_);
  }

  wire::Tags named_ = {{"role", "web"}, {"zone", "a"}};
  runtime::Loop loop_;
  runtime::Loop disk_loop_;
  FolderWriter writer_{disk_loop_.get(), folder_};
  OwnIdentity identity_ = *OpenIdentity(folder_, "blue", named_);
  std::unique_ptr<runtime::Driver> driver_ =
      *runtime::Driver::Start(loop_.get(), LoopbackMember(1, 1));
  IdentityKeeper keeper_{&writer_, &identity_, driver_.get()};
};

TEST_F(IdentityKeeperTest, EachChangeIsSavedAtOnceAlsoDuringASave) {
  keeper_.SetPeers({});
  EXPECT_EQ(uv_loop_alive(disk_loop_.get()), 0) << "that is no change";
  for (const uint64_t epoch : {9, 10, 8}) keeper_.RaiseEpoch(epoch);
  AwaitWrites();
  EXPECT_EQ(OnDisk().epoch, 10u) << "never lower";
  keeper_.SetPeers(std::vector<Address>(65, *Address::Parse("10.0.0.2")));
  EXPECT_EQ(identity_.record.peers.size(), 64u);
  AwaitWrites();
  EXPECT_EQ(OnDisk().peers.size(), 64u);
  ASSERT_TRUE(Change({{"role", "db"}}, {}).ok());
  AwaitWrites();
  EXPECT_EQ(OnDisk().set_tags, (wire::Tags{{"role", "db"}}));
  EXPECT_EQ(OnDisk().tags, named_);
}

TEST_F(IdentityKeeperTest, ASaveOnRequestReportsItsResultAndIsTriedAgain) {
  absl::Status saved = absl::UnknownError("no result");
  keeper_.RaiseEpoch(9);
  keeper_.RaiseEpoch(10);
  keeper_.Save([&](const absl::Status& result) {
    saved = result;
    EXPECT_EQ(OnDisk().epoch, 10u);
  });
  AwaitWrites();
  EXPECT_TRUE(saved.ok()) << saved;
  // Without a change, it still finds out whether the disk works.
  BreakSaving();
  keeper_.Save([&](const absl::Status& result) { saved = result; });
  AwaitWrites();
  EXPECT_EQ(saved.message(), "cannot create " + folder_ + "/identity.new: File exists");
  EXPECT_EQ(writer_.state().error.Line(), saved.message());
  MendSaving();
  EXPECT_TRUE(disk_loop_.RunUntil([&] { return writer_.state().error.Line().empty(); }));
}

TEST_F(IdentityKeeperTest, AnUnsavedStartIsSavedLater) {
  identity_.record.epoch = 8;
  identity_.saved = absl::UnavailableError("disk full");
  IdentityKeeper keeper(&writer_, &identity_, driver_.get());
  EXPECT_EQ(writer_.state().error.Line(), "disk full");
  EXPECT_TRUE(disk_loop_.RunUntil([&] { return writer_.state().error.Line().empty(); }));
  EXPECT_EQ(OnDisk().epoch, 8u);
}

TEST_F(IdentityKeeperTest, TagsThatUsersSetOverrideOthersUntilTheyAreRemoved) {
  ASSERT_TRUE(Change({{"role", "db"}, {"note", "new"}}, {}).ok());
  EXPECT_EQ(Shown(), (wire::Tags{{"note", "new"}, {"role", "db"}, {"zone", "a"}}));
  EXPECT_EQ(AllTags(identity_.record), Shown()) << "a restarted agent has the same";
  ASSERT_TRUE(keeper_.ConfigureTags({{"role", "cache"}}).ok());
  EXPECT_EQ(Shown(), (wire::Tags{{"note", "new"}, {"role", "db"}}));
  ASSERT_TRUE(Change({}, {"role"}).ok());
  EXPECT_EQ(Shown(), (wire::Tags{{"note", "new"}, {"role", "cache"}}));
}

TEST_F(IdentityKeeperTest, AChangeThatIsRefusedChangesNothing) {
  ASSERT_TRUE(keeper_.ConfigureTags(named_).ok());
  EXPECT_EQ(Change({{"x", "y"}}, {"zone"}).code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(Change({{"x", std::string(600, 'y')}}, {}).code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(Shown(), named_);
  EXPECT_TRUE(identity_.record.set_tags.empty());
}

TEST_F(IdentityKeeperTest, ATagOfAnEarlierRunCanBeRemoved) {
  named_ = {};
  ASSERT_TRUE(Change({{"role", "db"}}, {}).ok());
  ASSERT_TRUE(Change({}, {"role"}).ok());
  EXPECT_EQ(Shown(), (wire::Tags{{"zone", "a"}}));
  EXPECT_EQ(AllTags(identity_.record), Shown());
  EXPECT_EQ(Change({}, {"role"}).code(), absl::StatusCode::kNotFound);
}

}  // namespace
}  // namespace muster::member
