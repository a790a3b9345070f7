#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <string>

#include "src/api/access/certificate.h"
#include "src/api/access/tokens.h"
#include "tests/testing/certificates.h"

namespace muster::api {
namespace {

TEST(Rights, AHigherRightIncludesTheLowerOnes) {
  constexpr Right kAll[] = {Right::kOperate, Right::kUse, Right::kRead, Right::kNone};
  for (int has = 0; has < 4; ++has) {
    for (int needed = 0; needed < 4; ++needed) {
      EXPECT_EQ(Includes(kAll[has], kAll[needed]), has <= needed);
    }
  }
  EXPECT_EQ(ParseRight("use"), Right::kUse);
  for (const char* word : {"", "none", "Use", "use ", "write"}) EXPECT_FALSE(ParseRight(word));
}

TEST(TokenFile, LinesAreARightAndAToken) {
  const absl::StatusOr<Tokens> tokens = Tokens::Parse(
      "# for Prometheus\nread r-0123456789abcdef\n\n \t\r\n  use\tu-0123456789abcdef \r\n"
      "operate o/0123456789+abcdef==");
  ASSERT_TRUE(tokens.ok()) << tokens.status();
  EXPECT_EQ(tokens->RightOf("r-0123456789abcdef"), Right::kRead);
  EXPECT_EQ(tokens->RightOf("u-0123456789abcdef"), Right::kUse);
  EXPECT_EQ(tokens->RightOf("o/0123456789+abcdef=="), Right::kOperate);
  for (const char* wrong : {"", "read", "r-0123456789abcde", "r-0123456789abcdeF",
                            "r-0123456789abcdef ", "read r-0123456789abcdef"}) {
    EXPECT_EQ(tokens->RightOf(wrong), Right::kNone) << wrong;
  }
}

TEST(TokenFile, ErrorsNameTheLineNeverTheToken) {
  const std::string good = "read good-good-good-good\n";
  for (const auto& [text, part] : std::vector<std::pair<std::string, std::string>>{
           {"hunter2-hunter2-hunter2 read", "line 2 does not begin with a permission"},
           {"hunter2-hunter2-hunter2", "line 2 does not begin with a permission"},
           {"write hunter2-hunter2-hunter2", "line 2 does not begin with a permission"},
           {"read", "line 2 does not contain exactly one token"},
           {"read hunter2-hunter2-hunter2 x", "line 2 does not contain exactly one token"},
           {"\nread hunter2", "line 3 has a token with fewer than 16"},
           {"read hunter2-hunter2-hunt\xc3\xa9r", "line 2 has a token with invalid characters"},
           {"use good-good-good-good", "line 2 has the same token as line 1"}}) {
    const absl::Status status = Tokens::Parse(good + text).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument) << text;
    const std::string error(status.message());
    EXPECT_NE(error.find(part), std::string::npos) << error;
    EXPECT_NE(error.find("; "), std::string::npos) << "no remedy: " << error;
    EXPECT_EQ(error.find("hunter2"), std::string::npos) << error;
    EXPECT_EQ(error.find("good"), std::string::npos) << error;
  }
}

TEST(TokenFile, AnEmptyFileHasNoTokens) {
  const absl::StatusOr<Tokens> tokens = Tokens::Parse("");
  ASSERT_TRUE(tokens.ok());
  EXPECT_TRUE(tokens->empty());
  EXPECT_EQ(tokens->RightOf(""), Right::kNone);
}

class CertificateTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    for (const char* name : {"one", "other"}) {
      ASSERT_TRUE(MakeTestCertificate(testing::TempDir(), name, "127.0.0.1"));
    }
    ASSERT_TRUE(MakeTestCertificate(testing::TempDir(), "old", "127.0.0.1", -1));
  }
  static std::string Read(const std::string& name) {
    std::ifstream file(testing::TempDir() + "/" + name);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  static std::string Refusal(const std::string& chain, const std::string& key) {
    const absl::Status status = Certificate::Parse(chain, key).status();
    EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
    EXPECT_NE(status.message().find("; "), absl::string_view::npos) << "no remedy: " << status;
    return std::string(status.message());
  }
};

TEST_F(CertificateTest, KnowsWhenItExpires) {
  const auto fresh = Certificate::Parse(Read("one.crt"), Read("one.key"));
  ASSERT_TRUE(fresh.ok()) << fresh.status();
  const auto old = Certificate::Parse(Read("old.crt"), Read("old.key"));
  ASSERT_TRUE(old.ok()) << old.status() << ": an agent must start with it all the same";
  const Validity& validity = (*fresh)->validity();
  EXPECT_EQ((validity.expires - (*old)->validity().expires + 43'200) / 86'400, 2);
  EXPECT_EQ((validity.expires - validity.begins + 43'200) / 86'400, 1);
}

TEST(ValidityTest, AFaultIsNamedWhileThereIsTimeToReplaceTheCertificate) {
  constexpr int64_t kDay = 86'400;
  const Validity year{0, 365 * kDay};
  EXPECT_EQ(year.Fault(350 * kDay), "");
  EXPECT_EQ(year.Fault(352 * kDay), "expires in 13d, after which clients will reject it");
  EXPECT_EQ(year.Fault(365 * kDay), "has expired, so clients reject it");
  const Validity week{0, 6 * kDay};
  EXPECT_EQ(week.Fault(3 * kDay), "") << "it is replaced more often";
  EXPECT_EQ(week.Fault(5 * kDay), "expires in 1d, after which clients will reject it");
  EXPECT_EQ(Validity().Fault(kDay), "") << "there is none";
  const Validity next_year{365 * kDay, 730 * kDay};
  EXPECT_EQ(next_year.Fault(kDay), "is not valid yet, so clients reject it");
}

TEST_F(CertificateTest, WrongFilesAreRefused) {
  const std::string certificate = Read("one.crt");
  const std::string key = Read("one.key");
  for (const std::string& text :
       {std::string(), std::string("junk"), key, certificate.substr(0, certificate.size() / 2)}) {
    EXPECT_NE(Refusal(text, key).find("no certificate"), std::string::npos) << text;
  }
  EXPECT_NE(Refusal(certificate, Read("other.key")).find("does not match"), std::string::npos);
  for (const std::string& text : {std::string(), certificate, key.substr(0, key.size() / 2)}) {
    EXPECT_NE(Refusal(certificate, text).find("cannot be used"), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace muster::api
