#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <string>

#include "src/agent/common/config.h"
#include "tests/testing/temp_folder.h"

namespace muster::agent {
namespace {

TEST(SecretsTest, AFileThatEverybodyCanReadIsNamedWithItsRemedy) {
  const TempFolder folder;
  const std::string path = folder / "datastore";
  for (const mode_t mode : {0600, 0640, 0660}) {
    folder.Write("datastore", "redis://:secret@10.0.0.9", mode);
    EXPECT_EQ(member::WarnOfOpenSecret(path).Line(), "") << mode;
  }
  for (const mode_t mode : {0644, 0602}) {
    folder.Write("datastore", "redis://:secret@10.0.0.9", mode);
    EXPECT_EQ(
        member::WarnOfOpenSecret(path).Line(),
        "every user of this host can read or change the secret in " + path + "; chmod o= " + path);
  }
  EXPECT_EQ(member::WarnOfOpenSecret(folder / "none").Line(), "");
}

TEST(SecretsTest, ACrashLeavesNoCoreDump) {
  const TempFolder folder;
  const pid_t child = fork();
  if (child == 0) {
    rlimit limit{};
    getrlimit(RLIMIT_CORE, &limit);
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_CORE, &limit);
    const bool is_in_place = chdir(folder.path().c_str()) == 0;
    ForbidCoreDumps();
    getrlimit(RLIMIT_CORE, &limit);
    if (!is_in_place || limit.rlim_cur > 1) _exit(1);
    abort();
  }
  int status = 0;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  ASSERT_TRUE(WIFSIGNALED(status)) << status;
  EXPECT_FALSE(WCOREDUMP(status));
  EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
}

TEST(SecretsTest, WithAHardLimitOfZeroTheProcessCannotBeDumped) {
  const pid_t child = fork();
  if (child == 0) {
    const rlimit none{};
    setrlimit(RLIMIT_CORE, &none);
    ForbidCoreDumps();
    _exit(prctl(PR_GET_DUMPABLE));
  }
  int status = 0;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace muster::agent
