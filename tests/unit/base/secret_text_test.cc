#include "src/base/secret_text.h"

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/rng.h"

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

std::string RandomBase64(Rng* rng, size_t bytes) {
  std::string raw;
  while (raw.size() < bytes) raw += static_cast<char>(rng->Below(256));
  return absl::Base64Escape(raw);
}

TEST(HideSecretsTest, KeepsASystemdSettingButHidesTextWithTheLengthOfAKey) {
  EXPECT_EQ(HideSecrets("add RestrictAddressFamilies= here"), "add RestrictAddressFamilies= here");
  EXPECT_EQ(HideSecrets("SixteenBytesWithPaddin=="), "<hidden>");
  EXPECT_EQ(HideSecrets("ThirtytwoBytesThatSomebodyWroteWithoutChanc="), "<hidden>");
}

TEST(HideSecretsTest, HidesEachClusterKeyWhereverItStands) {
  Rng rng(1);
  for (int i = 0; i < 5'000; ++i) {
    const std::string key = RandomBase64(&rng, 32);
    ASSERT_EQ(HideSecrets("bad value: '" + key + "'"), "bad value: '<hidden>'");
    ASSERT_EQ(HideSecrets("no file /etc/muster/" + key + "; copy it"), "no file <hidden>; copy it");
    ASSERT_EQ(HideSecrets("--encrypt=" + key), "--encrypt=<hidden>");
    ASSERT_EQ(HideSecrets(absl::StrReplaceAll(key, {{"/", "%2F"}, {"+", "%2B"}, {"=", "%3D"}})),
              "<hidden>");
    ASSERT_EQ(WithoutSecrets(key), "<hidden>...");
    ASSERT_TRUE(MayBeToken(key)) << key;
  }
}

TEST(HideSecretsTest, HidesNearlyAllKeysThatHaveLostTheirPadding) {
  Rng rng(2);
  int missed = 0;
  for (int i = 0; i < 5'000; ++i) {
    if (HideSecrets(RandomBase64(&rng, 32).substr(0, 43)) != "<hidden>") ++missed;
  }
  EXPECT_LT(missed, 100) << "2 %: a stricter rule would hide the paths of temporary folders";
}

TEST(HideSecretsTest, HidesTokensOfCommonForms) {
  EXPECT_EQ(HideSecrets("cg8StVXbQJ0gPvMd9o7yrg=="), "<hidden>");
  EXPECT_EQ(HideSecrets("Bearer x7Kq2LmZ9pRt4WvB8nYc"), "Bearer <hidden>");
  EXPECT_EQ(HideSecrets("/home/ann/0123456789abcdef0123456789abcdef01234567"), "<hidden>");
}

TEST(HideSecretsTest, KeepsIdsPathsHostNamesAndTimestamps) {
  for (const char* text :
       {"id=5f0c1a2b3c4d5e6f7a8b9c0d1e2f3a4b", "8f14e45f-ceea-467f-a8d5-1b2c3d4e5f60",
        "/tmp/tmp.aB3xY7zQ1w/5f0c1a2b3c4d5e6f7a8b9c0d1e2f3a4b/agent.sock",
        "/var/lib/docker/0123456789abcdef0123456789abcdef01234567/keys", "ProdEU-Web01-FrontEnd-A",
        "ARotationLeavesOneNewKeyEverywhere", "MUSTER_EVENT_HISTORY_BYTES=8MiB",
        "DefaultTimeoutStopSec=90", "ip-10-0-1-12.eu-central-1.compute.internal",
        "2026-01-02T03:04:05.678Z", ""}) {
    EXPECT_EQ(HideSecrets(text), text);
  }
}

TEST(HideSecretsTest, TheTextOfAnErrorHasNoKey) {
  Rng rng(3);
  const std::string key = RandomBase64(&rng, 32);
  const absl::Status status = Error(errors::kBadValue, key, key, key);
  EXPECT_EQ(status.message(), "<hidden>; <hidden>; <hidden>");
  EXPECT_EQ(Error::Of(status).Summary(), "<hidden>; <hidden>");
}

TEST(HideValueTest, AnyLongWordCanBeATokenButNoPathOrAddress) {
  for (const char* value : {"correcthorsebatterystaple", "operate token-hunter2-0123456789",
                            "8f14e45f-ceea-467f-a8d5-1b2c3d4e5f60"}) {
    EXPECT_TRUE(MayBeToken(value)) << value;
  }
  for (const char* value : {"", "sometimes", "/etc/muster/cluster-keys", "production-cluster.key",
                            "db-1.eu.example.net", "[2001:db8::1234]:7946", "99999999999999999h"}) {
    EXPECT_FALSE(MayBeToken(value)) << value;
  }
  EXPECT_EQ(HideValue("'use correcthorsebattery' is bad", "use correcthorsebattery"),
            "'use <hidden>' is bad");
}

}  // namespace
}  // namespace muster
