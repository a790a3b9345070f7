#include "src/agent/common/identity_keeper.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "src/seal/host_key.h"
#include "tests/unit/runtime/loop.h"

namespace muster::agent {
namespace {

class IdentityKeeperTest : public testing::Test {
 protected:
  void SetUp() override {
    char name[] = "/tmp/muster-keeper-XXXXXX";
    ASSERT_NE(mkdtemp(name), nullptr);
    folder_ = name;
    record_.key = std::make_shared<const seal::HostKey>(seal::HostKey::Make());
    record_.epoch = 7;
    record_.peers = {*Address::Parse("10.0.0.1")};
    file_ = std::make_unique<store::IdentityFile>(folder_);
    ASSERT_TRUE(file_->Load().ok());
    ASSERT_TRUE(file_->Save(record_).ok());
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  store::IdentityRecord OnDisk() const {
    const auto loaded = store::IdentityFile(folder_).Load();
    return loaded.ok() ? loaded->record : store::IdentityRecord();
  }

  std::string folder_;
  store::IdentityRecord record_;
  std::unique_ptr<store::IdentityFile> file_;
  FolderWatch watch_{"the folder"};
  runtime::Loop loop_;
};

TEST_F(IdentityKeeperTest, AnEpochIsSavedAtOnce) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  keeper.RaiseEpoch(9);
  EXPECT_TRUE(
      loop_.RunUntil([this] { return OnDisk().epoch == 9; }, IdentityKeeper::kSaveEveryMs / 2));
  keeper.RaiseEpoch(8);
  EXPECT_EQ(keeper.record().epoch, 9u) << "never lower";
  loop_.Close(keeper);
  EXPECT_EQ(OnDisk().epoch, 9u);
}

TEST_F(IdentityKeeperTest, TagsAreSavedAtOnce) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  const wire::Tags tags = {{"role", "db"}};
  keeper.SetTags({{"zone", "a"}}, tags);
  EXPECT_TRUE(
      loop_.RunUntil([&] { return OnDisk().set_tags == tags; }, IdentityKeeper::kSaveEveryMs / 2));
  EXPECT_EQ(OnDisk().tags, (wire::Tags{{"zone", "a"}}));
  loop_.Close(keeper);
}

TEST_F(IdentityKeeperTest, PeersAreSavedAtOnce) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  keeper.SetPeers({*Address::Parse("10.0.0.2")});
  keeper.SetPeers({*Address::Parse("10.0.0.2"), *Address::Parse("10.0.0.3")});
  EXPECT_TRUE(loop_.RunUntil([this] { return OnDisk().peers.size() == 2; }));
  loop_.Close(keeper);
}

TEST_F(IdentityKeeperTest, AStopSavesWhatIsUnsaved) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  keeper.SetPeers({*Address::Parse("10.0.0.2")});
  loop_.Close(keeper);
  EXPECT_EQ(OnDisk().peers, std::vector<Address>{*Address::Parse("10.0.0.2")});
  EXPECT_EQ(OnDisk().epoch, 7u);
}

TEST_F(IdentityKeeperTest, ChangesDuringASaveAreSavedAfterIt) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  keeper.RaiseEpoch(9);
  keeper.RaiseEpoch(10);
  keeper.SetPeers({*Address::Parse("10.0.0.2")});
  loop_.Close(keeper);
  EXPECT_EQ(OnDisk().epoch, 10u);
  EXPECT_EQ(OnDisk().peers, std::vector<Address>{*Address::Parse("10.0.0.2")});
}

TEST_F(IdentityKeeperTest, PeersAreCutToTheLimit) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  keeper.SetPeers(std::vector<Address>(65, *Address::Parse("10.0.0.2")));
  EXPECT_EQ(keeper.record().peers.size(), 64u);
  loop_.Close(keeper);
  EXPECT_EQ(OnDisk().peers.size(), 64u);
}

TEST_F(IdentityKeeperTest, AnIdleKeeperKeepsNoLoopAlive) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  keeper.SetPeers(record_.peers);
  EXPECT_EQ(uv_loop_alive(loop_.get()), 0);
  loop_.Close(keeper);
}

TEST_F(IdentityKeeperTest, ADiskThatRefusesIsToldAndTriedAgain) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  EXPECT_EQ(watch_.state().error, "");
  const std::string obstacle = folder_ + "/identity.new";
  std::filesystem::create_directory(obstacle);
  keeper.RaiseEpoch(9);
  ASSERT_TRUE(loop_.RunUntil([&] { return !watch_.state().error.empty(); }));
  EXPECT_NE(watch_.state().error.find(obstacle + ": File exists"), std::string::npos)
      << watch_.state().error;
  EXPECT_GT(watch_.state().since, TimePoint());
  std::filesystem::remove(obstacle);
  EXPECT_TRUE(loop_.RunUntil([&] { return watch_.state().error.empty(); }));
  EXPECT_EQ(OnDisk().epoch, 9u);
  loop_.Close(keeper);
}

TEST_F(IdentityKeeperTest, AnUnsavedStartIsSavedLater) {
  record_.epoch = 8;
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::UnavailableError("disk full"),
                        &watch_);
  EXPECT_EQ(watch_.state().error, "disk full");
  EXPECT_TRUE(loop_.RunUntil([&] { return watch_.state().error.empty(); }));
  EXPECT_EQ(OnDisk().epoch, 8u);
  loop_.Close(keeper);
}

TEST_F(IdentityKeeperTest, ADiskThatRefusesDelaysNoStop) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  std::filesystem::remove_all(folder_);
  keeper.RaiseEpoch(9);
  loop_.Close(keeper);
  EXPECT_EQ(keeper.record().epoch, 9u);
}

TEST_F(IdentityKeeperTest, ASaveOnRequestReportsItsResult) {
  IdentityKeeper keeper(loop_.get(), file_.get(), record_, absl::OkStatus(), &watch_);
  std::vector<absl::Status> results;
  const auto report = [&](const absl::Status& saved) { results.push_back(saved); };
  keeper.RaiseEpoch(9);
  keeper.SetPeers({*Address::Parse("10.0.0.2")});
  keeper.Save(report);
  ASSERT_TRUE(loop_.RunUntil([&] { return results.size() == 1; }));
  EXPECT_TRUE(results[0].ok()) << results[0];
  EXPECT_EQ(OnDisk().peers, std::vector<Address>{*Address::Parse("10.0.0.2")});
  // Without a change, it still finds out whether the disk works.
  std::filesystem::remove_all(folder_);
  keeper.Save(report);
  ASSERT_TRUE(loop_.RunUntil([&] { return results.size() == 2; }));
  EXPECT_FALSE(results[1].ok());
  std::filesystem::create_directory(folder_);
  EXPECT_TRUE(loop_.RunUntil([&] { return watch_.state().error.empty(); })) << "it tries again";
  loop_.Close(keeper);
}

}  // namespace
}  // namespace muster::agent
