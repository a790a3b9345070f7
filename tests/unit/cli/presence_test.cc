#include <string>
#include <vector>

#include "src/cli/show/cells.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kRow[] =
    R"({"name":"web-1","id":"0f3a5c77e1d24b6f8a90b1c2d3e4f506","address":"10.0.1.11:7946",)"
    R"("incarnation":"50331649","tags":{"role":"web"},"agent":"0.1.0",)"
    R"("created":"2026-11-20T10:00:00.000Z","refreshed":"2026-11-20T11:59:40.000Z",)"
    R"("expires":"2026-11-20T12:59:40.000Z","age_ms":20000,"status":"alive","self":true})";
constexpr char kDeadRow[] =
    R"({"name":"web-\u001b9","id":"22222222222222222222222222222222","address":"10.0.1.19:7946",)"
    R"("incarnation":"16777217","tags":{},"agent":"0.1.0","created":null,)"
    R"("refreshed":"2026-11-20T11:20:00.000Z","expires":"2026-11-20T12:20:00.000Z",)"
    R"("age_ms":2400000,"status":"unknown","self":false})";

std::string PresenceOf(const std::vector<std::string>& rows) {
  std::string list;
  for (const std::string& row : rows) list += (list.empty() ? "" : ",") + row;
  return R"({"store":{"kind":"redis","url":"redis://10.0.0.9:6379/0","state":"ok","error":null,)"
         R"("since":"2026-11-20T11:48:00.000Z","rows":2},"rows":[)" +
         list + "]}";
}

using PresenceListTest = CommandTest;

TEST_F(PresenceListTest, ATableAndHowTheStoreIs) {
  agent_.On("GET /v1/presence", PresenceOf({kRow, kDeadRow}));
  EXPECT_EQ(OutputOf("presence list"),
            "NAME       ADDRESS         AGE  EXPIRES  STATUS   TAGS\n"
            "web-1 *    10.0.1.11:7946  20s  59m      alive    role=web\n"
            "web-\\x1b9  10.0.1.19:7946  40m  20m      unknown\n"
            "2 records in redis://10.0.0.9:6379/0: ok for 12m     * this agent\n");
  EXPECT_EQ(Run("presence list --no-headers"), ExitCode::kOk);
  EXPECT_TRUE(out_.starts_with("web-1 *")) << out_;
  EXPECT_EQ(out_.find(" records in "), std::string::npos) << out_;
}

TEST_F(PresenceListTest, WideSaysWhoWroteTheRow) {
  agent_.On("GET /v1/presence", PresenceOf({kRow, kDeadRow}));
  EXPECT_EQ(Run("presence list -o wide"), ExitCode::kOk);
  for (const char* text : {"CREATED", "2h ago", "INCARNATION", " 50331649 ",
                           "0f3a5c77e1d24b6f8a90b1c2d3e4f506", "role=web"}) {
    EXPECT_TRUE(HasPart(out_, text));
  }
}

TEST_F(PresenceListTest, OtherFormats) {
  const std::string answer = PresenceOf({kRow, kDeadRow});
  agent_.On("GET /v1/presence", answer);
  EXPECT_EQ(OutputOf("presence list -o json"), answer + "\n");
  EXPECT_EQ(Run("presence list -o jsonl"), ExitCode::kOk);
  EXPECT_TRUE(out_.starts_with(std::string(kRow) + "\n{\"name\":\"web-")) << out_;
  EXPECT_EQ(OutputOf("presence list -o name"), "web-1\nweb-\\x1b9\n");
}

TEST_F(PresenceListTest, AnEmptyStoreIsNoMistake) {
  agent_.On("GET /v1/presence", PresenceOf({}));
  EXPECT_EQ(OutputOf("presence list"), "0 records in redis://10.0.0.9:6379/0: ok for 12m\n");
}

TEST_F(PresenceListTest, WhatIsNoListIsAFailure) {
  agent_.On("GET /v1/presence", R"({"rows":7})");
  EXPECT_EQ(Run("presence list"), ExitCode::kError);
  EXPECT_TRUE(HasPart(err_, "cannot parse the response"));
}

using PresencePurgeTest = CommandTest;

TEST_F(PresencePurgeTest, SaysWhatWasRemoved) {
  const std::string one = R"({"removed":1,"rows":[{"name":"web-9","status":"unknown"}]})";
  agent_.On("DELETE /v1/presence/web-9", one);
  EXPECT_EQ(OutputOf("presence purge web-9"), "web-9: 1 record removed\n");
  EXPECT_EQ(err_, "");
  agent_.On("DELETE /v1/presence/web%2F8", R"({"removed":2,"rows":[]})");
  EXPECT_EQ(OutputOf("presence purge web/8"), "web/8: 2 records removed\n");
  EXPECT_EQ(OutputOf("presence purge web-9 -o json"), one + "\n");
  EXPECT_EQ(OutputOf("presence purge web-9 -o name"), "web-9\n");
}

TEST_F(PresencePurgeTest, ALiveHostComesBackAndThatIsSaid) {
  agent_.On("DELETE /v1/presence/web-1",
            R"({"removed":1,"rows":[{"name":"web-1","status":"alive"}]})");
  EXPECT_EQ(OutputOf("presence purge web-1"), "web-1: 1 record removed\n");
  EXPECT_EQ(err_, "web-1 is alive, so its agent will recreate the record within 30 s\n");
}

TEST(StoreState, WhatIsUnknownIsLeftOut) {
  api::StoreAnswer store;
  store.kind = "redis";
  EXPECT_EQ(FormatStore(store, 0), "redis");
  store.state = "starting";
  EXPECT_EQ(FormatStore(store, 0), "redis: starting");
  store.kind = "none";
  EXPECT_EQ(FormatStore(store, 0), "none");
}

TEST(StoreState, TheStoreIsNamedOnce) {
  api::StoreAnswer store;
  store.kind = "redis";
  store.url = "redis://u:***@h:6379/0";
  store.state = "failing";
  store.error = "redis://u:***@h:6379/0: cannot connect: h: connection refused";
  EXPECT_EQ(FormatStore(store, 0),
            "redis://u:***@h:6379/0: failing: cannot connect: h: connection refused");
  store.error = "cannot open /x: no such file";
  EXPECT_EQ(FormatStore(store, 0), "redis://u:***@h:6379/0: failing: cannot open /x: no such file");
}

}  // namespace
}  // namespace muster::cli
