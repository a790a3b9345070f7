#include "src/api/offer/zones.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "src/api/requests/doctor.h"
#include "src/api/requests/metrics.h"
#include "src/api/zones/census.h"
#include "tests/unit/api/fakes.h"

// Tests the detection of a lost zone, and how the API reports it.

namespace muster::api {
namespace {

class LostZones : public testing::Test, protected ServiceHarness {
 protected:
  static constexpr int64_t kMorning = 7 * 3600 + 35 * 60;  // 07:35:00
  static constexpr char kAms[] =
      "zone ams: all 3 members failed at 07:35:22 UTC; its network link or its power may be down";

  // This agent and n2 are in the zone "fra".
  LostZones() {
    backend.status_view.tolerance = Duration::Seconds(4);
    backend.status_view.join = core::JoinState::kJoined;
    backend.members[0].tags = {{"zone", "fra"}};
    Add("fra", wire::State::kAlive, 0, wire::Reason::kNone);
  }
  FakeMember& Add(const std::string& zone, wire::State state, int64_t second, wire::Reason reason) {
    FakeMember& member = backend.AddMember("n" + std::to_string(backend.members.size() + 1));
    if (!zone.empty()) member.tags = {{"zone", zone}};
    member.state = state;
    member.since_us = (kMorning + second) * 1'000'000;
    member.reason = reason;
    return member;
  }
  void Fail(const std::string& zone, const std::vector<int64_t>& seconds,
            wire::Reason reason = wire::Reason::kHostUnreachable) {
    for (const int64_t second : seconds) Add(zone, wire::State::kFailed, second, reason);
  }
  // Returns one line for each lost zone.
  std::string Found() const {
    std::string text;
    for (const LostZone& lost : FindLostZones(backend, backend.status())) {
      text += (text.empty() ? "" : "\n") + lost.Finding();
    }
    return text;
  }
  CheckAnswer Check(const std::string& name) const {
    for (const CheckAnswer& check : Diagnose(backend, {}, {}).checks) {
      if (check.name == name) return check;
    }
    return {};
  }
  Json Why(const std::string& name) {
    const ExchangePtr sent = Get("/v1/members/" + name + "/why");
    const auto done = backend.inquiry.questions.back().second;
    done({});
    return sent->body();
  }
  bool HasSample(const std::string& line) const {
    return MetricsText(backend, {}, {}).contains("\n" + line + "\n");
  }
};

TEST_F(LostZones, AZoneIsLostOnlyIfAllItsMembersFailTogether) {
  Fail("ams", {20, 22, 21});
  EXPECT_EQ(Found(), kAms);
  for (const wire::State state : {wire::State::kAlive, wire::State::kSuspect}) {
    backend.members.back().state = state;
    EXPECT_EQ(Found(), "");
  }
}

TEST_F(LostZones, SingleScatteredOrPlannedFailuresAreNotAZoneLoss) {
  Fail("", {0, 0, 0});
  Fail("one", {0});
  Fail("apart", {-7200, -3600, 0});
  Fail("late", {0, 1, 62});
  Fail("planned", {0, 0}, wire::Reason::kNotBack);
  Fail("outlived", {0, 0});
  Add("outlived", wire::State::kLeft, 30, wire::Reason::kLeft);
  Fail("resting", {0, 0});
  Add("resting", wire::State::kAway, 30, wire::Reason::kNone);
  EXPECT_EQ(Found(), "");
}

TEST_F(LostZones, TheLocalZoneIsNeverReportedAsLost) {
  backend.members[0].state = backend.members[1].state = wire::State::kAway;
  Fail("fra", {0, 0});
  EXPECT_EQ(Found(), "");
}

TEST_F(LostZones, ALongerToleranceWidensTheWindowForAZoneLoss) {
  Fail("ams", {0, 150});
  EXPECT_EQ(Found(), "");
  backend.status_view.tolerance = Duration::Seconds(60);
  EXPECT_TRUE(Found().starts_with("zone ams: all 2 members failed at 07:37:30 UTC")) << Found();
}

TEST_F(LostZones, MembersThatHaveLeftDoNotChangeTheReportOfALostZone) {
  Fail("ams", {20, 22, 21});
  Add("ams", wire::State::kLeft, -100, wire::Reason::kLeft);
  Add("ams", wire::State::kLeft, 500, wire::Reason::kForced);
  Add("ams", wire::State::kPruned, 500, wire::Reason::kLeft);
  EXPECT_EQ(Found(), kAms);
}

TEST_F(LostZones, AnEarlierFailureOrAnAbsenceDoesNotHideTheLoss) {
  Fail("ams", {20, 22});
  FakeMember& other = Add("ams", wire::State::kFailed, -3600, wire::Reason::kProcessGone);
  const std::string finding =
      "zone ams: its last 2 live members failed at 07:35:22 UTC; its network link or its power may "
      "be down";
  EXPECT_EQ(Found(), finding);
  other.state = wire::State::kAway;
  other.reason = wire::Reason::kNone;
  EXPECT_EQ(Found(), finding);
  other.state = wire::State::kFailed;
  other.reason = wire::Reason::kNotBack;
  other.since_us = (kMorning + 3600) * 1'000'000;
  EXPECT_EQ(Found(), finding);
}

TEST_F(LostZones, TheSuggestedCauseFollowsTheFailureReasonsOfTheMembers) {
  Fail("a", {0}, wire::Reason::kProcessGone);
  Fail("a", {0}, wire::Reason::kProcessFrozen);
  Fail("b", {0}, wire::Reason::kProcessGone);
  Fail("b", {0});
  Fail("c", {0, 0}, wire::Reason::kLossy);
  EXPECT_EQ(
      Found(),
      "zone a: all 2 members failed at 07:35:00 UTC; its hosts are reachable, but their agents do "
      "not respond\nzone b: all 2 members failed at 07:35:00 UTC; only 1 of its hosts can still be "
      "reached\nzone c: all 2 members failed at 07:35:00 UTC; its network link may be losing "
      "packets");
}

TEST_F(LostZones, TheLocalLinkIsSuspectedIfAllOtherZonesFailTogether) {
  Fail("ams", {0, 0});
  Fail("lon", {1, 1});
  const auto whys = [this] {
    std::vector<std::string> texts;
    for (const LostZone& lost : FindLostZones(backend, backend.status())) texts.push_back(lost.why);
    return texts;
  };
  using Texts = std::vector<std::string>;
  EXPECT_EQ(
      whys(),
      Texts(2, "no other zone responds, so the network link of this agent's zone may be down"));
  Add("par", wire::State::kAlive, 0, wire::Reason::kNone);
  EXPECT_EQ(whys(), Texts(2, "its network link or its power may be down"));
}

TEST_F(LostZones, AnIsolatedAgentReportsNoLostZone) {
  Fail("ams", {20, 22, 21});
  backend.status_view.own.is_isolated = true;
  EXPECT_EQ(Found(), "");
  EXPECT_EQ(Check("zones").result, "skipped");
}

TEST_F(LostZones, StatusShowsTheLocalZoneAndTheLostZones) {
  EXPECT_EQ(Get("/v1/status")->body()["zone"], "fra");
  EXPECT_FALSE(Get("/v1/status")->body().contains("lost_zones"));
  Fail("ams", {20, 22, 21});
  EXPECT_EQ(DumpJson(Get("/v1/status")->body()["lost_zones"]),
            R"([{"zone":"ams","members":3,"since":"1970-01-01T07:35:22.000Z","finding":")" +
                std::string(kAms) + "\"}]");
}

TEST_F(LostZones, DoctorCountsLiveMembersWithoutAZone) {
  Fail("", {-3600});
  EXPECT_EQ(Check("zones").finding, "members are up in fra");
  Add("", wire::State::kAlive, 0, wire::Reason::kNone);
  EXPECT_EQ(Check("zones").finding, "members are up in fra; note: no zone is set on 1 member");
}

TEST_F(LostZones, DoctorReportsALostZoneInOnlyOneCheck) {
  Fail("old", {-3600});
  EXPECT_EQ(Check("zones").finding, "members are up in fra; note: no member is up in old");
  backend.members.pop_back();
  Fail("ams", {20, 22, 21});
  backend.doubt_now = {"3 of 5 members failed at once", "look", {}};
  EXPECT_EQ(Check("zones").result, "wrong");
  EXPECT_EQ(Check("zones").finding, kAms);
  EXPECT_EQ(Check("cluster").finding, "this agent sees 1 other live member");
  Fail("", {22});
  EXPECT_NE(Check("cluster").finding.find("failed at once"), std::string::npos);
  for (const char* zone : {"b", "c", "d", "e"}) Fail(zone, {0, 0});
  EXPECT_TRUE(Check("zones").finding.ends_with(". Also lost: d, e")) << Check("zones").finding;
}

TEST_F(LostZones, WhyNamesTheZoneUnlessTheMemberHasACauseOfItsOwn) {
  Fail("ams", {20, 22, 21});
  const Json why = Why("n3");
  EXPECT_EQ(why["cause"], "n3 failed together with the rest of " + std::string(kAms) + ".");
  EXPECT_EQ(why["lost_zone"]["finding"], kAms);
  EXPECT_FALSE(Why("n2").contains("lost_zone"));
  Fail("ams", {-3600}, wire::Reason::kProcessGone);
  const std::string cause = Why("n6")["cause"];
  EXPECT_TRUE(cause.starts_with("n6 failed because connections to")) << cause;
  EXPECT_NE(cause.find("Note: zone ams: its last 3 live members"), std::string::npos) << cause;
}

TEST_F(LostZones, MetricsEscapeZoneNames) {
  Fail("a\"b\\", {0, 0});
  Fail("\xff", {0});
  Fail("", {0});
  EXPECT_TRUE(HasSample(R"(muster_zone_members{zone="fra",status="alive"} 2)"));
  EXPECT_TRUE(HasSample(R"(muster_zone_members{zone="",status="failed"} 1)"));
  EXPECT_TRUE(HasSample(R"(muster_zone_members{zone="\\xff",status="failed"} 1)"));
  EXPECT_TRUE(HasSample(R"(muster_zone_lost{zone="a\"b\\"} 1)"));
  EXPECT_TRUE(HasSample(R"(muster_zone_lost{zone="fra"} 0)"));
}

TEST_F(LostZones, ZonesBeyondTheLabelLimitShareOneMetricLabel) {
  for (int zone = 1000; zone < 2000; ++zone) Fail("z" + std::to_string(zone), {0, 0});
  const std::string text = MetricsText(backend, {}, {});
  size_t series = 0;
  for (size_t at = 0; (at = text.find("\nmuster_zone_", at + 1)) != std::string::npos;) ++series;
  EXPECT_EQ(series, (kZoneLabelsMax + 1) * 7);
  EXPECT_TRUE(HasSample(R"x(muster_zone_lost{zone="(other)"} 937)x"));
  EXPECT_TRUE(HasSample(R"x(muster_zone_members{zone="(other)",status="failed"} 1874)x"));
}

}  // namespace
}  // namespace muster::api
