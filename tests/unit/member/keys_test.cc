#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "src/member/keys/key_settings.h"
#include "src/member/keys/own_keys.h"
#include "src/seal/cluster_key.h"
#include "tests/testing/error_parts.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {
namespace {

class KeysTest : public testing::Test {
 protected:
  void Write(const std::string& text, mode_t mode = 0600) const {
    folder_.Write("keys", text, mode);
  }
  static std::string ErrorOf(const std::string& path, bool is_default = false) {
    return std::string(ReadKeyFile(path, is_default).status().message());
  }
  static seal::KeyRing RingOf(const std::string& text) { return *seal::KeyRing::FromText(text); }

  const TempFolder folder_;
  const std::string path_ = folder_ / "keys";
  const std::string first_ = seal::ClusterKey::Make().ToText() + "\n";
  const std::string second_ = seal::ClusterKey::Make().ToText() + "\n";
};

TEST_F(KeysTest, OnlyTheDefaultFileMayBeMissing) {
  const auto ring = ReadKeyFile(path_, true);
  ASSERT_TRUE(ring.ok()) << ring.status();
  EXPECT_TRUE(ring->empty());
  EXPECT_TRUE(absl::StrContains(ErrorOf(path_), "there is no file " + path_ + "; copy it"));
}

TEST_F(KeysTest, AWrittenFileIsReadAgainAndPrivate) {
  ASSERT_TRUE(WriteKeyFile(path_, RingOf(first_ + second_)).ok());
  EXPECT_EQ(folder_.Read("keys"), first_ + second_);
  struct stat info {};
  ASSERT_EQ(stat(path_.c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0600u);
  EXPECT_EQ(ReadKeyFile(path_)->keys().size(), 2u);
}

TEST_F(KeysTest, AFileThatOthersCanReadOrChangeIsRefused) {
  for (const mode_t mode : {0640, 0604, 0644, 0620, 0602, 0666, 0610, 0601, 0777, 0440}) {
    Write(first_, mode);
    const std::string error = ErrorOf(path_, true);
    EXPECT_TRUE(absl::StrContains(error, "other users can read or change " + path_)) << error;
    EXPECT_TRUE(absl::StrContains(error, "; chmod 600 " + path_)) << error;
  }
  for (const mode_t mode : {0600, 0400}) {
    Write(first_, mode);
    EXPECT_TRUE(ReadKeyFile(path_).ok()) << mode;
    ASSERT_EQ(unlink(path_.c_str()), 0);
  }
}

TEST_F(KeysTest, OtherOwnersLinksAndFoldersAreRefused) {
  Write(first_);
  struct stat info {};
  ASSERT_EQ(stat(path_.c_str(), &info), 0);
  struct Case {
    uid_t owner, user;
    bool is_good;
  };
  for (const Case& each : {Case{7, 7, true}, Case{0, 7, true}, Case{0, 0, true}, Case{8, 7, false},
                           Case{7, 0, false}}) {
    info.st_uid = each.owner;
    const absl::Status checked = CheckKeyFile(path_, info, each.user);
    EXPECT_EQ(checked.ok(), each.is_good) << each.owner << " " << each.user << checked;
  }
  info.st_uid = 8;
  EXPECT_EQ(CheckKeyFile(path_, info, 7).message(),
            "user 8 owns " + path_ + " and can read the key; chown 7 " + path_);
  ASSERT_EQ(unlink(path_.c_str()), 0);
  std::filesystem::create_symlink(folder_.Write("real", first_), path_);
  EXPECT_EQ(ErrorOf(path_), path_ + " is a symbolic link; specify the file itself");
  EXPECT_EQ(ErrorOf(folder_.path()),
            folder_.path() + " is not a regular file; specify a file that contains the key");
}

TEST_F(KeysTest, AnErrorNamesTheLineAndNotItsContent) {
  Write(first_ + "hunter2\n");
  const std::string error = ErrorOf(path_);
  EXPECT_EQ(error, "in " + path_ +
                       ", line 2 is not a valid encryption key; generate one with 'muster keygen'");
  Write("# no key yet\n");
  EXPECT_TRUE(absl::StrContains(ErrorOf(path_), path_ + " contains no key; write one key"));
  Write(std::string(20'000, '#'));
  EXPECT_TRUE(absl::StrContains(ErrorOf(path_), path_ + " is too long: the limit is 16384 bytes"));
}

class OwnKeysTest : public KeysTest {
 protected:
  void Apply(const KeyChange& change) {
    keys_.Apply({1, 1}, change, [this](const KeyState& state) { errors_.push_back(state.error); });
  }
  // The error of the change with this number, when it has ended.
  std::string Await(size_t number) {
    EXPECT_TRUE(loop_.RunUntil([&] { return errors_.size() > number; }));
    return errors_.at(number);
  }
  std::string Reload() {
    keys_.Reload([this](const absl::Status& status) { errors_.emplace_back(status.message()); });
    return Await(errors_.size());
  }

  runtime::Loop loop_;
  OwnKeys keys_{loop_.get(), {path_, true, {}}, {RingOf(first_), seal::Encryption::kOn}};
  std::vector<std::string> errors_;
};

TEST_F(OwnKeysTest, AChangeIsOnDiskBeforeItCounts) {
  const seal::KeyRing fresh = RingOf(second_);
  Apply(KeyChange::Add(fresh.first().Copy()));
  // The second change sees the result of the first one.
  Apply({KeyChange::Kind::kUse, fresh.first().id()});
  EXPECT_EQ(keys_.ring().ToText(), first_);
  EXPECT_TRUE(errors_.empty());
  EXPECT_EQ(Await(0) + Await(1), "");
  EXPECT_EQ(keys_.ring().ToText(), second_ + first_);
  EXPECT_EQ(folder_.Read("keys"), second_ + first_);
}

TEST_F(OwnKeysTest, ReportsEachChangeOfTheRing) {
  std::vector<std::string> rings;
  keys_.OnChange([&] { rings.push_back(keys_.ring().ToText()); });
  const seal::KeyRing fresh = RingOf(second_);
  Apply(KeyChange::Add(fresh.first().Copy()));
  Apply({KeyChange::Kind::kUse, fresh.first().id()});
  EXPECT_EQ(Await(1), "");
  EXPECT_EQ(Reload(), "");
  EXPECT_EQ(rings, (std::vector<std::string>{first_ + second_, second_ + first_}));
}

TEST_F(OwnKeysTest, ARefusedOrUnsavedChangeLeavesTheRing) {
  Apply({KeyChange::Kind::kRemove, keys_.ring().first().id()});
  EXPECT_TRUE(errors_.empty()) << "never within the call";
  EXPECT_TRUE(Await(0).starts_with("this agent encrypts its traffic with the key")) << errors_[0];
  EXPECT_FALSE(std::filesystem::exists(path_));
  std::filesystem::create_directories(path_ + ".new/x");
  Apply(KeyChange::Add(seal::ClusterKey::Make()));
  EXPECT_TRUE(absl::StrContains(Await(1), path_ + ".new")) << errors_[1];
  EXPECT_EQ(keys_.ring().ToText(), first_);
}

TEST_F(OwnKeysTest, AReloadTakesOnlyASoundFile) {
  EXPECT_TRUE(Reload().starts_with("there is no file " + path_ + "; put the key file back"));
  Write("nonsense");
  EXPECT_NE(Reload(), "");
  Write(second_, 0644);
  EXPECT_NE(Reload(), "");
  EXPECT_EQ(keys_.ring().ToText(), first_);
  Write(second_ + first_);
  EXPECT_EQ(Reload(), "");
  EXPECT_EQ(keys_.ring().ToText(), second_ + first_);
}

TEST_F(OwnKeysTest, AChangeThatReplacesTheFileEndsItsError) {
  Write("nonsense");
  EXPECT_NE(Reload(), "");
  EXPECT_FALSE(keys_.state().error.ok());
  Apply(KeyChange::Add(seal::ClusterKey::Make()));
  EXPECT_EQ(Await(1), "");
  EXPECT_TRUE(keys_.state().error.ok());
}

TEST_F(KeysTest, EncryptionFollowsFromTheKey) {
  Config config;
  const auto read = [&]() -> absl::StatusOr<StartKeys> {
    const absl::StatusOr<KeySettings> settings = ResolveKeys(config, folder_.path());
    if (!settings.ok()) return settings.status();
    return ReadKeys(*settings);
  };
  EXPECT_EQ(read()->encryption, seal::Encryption::kOff);
  for (const char* mode : {"on", "accept"}) {
    config.encryption = mode;
    const std::string error = PartsOf(read().status());
    EXPECT_TRUE(error.starts_with("--encryption " + std::string(mode) +
                                  " requires a key\nthere is no file " + path_ + "\n"))
        << error;
  }
  config.encryption = "";
  Write(first_);
  EXPECT_EQ(read()->encryption, seal::Encryption::kOn);
  EXPECT_EQ(read()->ring.ToText(), first_);
  config.encryption = "off";
  EXPECT_EQ(read()->encryption, seal::Encryption::kOff);
  config.encryption = "accept";
  EXPECT_EQ(read()->encryption, seal::Encryption::kAccept);
  config.encryption = "maybe";
  EXPECT_TRUE(absl::StartsWith(PartsOf(read().status()), "bad value for --encryption: 'maybe'\n"));
  config.encryption = "";
  config.key_file = folder_ / "none";
  EXPECT_TRUE(absl::StartsWith(PartsOf(read().status()),
                               "cannot use the key file\nthere is no file " + config.key_file))
      << read().status();
}

}  // namespace
}  // namespace muster::member
