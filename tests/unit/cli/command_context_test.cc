#include "src/cli/common/command_context.h"

#include <utility>
#include <vector>

#include "src/api/schema/error_codes.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

class CallTest : public CommandTest {
 protected:
  ExitCode CallOnce(Reply reply) {
    agent_.On("DELETE /v1/members/x", std::move(reply));
    return Run("force-leave x");
  }
};

class CallExit : public CallTest, public testing::WithParamInterface<std::pair<int, ExitCode>> {};

TEST_P(CallExit, OfAnHttpStatus) {
  EXPECT_EQ(CallOnce(Refusal(GetParam().first, "it is so", "do that")), GetParam().second);
  if (GetParam().second == ExitCode::kOk) return;
  EXPECT_EQ(err_, "error: it is so\n  try: do that\n");
}

INSTANTIATE_TEST_SUITE_P(
    All, CallExit,
    testing::Values(std::pair(200, ExitCode::kOk), std::pair(400, ExitCode::kUsage),
                    std::pair(401, ExitCode::kNotPermitted),
                    std::pair(403, ExitCode::kNotPermitted), std::pair(404, ExitCode::kNoMatch),
                    std::pair(405, ExitCode::kError), std::pair(409, ExitCode::kError),
                    std::pair(413, ExitCode::kError), std::pair(429, ExitCode::kError),
                    std::pair(503, ExitCode::kError)),
    [](const auto& test) { return std::to_string(test.param.first); });

TEST_F(CallTest, NoAgentIsExitCodeFive) {
  EXPECT_EQ(CallOnce({.error = Error(errors::kAgentUnreachable, "Connection refused", "start it")}),
            ExitCode::kUnreachable);
  EXPECT_EQ(err_,
            "error: cannot reach the agent at unix:/run/fake.sock\n"
            "  Connection refused\n"
            "  try: start it\n" +
                LinkOf("agent_unreachable"));
}

TEST_F(CallTest, AnUntrustedCertificateIsExitCodeFive) {
  EXPECT_EQ(CallOnce({.error = Error(errors::kAgentCertificate, "it has expired", "renew it")}),
            ExitCode::kUnreachable);
  EXPECT_TRUE(HasPart(err_, "is not valid\n  it has expired\n  try: renew it"));
}

TEST_F(CallTest, SilenceIsExitCodeFour) {
  EXPECT_EQ(CallOnce({.takes = Duration::Seconds(11)}), ExitCode::kTimedOut);
  EXPECT_TRUE(HasPart(err_, "within 10s"));
}

TEST_F(CallTest, ClosedSocketIsExitCodeSix) {
  EXPECT_EQ(CallOnce({.error = absl::PermissionDeniedError("Permission denied")}),
            ExitCode::kNotPermitted);
  EXPECT_TRUE(err_.ends_with("try: sudo muster force-leave x\n")) << err_;
  agent_.On("GET /v1/status", Reply{.error = absl::PermissionDeniedError("Permission denied")});
  EXPECT_EQ(Run("status"), ExitCode::kNotPermitted);
  EXPECT_TRUE(HasPart(err_, "try: sudo muster status\n  to avoid sudo: join"));
}

TEST_F(CallTest, SignalIsExitCode130) {
  EXPECT_EQ(CallOnce({.error = absl::CancelledError("interrupted by a signal")}),
            ExitCode::kInterrupted);
  EXPECT_EQ(err_, "error: interrupted\n");
}

TEST_F(CallTest, AnUnknownErrorFormatStillShowsTheStatus) {
  EXPECT_EQ(CallOnce({.status = 500, .body = "<html>oops"}), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, "responded with HTTP status 500"));
}

TEST_F(CallTest, ErrorsAreEscaped) {
  EXPECT_EQ(CallOnce(Refusal(404, R"(no \u001b[2J\nname)")), ExitCode::kNoMatch);
  EXPECT_TRUE(err_.starts_with("error: no \\x1b[2J\\x0aname\n")) << err_;
}

TEST_F(CallTest, VerboseSaysWhatIsAsked) {
  agent_.On("DELETE /v1/members/x", "{}");
  EXPECT_EQ(Run("force-leave x -v"), ExitCode::kOk);
  EXPECT_EQ(err_, "DELETE /v1/members/x at unix:/run/fake.sock\n");
}

TEST(MemberPath, IsEscaped) {
  EXPECT_EQ(MemberPath("web-1"), "/v1/members/web-1");
  EXPECT_EQ(MemberPath("a/b?c d"), "/v1/members/a%2Fb%3Fc%20d");
}

// Each command must call its own function with its arguments, and pass on a refusal.
using RunTest = CommandTest;

TEST_F(RunTest, EveryCommandAsksForItsOwn) {
  const std::vector<std::pair<std::string, std::string>> requests = {
      {"members --tag a=b --tag=c=d,e", "GET /v1/members?tag=a%3Db&tag=c%3Dd%2Ce"},
      {"member status", "GET /v1/members/status"},  // a name, not a command
      {"member -- -odd-", "GET /v1/members/-odd-"},
      {"why n1", "GET /v1/members/n1/why"},
      {"status", "GET /v1/status"},
      {"join a [::1]:7946 b:1", R"(POST /v1/join {"addresses":["a","[::1]:7946","b:1"]})"},
      {"leave", "POST /v1/leave"},
      {"force-leave n2", "DELETE /v1/members/n2"},
      {"tags rm role", R"(PUT /v1/self/tags {"remove":["role"]})"},
      {"presence list", "GET /v1/presence"},
      {"presence purge n2", "DELETE /v1/presence/n2"},
      {"wait --for=agree", "GET /v1/status"},
      {"reachability", "POST /v1/reachability?timeout=10000ms"},
      {"events", "STREAM /v1/events"}};
  for (const auto& [line, request] : requests) {
    const std::string key = request.substr(0, request.find_first_of("?{"));
    agent_.On(key.ends_with(' ') ? key.substr(0, key.size() - 1) : key, Refusal(403, "no"));
    EXPECT_EQ(Run(line), ExitCode::kNotPermitted) << request;
    EXPECT_EQ(agent_.requests().back(), request);
    EXPECT_EQ(out_, "");
    EXPECT_EQ(err_, "error: no\n");
  }
}

}  // namespace
}  // namespace muster::cli
