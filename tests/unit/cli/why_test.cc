#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

class WhyTest : public CommandTest {
 protected:
  WhyTest() {
    agent_.On("GET /v1/services", R"({"services":[]})");
    agent_.On(
        "GET /v1/members/db-2/why",
        R"({"name":"db-2","status":"failed","cause":"db-2 failed because its agent does not run.",)"
        R"("advice":"start it","verdicts":[{"time":"2026-11-20T11:59:57.000Z",)"
        R"("type":"member.failed","by":["web-1"],"reason":"process gone","unconfirmed":false}],)"
        R"("evidence":[{"from":{"name":"web-1"},"role":"accuser",)"
        R"("began":"2026-11-20T11:59:53.000Z","last_answer":null,"outcome":"failed",)"
        R"("paths":[{"path":"udp","via":null,"result":"no answer","probes":14},)"
        R"({"path":"udp","via":"web-3","result":"no answer","probes":1},)"
        R"({"path":"udp","via":"web-4","result":"relay silent","probes":1},)"
        R"({"path":"tcp","via":null,"result":"refused","probes":4}],)"
        R"("votes":{"silent":2,"reached":1,"unsure":0,"missing":0},"reached_by":["web-5"]},)"
        R"({"from":{"name":"web-9"},"began":"2026-11-20T10:00:00.000Z","outcome":"refuted",)"
        R"("paths":[],"votes":null}],)"
        R"("missing":[{"name":"web-7","status":"failed"}]})");
  }
};

TEST_F(WhyTest, BeginsWithTheCause) {
  EXPECT_EQ(OutputOf("why db-2"),
            "db-2 failed because its agent does not run.\n"
            "Try: start it\n"
            "\n"
            "TIME (UTC)           WHAT    BY     REASON\n"
            "2026-11-20 11:59:57  failed  web-1  process gone\n"
            "\n"
            "TRIED BY  OUTAGE BEGAN  LAST RESPONSE  OUTCOME  UDP            TCP         "
            "INDIRECT PROBES                        VOTES\n"
            "web-1     11:59:53Z     -              failed   14x no answer  4x refused  "
            "no answer: web-3; relay silent: web-4  2 got no response, 1 reached it (web-5)\n"
            "Use -o wide to include earlier outages.\n"
            "No evidence from web-7 (failed), which reported the failure: its probe results are "
            "not available\n");
}

TEST_F(WhyTest, WideShowsEarlierSilences) {
  EXPECT_TRUE(HasPart(OutputOf("why db-2 -o wide"),
                      "web-9     10:00:00Z     -              refuted  not tried"));
}

}  // namespace
}  // namespace muster::cli
