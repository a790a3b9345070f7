#include <string>

#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kOwner[] = "GET /v1/owner/user%3A7";

std::string OwnerBody(int agreeing, int settled_ms) {
  return R"({"key":"user:7","member":{"name":"web-2","id":"0f","address":"10.0.1.2:7946"},)"
         R"("address":null,"candidates":3,"peers":4,"agreeing":)" +
         std::to_string(agreeing) + R"(,"settled_ms":)" + std::to_string(settled_ms) + "}";
}

constexpr char kAgreeing[] = R"({"name":"n1","view":{"version":"3"}})";
constexpr char kDiffering[] =
    R"({"name":"n1","view":{"version":"3"},)"
    R"("agreement":{"peers":4,"agreeing":3,"differing":[{"name":"n4"}]}})";

using OwnerTest = CommandTest;

TEST_F(OwnerTest, PrintsOnlyTheOwner) {
  agent_.On(kOwner, OwnerBody(4, 720'000));
  EXPECT_EQ(OutputOf("owner user:7"), "web-2\n");
  EXPECT_EQ(err_, "4 of 4 peers agree; 3 candidates, unchanged for 12m\n");
  EXPECT_EQ(OutputOf("owner user:7 -o json"), OwnerBody(4, 720'000) + "\n");
}

TEST_F(OwnerTest, OfAService) {
  agent_.On(std::string(kOwner) + "?service=cache&tag=zone%3Da",
            R"({"key":"user:7","member":{"name":"web-2","id":"0f","address":"10.0.1.2:7946"},)"
            R"("address":"10.0.1.2:6379","candidates":1})");
  EXPECT_EQ(OutputOf("owner user:7 --service=cache --tag=zone=a -o address"), "10.0.1.2:6379\n");
}

TEST_F(OwnerTest, NobodyIsAFailure) {
  agent_.On(kOwner, R"({"key":"user:7","member":null,"address":null,"candidates":0})");
  EXPECT_EQ(Run("owner user:7"), ExitCode::kNoMatch);
  EXPECT_EQ(out_, "");
  EXPECT_TRUE(HasPart(err_, "there is no owner for 'user:7'"));
}

TEST_F(OwnerTest, WaitsUntilTheCandidatesSettle) {
  agent_.On("GET /v1/status", kAgreeing);
  agent_.On("GET /v1/status", Reply{.body = kDiffering, .waits = true});
  agent_.On("GET /v1/status", Reply{.body = kAgreeing, .waits = true});
  agent_.On(kOwner, OwnerBody(4, 1'000));
  agent_.On(kOwner, OwnerBody(4, 7'000));
  EXPECT_EQ(Run("owner user:7 --settled=5s"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().size(), 5u);
  EXPECT_EQ(out_, "web-2\n");
}

TEST_F(OwnerTest, TheAgentDecidesWhetherThePeersAgree) {
  constexpr char kSyncing[] =
      R"({"view":{"version":"3"},"state":"syncing","agreement":{"level":"none"}})";
  agent_.On("GET /v1/status", kSyncing);
  agent_.On("GET /v1/status", Reply{.body = kSyncing, .waits = true});
  agent_.On(kOwner, OwnerBody(4, 60'000));
  for (const char* command : {"owner user:7 --settled=5s", "wait --for agree"}) {
    EXPECT_EQ(Run(command), ExitCode::kTimedOut) << command;
    EXPECT_TRUE(HasPart(err_, "still synchronizing")) << command;
  }
}

TEST_F(OwnerTest, SteadyUpdatesDoNotDelaySettledCandidates) {
  agent_.On("GET /v1/status", R"({"view":{"version":"3"},"agreement":{"level":"converging"}})");
  agent_.On(kOwner, OwnerBody(4, 60'000));
  EXPECT_EQ(OutputOf("owner user:7 --settled=5s"), "web-2\n");
}

TEST_F(OwnerTest, CandidatesThatDoNotSettle) {
  agent_.On("GET /v1/status", kDiffering);
  agent_.On("GET /v1/status", Reply{.body = kDiffering, .waits = true});
  agent_.On(kOwner, OwnerBody(3, 60'000));
  EXPECT_EQ(Run("owner user:7 --settled=5s"), ExitCode::kTimedOut);
  EXPECT_EQ(out_, "");
  EXPECT_TRUE(HasPart(err_, "have not settled within 15s\n  3 of 4 peers agree"));
}

}  // namespace
}  // namespace muster::cli
