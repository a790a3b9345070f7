#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

using CursorsTest = CommandTest;

TEST_F(CursorsTest, ListShowsReadersAndExpiry) {
  const std::string job = R"({"name":"job-1","after":"3-7","readers":0,)"
                          R"("last_read":"2026-11-20T11:59:57.000Z",)"
                          R"("expires":"2026-11-20T12:00:09.000Z"})";
  const std::string web = R"({"name":"web","after":"3-9","readers":2,)"
                          R"("last_read":"2026-11-20T12:00:00.000Z","expires":null})";
  agent_.On("GET /v1/cursors", R"({"cursors":[)" + job + "," + web + "]}");
  EXPECT_EQ(OutputOf("cursors list"),
            "NAME   AFTER  READERS  LAST READ  EXPIRES\n"
            "job-1  3-7    0        3s ago     9s\n"
            "web    3-9    2        now        -\n"
            "2 cursors\n");
  EXPECT_EQ(OutputOf("cursors list -o jsonl"), job + "\n" + web + "\n");
  EXPECT_EQ(OutputOf("cursors list * -o name"), "job-1\nweb\n");
  EXPECT_EQ(agent_.requests().back(), "GET /v1/cursors?name=%2A");
}

TEST_F(CursorsTest, RemoveReportsCursorsThatAreStillInUse) {
  agent_.On("DELETE /v1/cursors/job-%2A", R"({"removed":["job-1","job-2"],"in_use":["job-3"]})");
  EXPECT_EQ(OutputOf("cursors remove job-*"), "2 cursors removed\n");
  EXPECT_EQ(err_, "the cursor 'job-3' was not removed, because it is in use\n");
  EXPECT_EQ(OutputOf("cursors remove job-* -o name"), "job-1\njob-2\n");
}

}  // namespace
}  // namespace muster::cli
