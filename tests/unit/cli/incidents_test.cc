#include "src/api/incidents/incidents.h"

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

namespace muster::cli {
namespace {

using api::Incident;

class Incidents : public testing::Test {
 protected:
  // Something happens so many seconds after the first event.
  api::EventAnswer& At(int second, const std::string& type, const std::string& name = "") {
    api::EventAnswer& event = events_.emplace_back();
    event.id = "3-" + std::to_string(events_.size());
    event.time = api::FormatTime((kStart + second) * 1'000'000);
    event.type = type;
    if (!name.empty()) event.member = api::EventMember{name, "id of " + name, {}, {}};
    return event;
  }
  void Fail(int second, const std::string& name, const std::string& reason) {
    api::EventAnswer& event = At(second, "member.failed", name);
    event.from = "suspect";
    event.to = "failed";
    event.reason = reason;
    event.by = std::vector<std::string>{"web-1"};
  }
  // The service web:80 of a member.
  void ServiceAt(int second, const std::string& to, const std::string& from,
                 const std::string& name, const std::string& reason = "") {
    api::EventAnswer& event = At(second, "service." + to, name);
    event.service = api::EventService{"web", "10.0.0.1:80", {}};
    event.from = from;
    event.to = to;
    event.reason = reason;
  }
  // "BEGIN LENGTH: members what [missing] (why) by ...", one on each line.
  std::string Found(size_t cluster_size = 100) const {
    std::string text;
    for (const Incident& incident : FindIncidents(events_, cluster_size)) {
      text += std::to_string(incident.begin_us / 1'000'000 - kStart);
      if (incident.end == Incident::End::kKnown) {
        text += "+" + std::to_string((incident.end_us - incident.begin_us) / 1'000'000);
      }
      text += incident.end == Incident::End::kOpen      ? "+..."
              : incident.end == Incident::End::kUnknown ? "+?"
                                                        : "";
      text += ":" + List(incident.members) + " " + incident.what;
      if (!incident.missing.empty()) text += " [" + List(incident.missing) + " ]";
      if (!incident.why.empty()) text += " (" + incident.why + ")";
      if (!incident.by.empty()) text += " by" + List(incident.by);
      text += "\n";
    }
    return text;
  }
  static std::string List(const std::vector<std::string>& names) {
    std::string text;
    for (const std::string& name : names) text += " " + name;
    return text;
  }

  static constexpr int64_t kStart = 1'790'000'000;
  std::vector<api::EventAnswer> events_;
};

class DeploymentIncidents : public Incidents {
 protected:
  static constexpr char kStopped[] = "the application stopped with exit code 0";

  void Change(int second, int port, const char* version, const char* to, const char* from) {
    ServiceAt(second, to, from, "n1", std::string(to) == "down" ? kStopped : "");
    events_.back().service->address = "10.0.0.1:" + std::to_string(port);
    events_.back().service->tags = {{"v", version}};
  }
  void Stop(int second, int port, const char* version) {
    Change(second, port, version, "draining", "up");
    Change(second + 1, port, version, "down", "draining");
  }
};

TEST_F(DeploymentIncidents, ARestartIsOnePlannedIncidentWithItsDurationAndTags) {
  Stop(10, 80, "1");
  EXPECT_EQ(Found(), "11: web:80 on n1 stopped (the application stopped with exit code 0)\n");
  Change(23, 80, "2", "up", "down");
  EXPECT_EQ(Found(), "10+13: web:80 on n1 restarted in 13s (v=1 to v=2)\n");
  EXPECT_TRUE(FindIncidents(events_, 3)[0].is_planned);
  EXPECT_FALSE(FindIncidents(events_, 3)[0].is_failure);
}

TEST_F(DeploymentIncidents, EachInstanceOfARollingRestartHasItsOwnIncident) {
  Change(0, 80, "1", "up", "");
  Change(0, 81, "1", "up", "");
  Stop(10, 80, "1");
  Change(12, 80, "2", "up", "down");
  Stop(13, 81, "1");
  Change(15, 81, "2", "up", "down");
  EXPECT_EQ(Found(),
            "10+2: web:80 on n1 restarted in 2s (v=1 to v=2)\n"
            "13+2: web:81 on n1 restarted in 2s (v=1 to v=2)\n");
}

TEST_F(DeploymentIncidents, AReturnIntoMaintenanceAddsNoIncident) {
  Stop(10, 80, "1");
  Change(15, 80, "1", "draining", "down");
  Change(20, 80, "1", "up", "draining");
  EXPECT_EQ(Found(), "10+10: web:80 on n1 restarted in 10s\n");
}

TEST_F(DeploymentIncidents, ASuccessorOnAnotherPortCanStartBeforeOrAfterTheStop) {
  Change(0, 80, "1", "up", "");
  Change(100, 81, "2", "up", "");
  Stop(104, 80, "1");
  Stop(200, 81, "2");
  Change(203, 82, "3", "up", "");
  EXPECT_EQ(Found(),
            "100+5: web:80 on n1 stopped 5s after web:81 came up (v=1 to v=2)\n"
            "200+3: web:81 on n1 stopped, and web:82 came up 3s later (v=2 to v=3)\n");
}

TEST_F(DeploymentIncidents, InstancesThatStartedTogetherDoNotReplaceEachOther) {
  Change(0, 80, "a", "up", "");
  Change(1, 81, "b", "up", "");
  Stop(10, 80, "a");
  EXPECT_EQ(Found(), "11: web:80 on n1 stopped (the application stopped with exit code 0)\n");
}

TEST_F(DeploymentIncidents, ABrokenReleaseIsAStopAndAFailure) {
  Stop(10, 80, "1");
  ServiceAt(12, "down", "down", "n1", "the application failed with exit code 1");
  events_.back().service->tags = {{"v", "2"}};
  Change(30, 80, "1", "up", "down");
  EXPECT_EQ(Found(),
            "11: web:80 on n1 stopped (the application stopped with exit code 0)\n"
            "12+18: web:80 on n1 went down (the application failed with exit code 1; "
            "after a deployment: v=1 to v=2)\n");
}

TEST_F(DeploymentIncidents, AStopDuringMaintenanceKeepsTheOperatorsReason) {
  Stop(10, 80, "1");
  events_[0].reason = "maintenance: new disk";
  EXPECT_EQ(Found(),
            "11: web:80 on n1 stopped (maintenance: new disk; "
            "the application stopped with exit code 0)\n");
  Change(15, 80, "2", "draining", "down");
  Change(20, 80, "2", "up", "draining");
  EXPECT_EQ(Found(), "10+10: web:80 on n1 restarted in 10s (maintenance: new disk; v=1 to v=2)\n");
}

TEST_F(DeploymentIncidents, AStopForMaintenanceEndsWhenTheInstanceRunsFailsOrIsGone) {
  const std::function<void()> ends[] = {
      [this] { Change(911, 80, "1", "draining", "down"); },
      [this] { Change(911, 81, "1", "up", ""); },
      [this] { ServiceAt(911, "down", "down", "n1", "the application failed with exit code 1"); },
      [this] { ServiceAt(911, "down", "down", "n1", "it was removed"); },
      [this] { At(911, "member.left", "n1"); },
      [this] { At(911, "member.reaped", "n1"); }};
  for (const auto& end : ends) {
    events_.clear();
    Stop(10, 80, "1");
    events_[0].reason = "maintenance (all)";
    events_[1].reason = "connection refused";
    events_[1].service->failing = true;
    At(20, "member.left", "n2");
    At(30, "self.started").reason = "muster restart";
    EXPECT_TRUE(Found().starts_with("11+...: web:80 on n1 stopped")) << Found();
    end();
    EXPECT_TRUE(Found().starts_with("11+900: web:80 on n1 stopped")) << Found();
  }
}

TEST_F(Incidents, ServicesThatFailTogetherHaveAnIncidentEach) {
  ServiceAt(0, "down", "up", "n1", "HTTP status 503");
  ServiceAt(1, "down", "up", "n2", "HTTP status 503");
  ServiceAt(1, "down", "up", "n1", "HTTP status 503");
  events_.back().service->name = "shop";
  EXPECT_EQ(Found(),
            "0+...: web:80 on n1 web:80 on n2 went down (HTTP status 503)\n"
            "1+...: shop:80 on n1 went down (HTTP status 503)\n");
}

TEST_F(Incidents, ACrashLoopIsOneIncidentWithACount) {
  for (int second = 0; second < 120; second += 40) {
    ServiceAt(second, "down", "up", "n1", "connection refused");
    ServiceAt(second + 1, "up", "down", "n1");
  }
  ServiceAt(200, "down", "up", "n1", "connection refused");
  EXPECT_EQ(Found(),
            "0+81: web:80 on n1 went down 3 times (connection refused)\n"
            "200+...: web:80 on n1 went down (connection refused)\n");
}

TEST_F(Incidents, AnInstanceThatIsBrokenAgainAfterAStartPeriodContinuesItsIncident) {
  const auto change = [this](int second, const char* phase) {
    ServiceAt(second, "down", "down", "n1", "HTTP status 500");
    events_.back().type = "instance.changed";
    events_.back().service->phase = phase;
  };
  change(0, "broken");
  change(100, "starting");
  EXPECT_EQ(Found(), "0+100: web:80 on n1 went down (HTTP status 500)\n");
  change(190, "broken");
  EXPECT_EQ(Found(), "0+...: web:80 on n1 went down (HTTP status 500)\n");
}

TEST_F(Incidents, ARestartOfThisAgentIsNoFurtherOutageOfABrokenInstance) {
  ServiceAt(0, "down", "up", "n1", "connection refused");
  At(2, "self.started", "n1").last_ran = api::FormatTime((kStart + 1) * 1'000'000);
  ServiceAt(2, "down", "", "n1", "connection refused");
  events_.back().type = "instance.changed";
  EXPECT_TRUE(Found().starts_with("0+...: web:80 on n1 went down (connection refused)\n1+1:"))
      << Found();
}

TEST_F(Incidents, ACrashFromTheFirstSignToTheReturn) {
  At(0, "member.suspected", "db-2");
  Fail(4, "db-2", "process gone");
  At(41, "member.returned", "db-2");
  EXPECT_EQ(Found(),
            "0+41: db-2 failed (connections are refused: its agent is not running, or a firewall "
            "rejects them) by "
            "web-1\n");
}

TEST_F(Incidents, MembersThatFallTogetherShareALine) {
  for (const char* name : {"a", "b", "c"}) Fail(0, name, "host unreachable");
  Fail(3, "d", "host unreachable");
  Fail(3, "e", "process frozen");
  At(10, "member.returned", "a");
  At(11, "member.returned", "c");
  const std::string unreachable = " (the host is down or unreachable";
  const std::string frozen =
      "3+...: e failed (connections are accepted but get no response: its agent is frozen, or the "
      "host is down behind a proxy) by "
      "web-1\n";
  EXPECT_EQ(Found(), "0+...: a b c d failed together [ b d ]" + unreachable +
                         "; the cause may be a network partition or a shared outage) by web-1\n" +
                         frozen);
  At(20, "member.returned", "b");
  At(25, "member.returned", "d");
  EXPECT_EQ(Found(6),
            "0+25: a b c d failed together" + unreachable +
                "; this agent was probably on the smaller side of a network partition) by "
                "web-1\n" +
                frozen);
}

TEST_F(Incidents, AShortSilenceIsNoFailure) {
  At(0, "member.suspected", "a");
  At(3, "member.refuted", "a");
  EXPECT_EQ(Found(), "0+3: a did not respond, but recovered in time (not reported as failed)\n");
  At(9, "member.suspected", "b");
  EXPECT_NE(Found().find("9+...: b is not responding"), std::string::npos) << Found();
}

TEST_F(Incidents, WhatACutOffAgentShowsIsOneIncident) {
  At(0, "self.isolated", "n1").isolated = true;
  for (const char* name : {"a", "b"}) {
    At(2, "member.suspected", name);
    Fail(9, name, "host unreachable");
    events_.back().unconfirmed = true;
  }
  At(30, "self.isolated", "n1").isolated = false;
  for (const char* name : {"a", "b"}) At(31, "member.returned", name);
  EXPECT_EQ(Found(),
            "0+30: n1 (this agent) was isolated (it received nothing from the other members, so it "
            "showed all of them as failed)\n");
}

TEST_F(Incidents, NothingIsKnownWhileTheAgentDoesNotRun) {
  Fail(0, "a", "process gone");
  api::EventAnswer& started = At(60, "self.started", "n1");
  started.reason = "the host restarted";
  started.last_ran = api::FormatTime((kStart + 10) * 1'000'000);
  At(61, "member.joined", "a");
  At(61, "member.joined", "b");
  At(200, "member.joined", "c");
  EXPECT_EQ(Found(),
            "0+?: a failed (connections are refused: its agent is not running, or a firewall "
            "rejects them) by web-1\n"
            "10+50: n1 (this agent) was not running (the host restarted)\n"
            "200: c joined\n");
}

TEST_F(Incidents, AStopHasItsReason) {
  At(0, "self.stopped", "n1").reason = "it left the cluster";
  api::EventAnswer& started = At(60, "self.started", "n1");
  started.reason = "it had been stopped";
  started.last_ran = api::FormatTime(kStart * 1'000'000);
  api::EventAnswer& paused = At(100, "self.paused", "n1");
  paused.reason = "the host was suspended";
  paused.last_ran = api::FormatTime((kStart + 90) * 1'000'000);
  EXPECT_EQ(Found(),
            "0+60: n1 (this agent) was not running (it left the cluster)\n"
            "90+10: n1 (this agent) was paused (the host was suspended)\n");
}

TEST_F(Incidents, AProgramThatEndsWhileItsMemberIsWell) {
  ServiceAt(0, "down", "up", "a", "exit code 1");
  ServiceAt(1, "down", "up", "b", "exit code 1");
  EXPECT_EQ(Found(), "0+...: web:80 on a web:80 on b went down (exit code 1)\n");
  ServiceAt(9, "up", "down", "a");
  EXPECT_EQ(Found(), "0+...: web:80 on a web:80 on b went down [ web:80 on b ] (exit code 1)\n");
  ServiceAt(20, "up", "down", "b");
  EXPECT_EQ(Found(1), "0+20: web:80 on a web:80 on b went down (exit code 1)\n");
}

TEST_F(Incidents, AProgramThatIsStoppedOnPurpose) {
  ServiceAt(0, "draining", "up", "a");
  EXPECT_EQ(Found(), "0+...: web:80 on a is draining\n");
  ServiceAt(5, "down", "draining", "a", "exit code 0");
  ServiceAt(20, "up", "down", "a");
  ServiceAt(30, "draining", "up", "a");
  ServiceAt(40, "up", "draining", "a");
  ServiceAt(50, "down", "up", "a", "it was removed");
  EXPECT_EQ(Found(),
            "0+20: web:80 on a restarted in 20s\n"
            "30+10: web:80 on a was draining\n"
            "50: web:80 on a stopped (it was removed)\n");
}

TEST_F(Incidents, AnOutageOfAnInstanceEndsWhenItIsStopped) {
  ServiceAt(0, "down", "up", "a", "refused");
  ServiceAt(9, "down", "down", "a", "the application stopped with exit code 0");
  EXPECT_EQ(Found(),
            "0+9: web:80 on a went down (refused)\n"
            "9: web:80 on a stopped (the application stopped with exit code 0)\n");
}

TEST_F(Incidents, AProgramThatHasDoneItsWork) {
  ServiceAt(0, "down", "up", "a", "exit code 0");
  EXPECT_EQ(Found(), "0: web:80 on a stopped (exit code 0)\n");
}

TEST_F(Incidents, TheServicesOfAMemberThatFailsAddNothing) {
  ServiceAt(0, "up", "", "a");
  ServiceAt(1, "draining", "up", "a");
  Fail(9, "a", "process gone");
  ServiceAt(9, "down", "draining", "a", "the member failed");
  At(20, "member.returned", "a");
  ServiceAt(20, "up", "down", "a");
  EXPECT_EQ(Found(),
            "9+11: a failed (connections are refused: its agent is not running, or a firewall "
            "rejects them) by "
            "web-1\n");
}

// The history of one service does not say what happened to its members.
TEST_F(Incidents, AServiceThatFailsWithItsMember) {
  ServiceAt(9, "down", "up", "a", "the member failed");
  ServiceAt(20, "up", "down", "a");
  EXPECT_EQ(Found(), "9+11: web:80 on a went down (the member failed)\n");
}

TEST_F(Incidents, OtherChangesOfMembers) {
  At(0, "member.leaving", "a");
  At(1, "member.left", "a").reason = "left by itself";
  api::EventAnswer& forced = At(2, "member.left", "b");
  forced.from = "failed";
  forced.reason = "forced to leave";
  At(3, "member.restarted", "c");
  At(4, "member.updated", "c");
  At(5, "member.reaped", "a");
  At(6, "conflict", "d").reason = "several live members are called 'd'";
  const std::string found = Found();
  for (const char* line :
       {"1: a left (graceful shutdown)\n",
        "2: b was marked as left (removed with 'muster force-leave')\n",
        "3: c restarted its agent\n", "4: c changed (", "5: a was removed from the list (",
        "6: d has a conflict (several live members are called 'd')\n"}) {
    EXPECT_NE(found.find(line), std::string::npos) << line << "\n" << found;
  }
}

TEST_F(Incidents, AFailureEndsWhenTheMemberIsMarkedAsLeft) {
  Fail(0, "a", "host unreachable");
  api::EventAnswer& forced = At(20, "member.left", "a");
  forced.from = "failed";
  forced.reason = "forced to leave";
  EXPECT_EQ(Found().substr(0, 14), "0+20: a failed");
}

// The history of one member does not say when this agent restarted.
TEST_F(Incidents, AMemberJoinsOnceUntilItLeaves) {
  for (const int second : {0, 100, 200}) At(second, "member.joined", "a");
  At(300, "member.left", "a").reason = "left by itself";
  At(400, "member.joined", "a");
  EXPECT_EQ(Found(), "0: a joined\n300+100: a left (graceful shutdown)\n400: a joined\n");
}

TEST_F(Incidents, WhatHampersTheAgent) {
  At(0, "agreement").agreeing = false;
  At(5, "agreement").agreeing = true;
  At(10, "store.failed").detail = "no answer";
  At(40, "store.recovered").detail = "";
  At(50, "self.clock").reason = "the clock of the host was set 1h00m back";
  At(60, "history.lost").reason = "3 events are missing here: the file was damaged";
  At(70, "self.health", "n1").health = 2;
  EXPECT_EQ(Found(),
            "0+5: Some members had a different member list\n"
            "10+30: The datastore failed (no answer)\n"
            "50:  (the clock of the host was set 1h00m back)\n"
            "60:  (3 events are missing here: the file was damaged)\n");
}

}  // namespace
}  // namespace muster::cli
