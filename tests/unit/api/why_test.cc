#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "src/api/context/change_logs.h"
#include "src/core/common/evidence.h"
#include "tests/unit/api/fakes.h"

// GET /v1/members/{name}/why: who could not reach a member, and the cause in words.

namespace muster::api {
namespace {

using core::Evidence;
using wire::Reason;
using wire::State;

class WhyRequests : public testing::Test, protected ServiceHarness {
 protected:
  // n1 to n4. The last one has failed.
  WhyRequests() {
    for (const char* name : {"n2", "n3", "n4"}) backend.AddMember(name);
    backend.members[3].state = State::kFailed;
    backend.members[3].reason = Reason::kProcessGone;
  }
  HostId IdOf(size_t n) const { return backend.members[n - 1].id; }

  void Tell(core::EventType type, uint32_t by, Reason reason) {
    core::Event event;
    event.type = type;
    event.member = IdOf(4);
    event.by = by;
    event.reason = reason;
    Emit(event);
  }
  // What `from` has seen of the last silence of n4.
  Inquiries::Testimony Seen(size_t from, bool is_accuser) const {
    Evidence evidence;
    evidence.subject = IdOf(4);
    evidence.is_accuser = is_accuser;
    evidence.end = Evidence::End::kFailed;
    evidence.tcp = Evidence::Tcp::kRefused;
    evidence.began = evidence.last_answer = TimePoint::FromMicros(2'000'000);
    evidence.last_try = evidence.ended = TimePoint::FromMicros(4'000'000);
    evidence.pings = 14;
    evidence.streams = 4;
    evidence.votes = {1, 1, 0, 0};
    evidence.relays = {{IdOf(3).Half(), true}};
    return {IdOf(from), evidence};
  }
  Json Ask(const Inquiries::Testimonies& found, const std::string& name = "n4") {
    const ExchangePtr sent = Get("/v1/members/" + name + "/why");
    EXPECT_FALSE(sent->answered());
    const auto done = backend.inquiry.questions.back().second;
    done(found);
    EXPECT_EQ(sent->status(), 200) << sent->message();
    return sent->body();
  }
};

TEST_F(WhyRequests, SaysTheCauseTheVerdictsAndTheEvidence) {
  Tell(core::EventType::kMemberSuspected, 2, Reason::kNoAnswer);
  Tell(core::EventType::kMemberFailed, 2, Reason::kProcessGone);
  const Json why = Ask({absl::OkStatus(), {Seen(2, true)}});
  EXPECT_EQ(backend.inquiry.questions.back().first, IdOf(4));
  EXPECT_EQ(why["cause"],
            "n4 failed because connections to 10.0.0.4:7946 are refused. Either its agent is not "
            "running, or a firewall rejects the port.");
  EXPECT_EQ(why["advice"],
            "start the agent on that host; its log shows why it stopped. If it is running, open "
            "port 7946");
  ASSERT_EQ(why["verdicts"].size(), 2u);
  EXPECT_EQ(DumpJson(why["verdicts"][0]),
            R"({"time":"1970-01-01T00:00:05.000Z","type":"member.failed","by":["n2"],)"
            R"("reason":"process gone","unconfirmed":false})");
  ASSERT_EQ(why["evidence"].size(), 1u);
  EXPECT_EQ(
      DumpJson(why["evidence"][0]),
      R"({"from":{"name":"n2","id":"00000002000000000000000000000002","address":"10.0.0.2:7946"},)"
      R"("role":"accuser","began":"1970-01-01T00:00:02.000Z",)"
      R"("last_answer":"1970-01-01T00:00:02.000Z","last_try":"1970-01-01T00:00:04.000Z",)"
      R"("ended":"1970-01-01T00:00:04.000Z","outcome":"failed","paths":[)"
      R"({"path":"udp","via":null,"result":"no answer","probes":14},)"
      R"({"path":"udp","via":"00000003","result":"no answer","probes":1},)"
      R"({"path":"tcp","via":null,"result":"refused","probes":4}],)"
      R"("votes":{"silent":1,"reached":1,"unsure":0,"missing":0},"reached_by":[]})");
  EXPECT_TRUE(why["missing"].empty());
}

TEST_F(WhyRequests, KnowsTheVerdictsOfEarlierRunsAndThoseOfThisOneOnce) {
  Tell(core::EventType::kMemberFailed, 3, Reason::kProcessFrozen);
  Settle();
  StreamEvent before = backend.past.events.back();
  before.time_us = 500'000;
  StreamEvent of_another = before;
  of_another.member = IdOf(2);
  backend.past.events = {before, of_another};
  ServiceHarness next_run;
  next_run.backend.members = backend.members;
  next_run.backend.past.events = backend.past.events;
  core::Event returned;
  returned.type = core::EventType::kMemberReturned;
  returned.member = IdOf(4);
  next_run.Emit(returned);
  next_run.Settle();
  const ExchangePtr sent = next_run.Get("/v1/members/n4/why");
  const auto done = next_run.backend.inquiry.questions.back().second;
  done({});
  const Json why = sent->body();
  ASSERT_EQ(why["verdicts"].size(), 2u) << why;
  EXPECT_EQ(why["verdicts"][0]["type"], "member.returned");
  EXPECT_EQ(DumpJson(why["verdicts"][1]),
            R"({"time":"1970-01-01T00:00:05.000Z","type":"member.failed","by":["n3"],)"
            R"("reason":"process frozen","unconfirmed":false})");
  EXPECT_FALSE(why.contains("history_error"));
}

TEST_F(WhyRequests, TellsTheLastVerdictOnAMemberThatIsNotBack) {
  Tell(core::EventType::kMemberSuspected, 2, Reason::kNoAnswer);
  Tell(core::EventType::kMemberFailed, 2, Reason::kProcessGone);
  wire::Update awaited;
  awaited.id = IdOf(4);
  awaited.attributes = backend.view(3).attributes();
  backend.not_back.members = {&awaited};
  backend.members.pop_back();
  const std::string words =
      "'n4' was a member before this agent restarted, and has not rejoined yet";
  EXPECT_EQ(Get("/v1/members/n4/why")->message(), words) << "earlier runs have no verdict";
  for (StreamEvent& event : backend.past.events) event.time_us = 500'000;
  const ExchangePtr sent = Get("/v1/members/n4/why");
  EXPECT_EQ(sent->status(), 404);
  EXPECT_EQ(sent->message(), words +
                                 "; its last recorded event was member.failed at "
                                 "1970-01-01T00:00:05.000Z, reported by n2: process gone");
}

TEST_F(WhyRequests, AnswersWithoutTheDiskAndSaysSo) {
  Tell(core::EventType::kMemberFailed, 2, Reason::kProcessGone);
  Settle();
  const auto sent = std::make_shared<FakeExchange>("GET", "/v1/members/n4/why");
  service.HandleRequest(sent);
  service.Run(backend.time);
  backend.time += Duration::Seconds(1);
  service.Run(backend.time);
  backend.events.Run();  // the disk answers too late
  ASSERT_EQ(backend.inquiry.questions.size(), 1u);
  const auto done = backend.inquiry.questions.back().second;
  done({});
  EXPECT_EQ(sent->body()["history_error"], "the disk is not responding");
  EXPECT_EQ(sent->body()["verdicts"].size(), 1u);

  backend.past.read_status = absl::DataLossError("cannot read history.jsonl");
  EXPECT_EQ(Ask({})["history_error"], "cannot read history.jsonl");
}

TEST_F(WhyRequests, NamesAnAccuserThatHasNoEvidence) {
  Tell(core::EventType::kMemberFailed, 3, Reason::kProcessGone);
  const Json why = Ask({absl::OkStatus(), {Seen(2, false)}});
  ASSERT_EQ(why["missing"].size(), 1u);
  EXPECT_EQ(why["missing"][0]["name"], "n3");
  EXPECT_EQ(why["evidence"][0]["role"], "witness");
  EXPECT_TRUE(why["evidence"][0]["votes"].is_null());
}

TEST_F(WhyRequests, TheNewestSilenceComesFirst) {
  Inquiries::Testimony older = Seen(2, true);
  older.evidence.began = older.evidence.began - Duration::Seconds(1);
  const Json why = Ask({absl::OkStatus(), {older, Seen(3, false)}});
  ASSERT_EQ(why["evidence"].size(), 2u);
  EXPECT_EQ(why["evidence"][0]["from"]["name"], "n3");
}

TEST_F(WhyRequests, ABusyAgentSaysSo) {
  const ExchangePtr sent = Get("/v1/members/n4/why");
  const auto done = backend.inquiry.questions.back().second;
  done({absl::ResourceExhaustedError("busy"), {}});
  EXPECT_EQ(sent->status(), 429);
  EXPECT_EQ(Get("/v1/members/n9/why")->status(), 404);
}

// Every reason has a sentence of its own, which names the member and ends with a full stop.
TEST_F(WhyRequests, EachReasonHasItsSentence) {
  const std::pair<Reason, const char*> failures[] = {
      {Reason::kProcessGone, "is not running"},
      {Reason::kProcessFrozen, "is frozen"},
      {Reason::kHostUnreachable, "its agent is unreachable"},
      {Reason::kLossy, "loses 40 %"},
      {Reason::kFlapping, "unreachable again soon"},
      {Reason::kNoAnswer, "did not respond to any member"},
      {wire::Unconfirmed(Reason::kProcessGone), "No other member could confirm this"},
  };
  for (const auto& [reason, words] : failures) {
    backend.members[3].reason = reason;
    const std::string cause = Ask({})["cause"];
    EXPECT_TRUE(cause.starts_with("n4 ")) << cause;
    EXPECT_TRUE(cause.ends_with(".")) << cause;
    EXPECT_NE(cause.find(words), std::string::npos) << cause;
  }
  backend.members[3].state = State::kLeft;
  for (const auto& [reason, words] :
       {std::pair{Reason::kLeft, "left the cluster gracefully"},
        std::pair{Reason::kForced, "force-leave"}, std::pair{Reason::kEvicted, "--evict"},
        std::pair{Reason::kReplaced, "took over"}}) {
    backend.members[3].reason = reason;
    const std::string cause = Ask({})["cause"];
    EXPECT_NE(cause.find(words), std::string::npos) << cause;
  }
}

TEST_F(WhyRequests, ALiveMemberCanHaveAPastToo) {
  EXPECT_EQ(Ask({}, "n2")["cause"],
            "n2 is alive, and no member has had trouble reaching it recently.");
  Inquiries::Testimony seen = Seen(3, true);
  seen.evidence.end = Evidence::End::kRefuted;
  EXPECT_EQ(Ask({absl::OkStatus(), {seen}}, "n2")["cause"],
            "n2 is alive. It was unresponsive for a while, and then recovered.");
  seen.evidence.end = Evidence::End::kDropped;
  EXPECT_EQ(Ask({absl::OkStatus(), {seen}}, "n2")["cause"],
            "n2 is alive, but n3 could not reach it, although other members could.");
}

TEST_F(WhyRequests, TheNoteOfALiveMemberIsTold) {
  backend.members[1].notes = wire::kPartlyReachable;
  EXPECT_EQ(Ask({}, "n2")["advice"], "run 'muster reachability' on n2 to list them");
  backend.members[1].notes = wire::kNoUdp;
  EXPECT_EQ(Ask({}, "n2")["advice"], "open UDP port 7946 on that host, in both directions");
}

TEST(VerdictLogTest, KeepsTheNewestAndLeavesOutJoins) {
  VerdictLog log;
  core::Event event;
  event.type = core::EventType::kMemberJoined;
  event.member = {1, 1};
  log.Note(TimePoint::FromMicros(1), event);
  EXPECT_TRUE(log.Of({1, 1}, 10).empty());
  event.type = core::EventType::kMemberFailed;
  for (size_t i = 0; i <= VerdictLog::kMax; ++i) {
    event.member = {i + 1, 1};
    log.Note(TimePoint::FromMicros(static_cast<int64_t>(i)), event);
  }
  EXPECT_TRUE(log.Of({1, 1}, 10).empty());
  EXPECT_EQ(log.Of({2, 1}, 10).size(), 1u);
  log.Note(TimePoint::FromMicros(9'999), event);
  ASSERT_EQ(log.Of(event.member, 1).size(), 1u);
  EXPECT_EQ(log.Of(event.member, 1)[0].at, TimePoint::FromMicros(9'999));
}

}  // namespace
}  // namespace muster::api
