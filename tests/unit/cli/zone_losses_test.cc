#include "src/api/incidents/zone_losses.h"

#include <algorithm>
#include <string>
#include <vector>

#include "tests/unit/cli/fake_agent.h"

// Tests how `muster history` and `muster status` report a lost zone.

namespace muster::cli {
namespace {

// A member's zone is its name without the last character. This agent is in zone "own".
class ZoneHistory : public CommandTest {
 protected:
  static constexpr int64_t kStart = 1'795'175'000;  // 2026-11-20T11:43:20Z
  static constexpr char kLost[] =
      "zone ams: all 2 members failed; its network link or its power may be down";

  static api::StringMap TagsOf(const std::string& name) {
    return {{"zone", name.substr(0, name.size() - 1)}};
  }
  api::EventAnswer& At(int second, const std::string& type) {
    api::EventAnswer& event = events_.emplace_back();
    event.id = "3-" + std::to_string(events_.size());
    event.time = api::FormatTime((kStart + second) * 1'000'000);
    event.type = type;
    return event;
  }
  void Change(int second, const std::string& name, const std::string& type, const std::string& from,
              const std::string& to, const std::string& reason = "") {
    api::EventAnswer& event = At(second, "member." + type);
    event.member = api::EventMember{name, "id-" + name, {}, TagsOf(name)};
    event.from = from;
    event.to = to;
    event.reason = reason;
  }
  void Fail(int second, const std::string& name) {
    Change(second, name, "failed", "suspect", "failed", "host unreachable");
  }
  void Return(int second, const std::string& name) {
    Change(second, name, "returned", "failed", "alive");
  }
  void IsUpNow(const std::string& name) {
    api::MemberAnswer& member = members_.members.emplace_back();
    member.id = "id-" + name;
    member.status = "alive";
    member.tags = TagsOf(name);
  }
  static std::string TextOf(const std::vector<api::EventAnswer>& events) {
    return api::DumpJson(api::ToJson(events));
  }
  std::string History(const std::string& flags = "") {
    agent_.On("GET /v1/status", R"({"zone":"own","tolerance_ms":4000,"members":{"alive":50}})");
    agent_.On("GET /v1/members", api::DumpJson(api::ToJson(members_)));
    agent_.On("GET /v1/history", TextOf(events_));
    return OutputOf("history --no-headers" + flags);
  }
  size_t Losses() const { return FindZoneLosses(events_, members_.members, {}).losses.size(); }

  std::vector<api::EventAnswer> events_;
  api::MembersAnswer members_;
};

TEST_F(ZoneHistory, TheLossAndTheRecoveryAreOneIncident) {
  Change(0, "ams1", "suspected", "alive", "suspect");
  Fail(4, "ams1");
  Fail(15, "ams2");
  Return(40, "ams1");
  EXPECT_TRUE(History().ends_with(std::string(kLost) + "; not recovered: ams2\n")) << out_;
  Return(41, "ams2");
  EXPECT_EQ(History(), "2026-11-20T11:43:20Z  FAILURE  41s  -  " + std::string(kLost) + "\n");
  EXPECT_TRUE(HasPart(History(" -o wide"), "all 2 members failed (ams1, ams2); its network link"));
}

TEST_F(ZoneHistory, RepeatedAndSimultaneousLossesAreListedSeparately) {
  for (const int second : {0, 30}) {
    for (const char* name : {"ams1", "lon1", "ams2", "lon2", "par1"}) Fail(second, name);
    for (const char* name : {"ams1", "lon1", "ams2", "lon2", "par1"}) Return(second + 10, name);
  }
  IsUpNow("par2");
  const std::string text = History();
  EXPECT_EQ(std::ranges::count(text, '\n'), 6) << text;
  EXPECT_TRUE(HasPart(text, "par1 failed: the host is down"));
  EXPECT_EQ(Losses(), 4u);
}

TEST_F(ZoneHistory, AZoneIsNotLostIfOneOfItsMembersWasUpAtTheTime) {
  Fail(0, "ams1");
  Fail(0, "ams2");
  EXPECT_EQ(Losses(), 1u);
  const std::vector<api::EventAnswer> failures = events_;
  Change(100, "ams3", "joined", "", "alive");
  EXPECT_EQ(Losses(), 1u) << "it came later";
  events_ = failures;
  Change(100, "ams3", "left", "alive", "left", "left by itself");
  EXPECT_EQ(Losses(), 0u);
  events_ = failures;
  At(100, "self.started");
  Change(101, "ams3", "joined", "", "alive");
  EXPECT_EQ(Losses(), 0u) << "this agent only met it again";
  events_ = failures;
  IsUpNow("ams3");
  EXPECT_EQ(Losses(), 0u);
}

TEST_F(ZoneHistory, FailuresFarApartInTimeAreNotAZoneLoss) {
  Fail(0, "ams1");
  Fail(600, "ams2");
  EXPECT_EQ(Losses(), 0u);
}

TEST_F(ZoneHistory, AnIsolatedAgentReportsNoLostZone) {
  At(0, "self.isolated").isolated = true;
  Fail(6, "ams1");
  Fail(6, "ams2");
  EXPECT_EQ(Losses(), 0u);
}

TEST_F(ZoneHistory, TheHistoryOfOneMemberNamesTheLossToo) {
  Fail(0, "ams1");
  agent_.On("GET /v1/history?name=ams1", TextOf(events_));
  Fail(0, "ams2");
  EXPECT_TRUE(HasPart(History(" ams1"), kLost));
}

TEST_F(ZoneHistory, ControlCharactersInAZoneNameAreEscaped) {
  Fail(0,
       "\x1b"
       "1");
  Fail(0,
       "\x1b"
       "2");
  EXPECT_TRUE(HasPart(History(), "zone \\x1b: all 2"));
}

using ZoneStatus = CommandTest;

std::string StatusWithLostZones(int zones, int failed) {
  api::StatusAnswer status;
  status.ready = true;
  status.zone = "fr\x1b";
  status.members = {{"alive", 2}, {"failed", failed}};
  status.agreement.peers = status.agreement.agreeing = 1;
  status.warning = "most failed; look";
  status.remark = "most failed";
  status.lost_zones = std::vector<api::LostZoneAnswer>(zones, {"a", 3, "", "zone \x1b: lost"});
  return api::DumpJson(api::ToJson(status));
}

TEST_F(ZoneStatus, ALostZoneReplacesTheMassFailureNote) {
  agent_.On("GET /v1/status", StatusWithLostZones(1, 3));
  EXPECT_TRUE(HasPart(OutputOf("status"), "Zone       fr\\x1b\n"));
  EXPECT_TRUE(HasPart(out_, "Lost       zone \\x1b: lost\n"));
  EXPECT_EQ(OutputOf("status --check"), "ok: 1 of 1 peers agree; note: zone \\x1b: lost\n");
}

TEST_F(ZoneStatus, TheMassFailureNoteStaysIfOtherMembersFailedToo) {
  agent_.On("GET /v1/status", StatusWithLostZones(7, 22));
  EXPECT_TRUE(HasPart(OutputOf("status --check"), "note: most failed; note: zone"));
  EXPECT_TRUE(HasPart(out_, "note: 2 more lost zones;"));
}

}  // namespace
}  // namespace muster::cli
