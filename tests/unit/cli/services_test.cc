#include <string>
#include <vector>

#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kPath[] = "GET /v1/services";

std::string ServiceRow(const std::string& name, const std::string& member,
                       const std::string& status, const std::string& reason = "") {
  return R"({"service":")" + name + R"(","member":{"name":")" + member +
         R"(","id":"0f","address":"10.0.1.11:7946"},"address":"10.0.1.)" + member.substr(4) +
         R"(:8080","status":")" + status + R"(","reason":")" + reason +
         R"(","since":"2026-11-20T11:59:57.000Z","tags":{"zone":"a"}})";
}

std::string Body(const std::vector<std::string>& services, int version = 7) {
  std::string list;
  for (const std::string& service : services) list += (list.empty() ? "" : ",") + service;
  return R"({"version":")" + std::to_string(version) + R"(","services":[)" + list + "]}";
}

const std::string kWeb10 = ServiceRow("web", "web-10", "up");
const std::string kWeb2 = ServiceRow("web", "web-2", "up");
const std::string kDown = ServiceRow("web", "web-3", "down", "exit code 3");
const std::string kApi = ServiceRow("api", "web-2", "draining");

using ServicesTest = CommandTest;

TEST_F(ServicesTest, ProblemsComeFirst) {
  agent_.On(kPath, Body({kWeb10, kWeb2, kApi, kDown}));
  EXPECT_EQ(OutputOf("services"),
            "SERVICE  MEMBER  ADDRESS         STATUS    SINCE  TAGS\n"
            "web      web-3   10.0.1.3:8080   down      3s     zone=a\n"
            "api      web-2   10.0.1.2:8080   draining  3s     zone=a\n"
            "web      web-2   10.0.1.2:8080   up        3s     zone=a\n"
            "web      web-10  10.0.1.10:8080  up        3s     zone=a\n"
            "4 instances: 2 up, 1 draining, 1 down\n");
  Run("services -o wide --no-headers");
  EXPECT_TRUE(out_.starts_with("web  web-3   10.0.1.3:8080   down      3s  exit code 3  zone=a\n"))
      << out_;
}

std::string With(std::string row, const std::string& fields) {
  return row.insert(row.size() - 1, "," + fields);
}

TEST_F(ServicesTest, ShowsPhasesCrashesAndInstancesThatWereLostLongAgo) {
  agent_.On(kPath, Body({With(kWeb2, R"("crashes":4,"crashes_inferred":true)"),
                         With(kDown, R"("phase":"broken","crashes":2)"),
                         With(ServiceRow("db", "web-9", "down"), R"("delisted":true)")}));
  EXPECT_EQ(OutputOf("services --expect=2"),
            "SERVICE  MEMBER  ADDRESS        STATUS  PHASE   SINCE  RECENTLY           "
            "REASON       TAGS\n"
            "web      web-3   10.0.1.3:8080  down    broken  3s     crashed 2 times    "
            "exit code 3  zone=a\n"
            "web      web-2   10.0.1.2:8080  up      -       3s     went down 4 times  "
            "-            zone=a\n"
            "2 instances: 1 up, 1 down\n"
            "1 more instance lost on failed members: db:8080 on web-9\n");
}

TEST_F(ServicesTest, AsksAnOlderAgentAgainWithoutLostInstances) {
  agent_.On("GET /v1/services?lost=1", Refusal(400, "unknown parameter 'lost'"));
  agent_.On(kPath, Body({kWeb2}));
  EXPECT_TRUE(OutputOf("services").ends_with("1 instance: 1 up\n")) << out_;
}

TEST_F(ServicesTest, OtherFormats) {
  const std::string body = Body({kWeb2, kDown, kApi});
  agent_.On(kPath, body);
  EXPECT_EQ(OutputOf("services -o json"), body + "\n");
  EXPECT_EQ(OutputOf("services -o jsonl"), kDown + "\n" + kApi + "\n" + kWeb2 + "\n");
  EXPECT_EQ(OutputOf("services -o name"), "web\napi\n") << "each name once";
}

TEST_F(ServicesTest, AddressesAreThoseToConnectTo) {
  agent_.On("GET /v1/services?name=web&status=up", Body({kWeb10, kWeb2}));
  agent_.On("GET /v1/services?status=down", Body({kDown}));
  EXPECT_EQ(OutputOf("services web -o address"), "10.0.1.2:8080\n10.0.1.10:8080\n");
  EXPECT_EQ(OutputOf("services --status=down -o address"), "10.0.1.3:8080\n");
}

TEST_F(ServicesTest, TheAgentFilters) {
  agent_.On(kPath, Body({}));
  EXPECT_EQ(Run("services w* --status=up,down --tag=a=b|c --tag=d=e --member=n1"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(),
            "GET /v1/services?name=w%2A&status=up%2Cdown&member=n1&lost=1&tag=a%3Db%7Cc&tag=d%3De");
  EXPECT_EQ(out_, "0 instances\n");
}

TEST_F(ServicesTest, CountAndExpect) {
  agent_.On(kPath, Body({kWeb2, kApi}));
  EXPECT_EQ(OutputOf("services --count --expect=2"), "2\n");
  EXPECT_EQ(Run("services --count --expect=3"), ExitCode::kNoMatch);
  EXPECT_TRUE(HasPart(err_, "expected 3 instances, found 2\n  try: muster history"));
  EXPECT_EQ(Run("services --expect=3 --watch"), ExitCode::kUsage);
}

TEST_F(ServicesTest, WatchPrintsChanges) {
  agent_.On(kPath, Body({kWeb2}));
  agent_.On(kPath, Body({kWeb2}, 8));  // a service that is not listed has changed
  agent_.On(kPath, Body({kWeb2, kDown}, 9));
  agent_.On(kPath, Reply{.body = Body({kWeb2, kDown}, 9), .waits = true});
  EXPECT_EQ(Run("services --watch --timeout=10s -o jsonl"), ExitCode::kTimedOut);
  EXPECT_EQ(out_, kWeb2 + "\n" + kDown + "\n");
}

TEST_F(ServicesTest, WatchOnATerminalIsAScreen) {
  agent_.On(kPath, Body({kWeb2, kDown}));
  agent_.On(kPath, Reply{.body = Body({kWeb2, kDown}), .waits = true});
  terminal_.stdout_is_terminal = true;
  EXPECT_EQ(Run("services --watch --timeout=10s --color=never"), ExitCode::kTimedOut);
  EXPECT_TRUE(HasPart(out_, "2 instances: 1 up, 1 down\x1b[K\nSERVICE"));
}

TEST_F(ServicesTest, OtherCommandsHaveNoAddresses) {
  EXPECT_EQ(Run("members -o address"), ExitCode::kUsage);
}

using DeregisterTest = CommandTest;

TEST_F(DeregisterTest, RemovesAServiceOfThisHost) {
  agent_.On("DELETE /v1/services/web%3A8080", ServiceRow("web", "web-1", "up"));
  agent_.On("DELETE /v1/services/web%3A8080", Refusal(404, "no service", "GET /v1/services"));
  EXPECT_EQ(OutputOf("deregister web:8080"), "web:8080 removed\n");
  EXPECT_EQ(Run("deregister web:8080"), ExitCode::kNoMatch);
  EXPECT_TRUE(HasPart(err_, "try: 'muster services'"));
}

TEST_F(DeregisterTest, RetiresAServiceWhoseInstanceIsNoLongerListed) {
  agent_.On("DELETE /v1/services/web%3A8080", Refusal(404, "no service", "GET /v1/services"));
  agent_.On("POST /v1/services/web/retire", R"({"service":"web"})");
  const std::string retired = "web is retired, so its absence raises no alert\n";
  EXPECT_EQ(OutputOf("deregister web --retire"), retired);
  EXPECT_EQ(agent_.requests().size(), 1u);
  EXPECT_EQ(OutputOf("deregister web:8080 --retire"), retired);
}

}  // namespace
}  // namespace muster::cli
