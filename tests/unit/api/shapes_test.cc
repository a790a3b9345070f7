#include "src/api/offer/shapes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/offer/lookup.h"
#include "src/model/json_text.h"
#include "src/model/names.h"
#include "src/wire/codec.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

TEST(Shapes, TimesAreRfc3339InUtcWithMilliseconds) {
  EXPECT_EQ(FormatTime(0), "1970-01-01T00:00:00.000Z");
  EXPECT_EQ(FormatTime(1'795'176'000'250'999), "2026-11-20T12:00:00.250Z");
  EXPECT_EQ(FormatTime(-5), "1970-01-01T00:00:00.000Z");
}

TEST(Shapes, TimesEqualThoseOfAbseil) {
  for (int64_t us = 1; us < INT64_MAX / 2; us += us / 7 + 1) {
    ASSERT_EQ(FormatTime(us), absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMicros(us),
                                               absl::UTCTimeZone()));
  }
}

TEST(Shapes, TextWithoutATreeEqualsThatOfTheTree) {
  std::vector<std::string> texts = {"", "\u00e4\u20ac\U0001f600", std::string(1000, '\1')};
  for (int byte = 0; byte < 256; ++byte) {
    for (const size_t before : {0, 7, 8, 255, 256}) {
      texts.push_back(std::string(before, 'a') + static_cast<char>(byte) + "and \"more\" {");
    }
  }
  for (const std::string& text : texts) {
    UserEventAnswer answer;
    answer.from.name = text;
    answer.payload = text;
    if (text.size() % 2 == 0) answer.id = text;
    if (text.size() % 3 != 0) answer.retained = text.size() % 3 == 1;
    std::string json;
    model::AppendJson(answer, &json);
    ASSERT_EQ(json, DumpJson(ToJson(answer)));
  }
}

TEST(Shapes, Member) {
  FakeBackend backend;
  FakeMember& member = backend.AddMember("web-1");
  member.tags = {{"role", "web"}};
  member.rtt = Duration::Micros(416);
  member.health = 2;
  member.agent = "0.3.0 and what a later version adds";
  EXPECT_EQ(DumpJson(MemberShape(backend, backend.view(1), "web-1")),
            R"({"name":"web-1","id":"00000002000000000000000000000002",)"
            R"("address":"10.0.0.2:7946","status":"alive","incarnation":"50331649",)"
            R"("since":"1970-01-01T00:00:01.000Z","tags":{"role":"web"},"rtt_ms":0.416,)"
            R"("health":2,"self":false,"notes":[],"reason":"","unconfirmed":false,)"
            R"("agent":"0.3.0"})");
}

TEST(Shapes, AMemberOfWhichLittleIsKnown) {
  FakeBackend backend;
  FakeMember& member = backend.AddMember("");
  member.address = Address();
  member.state = wire::State::kFailed;
  const Json json = MemberShape(backend, backend.view(1), "~0000");
  EXPECT_TRUE(json["address"].is_null());
  EXPECT_TRUE(json["rtt_ms"].is_null());
  EXPECT_EQ(json["tags"], Json::object());
  EXPECT_EQ(json["status"], "failed");
}

TEST(Shapes, Status) {
  FakeBackend backend;
  backend.AddMember("n2").state = wire::State::kSuspect;
  StatusView& view = backend.status_view;
  view.address = backend.members[0].address;
  view.tolerance = Duration::Seconds(4);
  view.digest = 0x5e8c;
  view.agreement.peers = 4;
  view.agreement.differing = {{backend.members[1].id, TimePoint::FromMicros(2'000'000), true}};
  view.join = core::JoinState::kJoined;
  view.rejected[static_cast<size_t>(wire::Reject::kChecksum)] = 7;
  view.loop_lag.p99 = 0.91239;
  view.traffic.udp_bytes_in = uint64_t{1} << 60;
  backend.keys.now = {"on", "3f9a12bc", 2, 0, {}, {}};
  backend.keys.now.strangers = {{"10.0.0.9", "", "is not sealed", TimePoint::FromMicros(2), 3}};
  const Json json =
      ToJson(StatusShape(backend, {{"unix:/run/n1.sock"}}, TimePoint::FromMicros(3'000'000)));
  EXPECT_EQ(json["name"], "n1");
  EXPECT_EQ(json["id"], backend.members[0].id.ToHex());
  EXPECT_EQ(json["cluster"], "blue");
  EXPECT_EQ(json["version"], "0.1.0");
  EXPECT_EQ(json["started"], "1970-01-01T00:00:01.000Z");
  EXPECT_EQ(json["address"], "10.0.0.1:7946");
  EXPECT_EQ(DumpJson(json["api"]), R"(["unix:/run/n1.sock"])");
  EXPECT_EQ(json["profile"], "lan");
  EXPECT_EQ(json["tolerance_ms"], 4000);
  EXPECT_EQ(DumpJson(json["members"]),
            R"({"alive":1,"suspect":1,"away":0,"failed":0,"leaving":0,"left":0})");
  EXPECT_EQ(DumpJson(json["view"]),
            R"({"version":"18","digest":"0000000000005e8c","changed":"1970-01-01T00:00:03.000Z",)"
            R"("held":0})");
  EXPECT_EQ(DumpJson(json["agreement"]),
            R"({"peers":4,"agreeing":3,"differing":[{"name":"n2","since":)"
            R"("1970-01-01T00:00:02.000Z"}],"level":"none"})");
  EXPECT_EQ(json["ready"], true);
  EXPECT_EQ(DumpJson(json["join"]), R"({"state":"joined","last_error":null})");
  EXPECT_EQ(json["rejected"]["checksum"], 7);
  EXPECT_EQ(json["rejected"].size(), static_cast<size_t>(wire::kRejectCount - 1));
  EXPECT_EQ(DumpJson(json["loop_lag_ms"]), R"({"p50":0.0,"p99":0.912})");
  EXPECT_EQ(json["traffic"]["udp_bytes_in"], "1152921504606846976");
  EXPECT_EQ(json["traffic"].size(), 6u);
  EXPECT_EQ(DumpJson(json["encryption"]),
            R"({"mode":"on","key":"3f9a12bc","keys":2,"plain_members":0,"error":null,)"
            R"("strangers":[{"address":"10.0.0.9","key":null,"advice":"is not sealed",)"
            R"("last":"1970-01-01T00:00:00.000Z","count":"3"}]})");
  EXPECT_TRUE(json["store"].is_object());
}

TEST(Shapes, MemberEvents) {
  FakeBackend backend;
  backend.AddMember("n2");
  core::RecordPool pool;
  wire::Attributes attributes;
  attributes.name = "web-2";
  attributes.address = Address::V4(0x0a000102, 7946);
  core::Event event;
  event.type = core::EventType::kMemberFailed;
  event.member = HostId{7, 7};
  event.record = pool.Intern(event.member, attributes);
  event.from = wire::State::kSuspect;
  event.to = wire::State::kFailed;
  event.incarnation = Incarnation::Of(3, 1);
  event.reason = wire::Reason::kNoAnswer;
  event.version = 18;
  event.batch = 12;
  EventAnswer failed = EventShape(backend, event, {"n2"});
  failed.id = "3-118";
  failed.time = FormatTime(2'000'000);
  EXPECT_EQ(DumpJson(ToJson(failed)),
            R"({"id":"3-118","time":"1970-01-01T00:00:02.000Z","type":"member.failed",)"
            R"("member":{"name":"web-2","id":"00000000000000070000000000000007",)"
            R"("address":"10.0.1.2:7946","tags":{}},"from":"suspect","to":"failed",)"
            R"("incarnation":"50331649","by":["n2"],"reason":"no answer","batch":"12",)"
            R"("version":"18"})");
  event.type = core::EventType::kMemberJoined;
  const Json joined = ToJson(EventShape(backend, event, {}));
  EXPECT_TRUE(joined["from"].is_null());
  EXPECT_EQ(joined["by"], Json::array());
}

TEST(Accusers, AreFoundByTheBeginningOfTheirId) {
  FakeBackend backend;
  backend.AddMember("n2");
  Accusers accusers(&backend);
  EXPECT_EQ(accusers.NamesOf(2), std::vector<std::string>{"n2"});
  EXPECT_EQ(accusers.NamesOf(0), std::vector<std::string>());
  EXPECT_EQ(accusers.NamesOf(3), std::vector<std::string>());
  backend.AddMember("n3");
  EXPECT_EQ(accusers.NamesOf(3), std::vector<std::string>{"n3"});
  // A removal moves the last member into the gap.
  std::swap(backend.members[1], backend.members[2]);
  backend.members.pop_back();
  ++backend.table_version;
  EXPECT_EQ(accusers.NamesOf(2), std::vector<std::string>());
  EXPECT_EQ(accusers.NamesOf(3), std::vector<std::string>{"n3"});
}

TEST(Shapes, EventsAboutThisAgent) {
  FakeBackend backend;
  core::Event event;
  event.value = 1;
  event.type = core::EventType::kSelfIsolated;
  EXPECT_EQ(ToJson(EventShape(backend, event, {}))["isolated"], true);
  event.type = core::EventType::kAgreement;
  EXPECT_EQ(ToJson(EventShape(backend, event, {}))["agreeing"], true);
  event.type = core::EventType::kSelfHealth;
  EXPECT_EQ(ToJson(EventShape(backend, event, {}))["health"], 1);
  event.type = core::EventType::kConflict;
  event.detail = "two parties are named n1";
  EXPECT_EQ(ToJson(EventShape(backend, event, {}))["reason"], event.detail);
}

TEST(Shapes, TheModelListsEachNameOfTheCore) {
  std::vector<std::string> statuses;
  for (const wire::State state : kShownStates) statuses.emplace_back(wire::StateName(state));
  EXPECT_TRUE(std::ranges::equal(statuses, model::kMemberStatuses));
  for (auto i = static_cast<int>(core::EventType::kMemberJoined);
       i <= static_cast<int>(core::EventType::kClusterMerged); ++i) {
    const auto type = static_cast<core::EventType>(i);
    const std::string name = core::EventTypeName(type);
    const auto is_it = [&name](const model::EventType& each) {
      return name == each.name && each.in_agent && each.in_library;
    };
    EXPECT_EQ(std::ranges::any_of(model::kEventTypes, is_it), IsPublic(type)) << name;
  }
}

TEST(Shapes, InternalEventsAreNotPublic) {
  for (const core::EventType type :
       {core::EventType::kRefutedSelf, core::EventType::kEpochRaised, core::EventType::kJoinTried,
        core::EventType::kSeedsWanted, core::EventType::kLeaveDone, core::EventType::kPingDone,
        core::EventType::kStopConflict, core::EventType::kStopRefused,
        core::EventType::kStopEvicted, core::EventType::kVerdictHeld}) {
    EXPECT_FALSE(IsPublic(type)) << core::EventTypeName(type);
  }
  EXPECT_TRUE(IsPublic(core::EventType::kMemberReaped));
  EXPECT_TRUE(IsPublic(core::EventType::kAgreement));
}

}  // namespace
}  // namespace muster::api
