#include "src/agent/http_access_keeper.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <string>

#include "tests/testing/certificates.h"
#include "tests/unit/agent/log_lines.h"
#include "tests/unit/runtime/loop.h"

namespace muster::agent {
namespace {

// A certificate in a file, and an agent that uses it.
class HttpAccessKeeperTest : public testing::Test {
 protected:
  HttpAccessKeeperTest() {
    settings_.certificate_file = testing::TempDir() + "/kept.crt";
    settings_.key_file = testing::TempDir() + "/kept.key";
  }
  static void Write(int days) {
    ASSERT_TRUE(MakeTestCertificate(testing::TempDir(), "kept", "127.0.0.1", days));
  }
  api::HttpAccess Read() const {
    const absl::StatusOr<api::HttpAccess> access = ReadHttpAccess(settings_);
    EXPECT_TRUE(access.ok()) << access.status();
    return access.value_or(api::HttpAccess());
  }

  HttpSettings settings_;
  runtime::Loop loop_;
  LogLines log_;
};

TEST_F(HttpAccessKeeperTest, WarnsUntilTheCertificateIsReplaced) {
  Write(-1);
  HttpAccessKeeper keeper(loop_.get(), settings_, Read());
  keeper.Start(Duration::Millis(1));
  const std::string warning = "kept.crt has expired";
  EXPECT_TRUE(loop_.RunUntil([&] { return log_.Count(warning) >= 3; }));

  Write(90);
  EXPECT_TRUE(keeper.Take(ReadHttpAccess(settings_)).ok());
  const api::Validity& validity = keeper.access().certificate->validity();
  EXPECT_EQ(validity.Fault(validity.begins), "");
  const int before = log_.Count(warning);
  int turns = 0;
  EXPECT_TRUE(loop_.RunUntil([&] { return ++turns > 5; }));
  EXPECT_EQ(log_.Count(warning), before);
}

TEST_F(HttpAccessKeeperTest, AWrongFileChangesNothing) {
  Write(90);
  HttpAccessKeeper keeper(loop_.get(), settings_, Read());
  const auto before = keeper.access().certificate;
  ASSERT_EQ(std::remove(settings_.key_file.c_str()), 0);
  EXPECT_FALSE(keeper.Take(ReadHttpAccess(settings_)).ok());
  EXPECT_EQ(keeper.access().certificate, before);
  EXPECT_EQ(log_.Count("the previous tokens and certificate remain in use"), 1);
}

TEST_F(HttpAccessKeeperTest, WithoutFilesThereIsNothingToRead) {
  HttpAccessKeeper keeper(loop_.get(), HttpSettings(), api::HttpAccess());
  keeper.Start();
  EXPECT_TRUE(keeper.Take(api::HttpAccess()).ok());
  EXPECT_TRUE(log_.lines.empty());
}

}  // namespace
}  // namespace muster::agent
