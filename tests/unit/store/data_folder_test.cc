#include "src/store/disk/data_folder.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "src/store/disk/error_codes.h"
#include "tests/testing/temp_folder.h"

namespace muster::store {
namespace {

class DataFolderTest : public testing::Test {
 protected:
  static mode_t ModeOf(const std::string& path) {
    struct stat info {};
    EXPECT_EQ(stat(path.c_str(), &info), 0);
    return info.st_mode & 0777;
  }

  const TempFolder temp_;
  const std::string base_ = temp_.path();
};

TEST_F(DataFolderTest, IsMadeWithItsParentsAndClosedToOthers) {
  const std::string path = base_ + "/a/b/data";
  const absl::StatusOr<DataFolder> folder = DataFolder::Open(path);
  ASSERT_TRUE(folder.ok()) << folder.status();
  EXPECT_EQ(folder->path(), path);
  EXPECT_EQ(ModeOf(path), 0700u);
}

TEST_F(DataFolderTest, AnEmptyFolderIsClosedToOthers) {
  std::filesystem::create_directory(base_ + "/open");
  chmod((base_ + "/open").c_str(), 0755);
  ASSERT_TRUE(DataFolder::Open(base_ + "/open").ok());
  EXPECT_EQ(ModeOf(base_ + "/open"), 0700u);
}

TEST_F(DataFolderTest, AFolderThatOthersUseKeepsItsMode) {
  std::ofstream(base_ + "/theirs") << "x";
  chmod(base_.c_str(), 01777);
  EXPECT_FALSE(DataFolder::Open(base_).ok());
  EXPECT_EQ(ModeOf(base_), 0777u);
}

TEST_F(DataFolderTest, AFolderThatOthersCanChangeIsRefused) {
  struct Case {
    mode_t mode;
    uid_t owner;
    const char* error;  // empty: it is accepted
  };
  const Case cases[] = {{0700, 7, ""},
                        {0755, 7, ""},
                        {0755, 0, ""},
                        {01777, 0, "--data-dir /d/muster"},
                        {0777, 7, "chmod go-w /d"},
                        {0770, 0, "chmod go-w /d"},
                        {0702, 7, "chmod go-w /d"},
                        {0700, 8, "run: chown 7 /d"},
                        {01777, 8, "run: chown 7 /d"}};
  for (const Case& each : cases) {
    struct stat info {};
    info.st_mode = S_IFDIR | each.mode;
    info.st_uid = each.owner;
    const std::string error(CheckDataFolder("/d", info, 7).message());
    EXPECT_EQ(error.empty(), *each.error == '\0') << error;
    EXPECT_NE(error.find(each.error), std::string::npos) << error;
  }
  std::ofstream(base_ + "/theirs") << "x";
  ASSERT_EQ(chmod(base_.c_str(), 0777), 0);
  EXPECT_EQ(DataFolder::Open(base_).status().code(), absl::StatusCode::kPermissionDenied);
}

TEST_F(DataFolderTest, ASecondHolderIsRefusedWithThePid) {
  const absl::StatusOr<DataFolder> first = DataFolder::Open(base_ + "/d");
  ASSERT_TRUE(first.ok());
  const absl::StatusOr<DataFolder> second = DataFolder::Open(base_ + "/d");
  EXPECT_EQ(second.status().code(), absl::StatusCode::kAlreadyExists);
  const std::string text(second.status().message());
  EXPECT_NE(text.find("process " + std::to_string(getpid())), std::string::npos) << text;
  const Error error = Error::Of(second.status());
  EXPECT_TRUE(error.Is(errors::kDataFolderInUse));
  EXPECT_EQ(error.what, "the data directory " + base_ + "/d is in use");
  EXPECT_TRUE(error.remedy.ends_with("--data-dir DIR")) << text;
}

TEST_F(DataFolderTest, ACommandInARemedyCanBeTyped) {
  struct stat info {};
  info.st_mode = S_IFDIR | 0777;
  EXPECT_EQ(Error::Of(CheckDataFolder("/my data", info, 0)).remedy, "chmod go-w '/my data'");
}

TEST_F(DataFolderTest, TheLockEndsWithItsHolder) {
  {
    const absl::StatusOr<DataFolder> first = DataFolder::Open(base_ + "/d");
    ASSERT_TRUE(first.ok());
  }
  EXPECT_TRUE(std::filesystem::exists(base_ + "/d/lock"));
  EXPECT_TRUE(DataFolder::Open(base_ + "/d").ok());
}

TEST_F(DataFolderTest, ANonsensicalLockFileIsNoObstacle) {
  std::filesystem::create_directory(base_ + "/d");
  std::ofstream(base_ + "/d/lock")
      << "not a pid, and far longer than any pid could ever be, really";
  EXPECT_TRUE(DataFolder::Open(base_ + "/d").ok());
}

TEST_F(DataFolderTest, ALockThatIsALinkIsRefused) {
  std::ofstream(base_ + "/victim") << "precious";
  std::filesystem::create_directory(base_ + "/d");
  std::filesystem::create_symlink(base_ + "/victim", base_ + "/d/lock");
  const absl::Status status = DataFolder::Open(base_ + "/d").status();
  EXPECT_NE(std::string(status.message()).find(base_ + "/d/lock is a symbolic link"),
            std::string::npos)
      << status;
  EXPECT_EQ(std::filesystem::file_size(base_ + "/victim"), 8u) << "it was overwritten";
}

TEST_F(DataFolderTest, AFileInTheWayIsNamed) {
  std::ofstream(base_ + "/file") << "x";
  for (const std::string& path : {base_ + "/file", base_ + "/file/below"}) {
    const absl::Status status = DataFolder::Open(path).status();
    EXPECT_FALSE(status.ok());
    EXPECT_NE(std::string(status.message()).find(path), std::string::npos) << status;
  }
}

TEST_F(DataFolderTest, RelativePathsAreRefused) {
  EXPECT_EQ(DataFolder::Open("data").status().code(), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(DataFolder::Open("").status().code(), absl::StatusCode::kInvalidArgument);
}

TEST_F(DataFolderTest, AGroupMayPassThroughAndNoMore) {
  const absl::StatusOr<DataFolder> folder = DataFolder::Open(base_ + "/d");
  ASSERT_TRUE(folder.ok());
  ASSERT_TRUE(folder->AdmitGroup(getgid()).ok());
  EXPECT_EQ(ModeOf(base_ + "/d"), 0710u);
}

TEST_F(DataFolderTest, TheNextProgramTakesTheLockOver) {
  absl::StatusOr<DataFolder> first = DataFolder::Open(base_ + "/d");
  ASSERT_TRUE(first.ok());
  const int passed = dup(first->lock_fd());
  first = absl::UnknownError("the old program is gone");
  EXPECT_EQ(DataFolder::Open(base_ + "/d").status().code(), absl::StatusCode::kAlreadyExists);
  const absl::StatusOr<DataFolder> second = DataFolder::Open(base_ + "/d", passed);
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_EQ(second->lock_fd(), passed);
}

TEST_F(DataFolderTest, ALockOfAnotherFolderIsReleased) {
  absl::StatusOr<DataFolder> first = DataFolder::Open(base_ + "/d");
  ASSERT_TRUE(first.ok());
  const int passed = dup(first->lock_fd());
  first = absl::UnknownError("the old program is gone");
  const absl::StatusOr<DataFolder> second = DataFolder::Open(base_ + "/e", passed);
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_FALSE(DataFolder::Open(base_ + "/e").ok());
  EXPECT_TRUE(DataFolder::Open(base_ + "/d").ok());
}

}  // namespace
}  // namespace muster::store
