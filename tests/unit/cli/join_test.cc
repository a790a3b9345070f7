#include <sys/stat.h>

#include <string>

#include "src/seal/cluster_key.h"
#include "tests/testing/temp_folder.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using JoinTest = CommandTest;

constexpr char kOne[] =
    R"({"joined":1,"results":[{"address":"10.0.0.7:7946","ok":true,"error":null},)"
    R"({"address":"10.0.0.88:7946","ok":false,"error":"connection refused"}]})";

TEST_F(JoinTest, SaysHowEachAddressWent) {
  agent_.On("POST /v1/join", kOne);
  EXPECT_EQ(Run("join 10.0.0.7 a\"b"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(POST /v1/join {"addresses":["10.0.0.7","a\"b"]})");
  EXPECT_EQ(out_,
            "10.0.0.7:7946   joined\n"
            "10.0.0.88:7946  failed  connection refused\n");
}

TEST_F(JoinTest, Formats) {
  agent_.On("POST /v1/join", kOne);
  EXPECT_EQ(OutputOf("join 10.0.0.7 -o json"), std::string(kOne) + "\n");
  EXPECT_EQ(OutputOf("join 10.0.0.7 -o jsonl"),
            "{\"address\":\"10.0.0.7:7946\",\"ok\":true,\"error\":null}\n"
            "{\"address\":\"10.0.0.88:7946\",\"ok\":false,\"error\":\"connection refused\"}\n");
  EXPECT_EQ(OutputOf("join 10.0.0.7 -o name"), "10.0.0.7:7946\n");
}

TEST_F(JoinTest, NoneIsExitCodeOne) {
  agent_.On("POST /v1/join",
            R"({"joined":0,"results":[{"address":"x:1","ok":false,"error":"no such host"}]})");
  EXPECT_EQ(Run("join x:1"), ExitCode::kError);
  EXPECT_EQ(out_, "x:1  failed\n");
  EXPECT_TRUE(err_.starts_with("error: could not join; addresses tried: 1\n  no such host\n"))
      << err_;
}

TEST_F(JoinTest, ARemedyInTheErrorIsSaidAsSuch) {
  agent_.On("POST /v1/join", R"({"joined":0,"results":[{"address":"x:1","ok":false,)"
                             R"("error":"you advertise a; I see b; set --advertise b"}]})");
  EXPECT_EQ(Run("join x:1"), ExitCode::kError);
  EXPECT_TRUE(err_.ends_with("\n  you advertise a; I see b\n  try: set --advertise b\n")) << err_;
}

TEST_F(JoinTest, AsksAgainWhileThePeerCannotDecide) {
  agent_.On("POST /v1/join",
            R"({"joined":0,"results":[{"address":"x:1","ok":false,"error":"e","problem":)"
            R"({"code":"unavailable","cause":"peer_busy","message":"name is held","hint":""}}]})");
  agent_.On("POST /v1/join", kOne);
  EXPECT_EQ(Run("join x:1"), ExitCode::kOk);
  EXPECT_EQ(err_, "still trying: name is held\n");
}

TEST_F(JoinTest, AMissingNetworkIsNotBlamedOnThePeer) {
  for (const std::string error : {"x:1: unreachable", "name does not resolve: Temporary failure"}) {
    agent_.On("POST /v1/join",
              R"({"joined":0,"results":[{"address":"x:1","ok":false,"error":")" + error + "\"}]}");
    EXPECT_EQ(Run("join x:1"), ExitCode::kError);
    EXPECT_TRUE(HasPart(err_, "of this host")) << err_;
  }
}

TEST_F(JoinTest, TheRemedyFitsAnAgentThatRuns) {
  const auto refused = [this](const std::string& error) {
    agent_.On("POST /v1/join",
              R"({"joined":0,"results":[{"address":"x:1","ok":false,"error":")" + error + "\"}]}");
    EXPECT_EQ(Run("join x:1"), ExitCode::kError);
    return err_;
  };
  EXPECT_TRUE(HasPart(refused("x:1: " + seal::KeyMismatch({}, 1).Line()),
                      "then run: muster join x:1 --key-file FILE\n"));
  EXPECT_TRUE(HasPart(refused("x:1: this is the agent's own address"), "try: name another host"));
}

TEST_F(JoinTest, TheCauseDecidesTheRemedyAndNotTheWords) {
  agent_.On("POST /v1/join",
            R"({"joined":0,"results":[{"address":"x:1","ok":false,"error":"a",)"
            R"("problem":{"cause":"of_tomorrow","message":"a; b: unreachable","hint":"c; d"}}]})");
  EXPECT_EQ(Run("join x:1 -o json"), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, "\n  a; b: unreachable\n  try: c; d\n")) << err_;
  EXPECT_TRUE(HasPart(err_, R"({"error":{"cause":"of_tomorrow",)")) << err_;
}

TEST_F(JoinTest, ACommandRunsHereAndTheAgentGetsOnlyAddresses) {
  agent_.On("POST /v1/join", kOne);
  process_.output = "10.0.0.7\nexec:reboot\n";
  EXPECT_EQ(Run(Typed({"join", "exec:list --key secret", "exec:7946"})), ExitCode::kOk);
  EXPECT_EQ(process_.runs, Words{"list --key secret < "});
  EXPECT_EQ(agent_.requests(), Words{R"(POST /v1/join {"addresses":["exec:7946","10.0.0.7"]})"});
  EXPECT_EQ(err_,
            "warning: exec:list ...: line 2 of its output is not HOST[:PORT]: 'exec:reboot'\n");
  process_.exit_codes = {0, 3};
  EXPECT_EQ(Run("join exec:list"), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, "got no address from exec:list\n  exit code 3\n"));
}

// A key file for the agent.
class JoinWithKeyTest : public JoinTest {
 protected:
  const std::string key_ = seal::ClusterKey::Make().ToText();
  const TempFolder folder_;
  const std::string path_ = folder_.Write("key", key_ + "\n");
};

TEST_F(JoinWithKeyTest, SendsTheKeyInTheBody) {
  agent_.On("POST /v1/join", kOne);
  EXPECT_EQ(Run("join 10.0.0.7 -v --key-file " + path_), ExitCode::kOk);
  ASSERT_EQ(agent_.requests().size(), 1u);
  EXPECT_EQ(agent_.requests()[0],
            R"(POST /v1/join {"addresses":["10.0.0.7"],"keys":[")" + key_ + "\"]}");
  EXPECT_EQ((out_ + err_).find(key_), std::string::npos);
}

TEST_F(JoinWithKeyTest, RestartsAnAgentThatBeganWithoutAKey) {
  agent_.On("POST /v1/join", R"({"joined":0,"results":[],"needs_restart":true})");
  agent_.On("POST /v1/join", kOne);
  agent_.On("GET /v1/status", R"({"version":"1","started":"2026-11-20T11:00:00.000Z"})");
  agent_.On("GET /v1/status", R"({"version":"1","started":"2026-11-20T12:00:00.000Z"})");
  agent_.On("POST /v1/restart", R"({"version":"1","process":1234})");
  EXPECT_EQ(Run("join 10.0.0.7 --key-file " + path_), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(), R"(POST /v1/join {"addresses":["10.0.0.7"]})");
  EXPECT_TRUE(HasPart(out_, "10.0.0.7:7946"));
}

TEST_F(JoinWithKeyTest, AnOpenFileIsRefusedBeforeAnythingIsSent) {
  ASSERT_EQ(chmod(path_.c_str(), 0644), 0);
  EXPECT_EQ(Run("join 10.0.0.7 --key-file " + path_), ExitCode::kUsage);
  EXPECT_TRUE(agent_.requests().empty());
  EXPECT_TRUE(HasPart(err_, "chmod 600 " + path_));
}

}  // namespace
}  // namespace muster::cli
