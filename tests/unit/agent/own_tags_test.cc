#include <gtest/gtest.h>
#include <stdlib.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/folder_watch.h"
#include "src/agent/own_identity.h"
#include "src/seal/host_key.h"
#include "tests/unit/runtime/loop.h"

namespace muster::agent {
namespace {

// An agent whose flags name role=web and zone=a.
class OwnTagsTest : public testing::Test {
 protected:
  OwnTagsTest() {
    std::string folder = testing::TempDir() + "/own_tags.XXXXXX";
    folder = mkdtemp(folder.data());
    file_ = std::make_unique<store::IdentityFile>(folder);
    store::IdentityRecord record;
    record.key = std::make_shared<const seal::HostKey>(seal::HostKey::Make());
    record.epoch = 1;
    record.cluster = "blue";
    record.tags = {{"role", "web"}, {"zone", "a"}};
    runtime::Driver::Config config;
    config.bind = Address::V4(0x7f000001, 0);
    config.identity.id = record.id();
    config.identity.cluster = "blue";
    config.identity.attributes.name = "n1";
    config.identity.attributes.address = config.bind;
    config.identity.attributes.agent = "test";
    config.identity.attributes.tags = record.tags;
    config.log_events = false;
    config.options = core::Options::For(core::Profile::kLocal);
    driver_ = *runtime::Driver::Start(loop_.get(), std::move(config));
    keeper_ = std::make_unique<IdentityKeeper>(loop_.get(), file_.get(), record, absl::OkStatus(),
                                               &watch_);
  }
  ~OwnTagsTest() override {
    loop_.Close(*keeper_);
    loop_.Close(*driver_);
  }
  wire::Tags Shown() const { return driver_->node().members().self().attributes().tags; }
  absl::Status Change(const wire::Tags& set, const std::vector<std::string>& remove) {
    return ChangeTags(set, remove, named_, keeper_.get(), driver_.get());
  }

  wire::Tags named_ = {{"role", "web"}, {"zone", "a"}};
  FolderWatch watch_{"the folder"};
  runtime::Loop loop_;
  std::unique_ptr<store::IdentityFile> file_;
  std::unique_ptr<runtime::Driver> driver_;
  std::unique_ptr<IdentityKeeper> keeper_;
};

TEST_F(OwnTagsTest, TagsThatUsersSetOverrideOthersUntilTheyAreRemoved) {
  ASSERT_TRUE(Change({{"role", "db"}, {"note", "new"}}, {}).ok());
  EXPECT_EQ(Shown(), (wire::Tags{{"note", "new"}, {"role", "db"}, {"zone", "a"}}));
  EXPECT_EQ(AllTags(keeper_->record()), Shown()) << "a restarted agent has the same";
  ASSERT_TRUE(ConfigureTags({{"role", "cache"}}, keeper_.get(), driver_.get()).ok());
  EXPECT_EQ(Shown(), (wire::Tags{{"note", "new"}, {"role", "db"}}));
  ASSERT_TRUE(Change({}, {"role"}).ok());
  EXPECT_EQ(Shown(), (wire::Tags{{"note", "new"}, {"role", "cache"}}));
}

TEST_F(OwnTagsTest, AChangeThatIsRefusedChangesNothing) {
  const wire::Tags before = Shown();
  EXPECT_EQ(Change({{"x", "y"}}, {"zone"}).code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(Change({{"x", std::string(600, 'y')}}, {}).code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(Shown(), before);
  EXPECT_TRUE(keeper_->record().set_tags.empty());
}

TEST_F(OwnTagsTest, ATagOfAnEarlierRunCanBeRemoved) {
  named_ = {};
  ASSERT_TRUE(Change({{"role", "db"}}, {}).ok());
  ASSERT_TRUE(Change({}, {"role"}).ok());
  EXPECT_EQ(Shown(), (wire::Tags{{"zone", "a"}}));
  EXPECT_EQ(AllTags(keeper_->record()), Shown());
  EXPECT_EQ(Change({}, {"role"}).code(), absl::StatusCode::kNotFound);
}

}  // namespace
}  // namespace muster::agent
