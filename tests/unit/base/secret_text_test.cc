#include "src/base/secret_text.h"

#include "gtest/gtest.h"

namespace muster {
namespace {

TEST(WithoutSecretsTest, EndsBeforeArgumentsVariablesAndPasswords) {
  EXPECT_EQ(WithoutSecrets("web-1:7946"), "web-1:7946");
  EXPECT_EQ(WithoutSecrets(""), "");
  EXPECT_EQ(WithoutSecrets("aws --token hunter2"), "aws ...");
  EXPECT_EQ(WithoutSecrets("exce:PW=hunter2"), "exce:PW...");
  EXPECT_EQ(WithoutSecrets("http://db/?hunter2"), "http://db/...");
  EXPECT_EQ(WithoutSecrets("http://ann:hunter2@db/"), "http://...");
  EXPECT_EQ(WithoutSecrets("ann:hunter2@db"), "...");
}

}  // namespace
}  // namespace muster
