#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kRequest[] = "POST /v1/members/web-2/ping";
constexpr char kSilent[] =
    R"({"answered":false,"rtt_ms":null,"tried":["udp: no answer","tcp: refused"]})";

using PingTest = CommandTest;

TEST_F(PingTest, PrintsTheRoundTrip) {
  agent_.On(kRequest, R"({"answered":true,"rtt_ms":0.412,"tried":[]})");
  EXPECT_EQ(OutputOf("ping web-2"), "web-2 responded in 0.4ms\n");
  EXPECT_EQ(err_, "");
}

TEST_F(PingTest, NamesThePathsThatBroughtNoAnswer) {
  agent_.On(kRequest, kSilent);
  EXPECT_EQ(Run("ping web-2"), ExitCode::kNoMatch);
  EXPECT_EQ(out_, "web-2 did not respond\n  udp: no answer\n  tcp: refused\n");
}

TEST_F(PingTest, SeveralProbesGetASummary) {
  agent_.On(kRequest, R"({"answered":true,"rtt_ms":0.9,"tried":[]})");
  agent_.On(kRequest, kSilent);
  agent_.On(kRequest, R"({"answered":true,"rtt_ms":0.3,"tried":[]})");
  EXPECT_EQ(Run("ping web-2 --count=3"), ExitCode::kNoMatch);
  EXPECT_EQ(err_, "2 of 3 probes succeeded, in 0.3ms to 0.9ms\n");
  EXPECT_EQ(agent_.requests().size(), 3u);
}

TEST_F(PingTest, TheCountHasLimits) {
  EXPECT_EQ(Run("ping web-2 --count=0"), ExitCode::kUsage);
  EXPECT_EQ(Run("ping web-2 --count=1001"), ExitCode::kUsage);
  EXPECT_TRUE(HasPart(err_, "try: use a number from 1 to 1000"));
}

}  // namespace
}  // namespace muster::cli
