#include <gtest/gtest.h>
#include <unistd.h>

#include <string>

#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class Commands : public testing::Test, protected ServiceHarness {
 protected:
  Commands() { backend.AddMember("n2"); }
  void LeaveDone(uint64_t asked, uint64_t confirmed) {
    core::Event event;
    event.type = core::EventType::kLeaveDone;
    event.asked = asked;
    event.value = confirmed;
    Emit(event);
  }
};

TEST_F(Commands, JoinAnswersPerAddress) {
  const auto call = Call("POST", "/v1/join", R"({"addresses":["10.0.0.7","seed.test:7000"]})");
  EXPECT_EQ(backend.join_targets, (std::vector<std::string>{"10.0.0.7", "seed.test:7000"}));
  backend.join_result("10.0.0.7", Address::V4(0x0a000007, 7946), {});
  backend.join_result("seed.test:7000", Address(),
                      {errors::kNameUnknown, "the name does not resolve", "correct it"});
  EXPECT_FALSE(call->answered());
  backend.join_done();
  ASSERT_EQ(call->status(), 200);
  const Json body = call->body();
  EXPECT_EQ(body["joined"], 1);
  ASSERT_EQ(body["results"].size(), 2u);
  EXPECT_EQ(body["results"][0]["address"], "10.0.0.7:7946");
  EXPECT_EQ(body["results"][0]["ok"], true);
  EXPECT_TRUE(body["results"][0]["error"].is_null());
  EXPECT_EQ(body["results"][1]["address"], "seed.test:7000");
  EXPECT_EQ(body["results"][1]["ok"], false);
  EXPECT_EQ(body["results"][1]["error"], "the name does not resolve; correct it");
  EXPECT_EQ(DumpJson(body["results"][1]["problem"]),
            R"({"cause":"name_unknown","message":"seed.test:7000: the name does not resolve",)"
            R"("hint":"correct it"})");
  Advance(Duration::Seconds(60));
  EXPECT_EQ(call->answers, 1);
}

TEST_F(Commands, AJoinThatTakesTooLongNamesThePeersThatDidNotAnswer) {
  const auto call = Call("POST", "/v1/join", R"({"addresses":["a","b"]})");
  backend.join_result("a", Address::V4(0x0a000007, 7946), {});
  Advance(Duration::Seconds(9));
  ASSERT_EQ(call->status(), 200);
  EXPECT_EQ(call->body()["joined"], 1);
  EXPECT_EQ(call->body()["results"][1]["ok"], false);
  EXPECT_EQ(call->body()["results"][1]["address"], "b");
  EXPECT_EQ(call->body()["results"][1]["problem"]["message"], "b: no response within 9.000s");
  backend.join_result("b", Address::V4(0x0a000008, 7946), {});
  backend.join_done();
  EXPECT_EQ(call->answers, 1);
}

TEST_F(Commands, ANameWithTwoAddressesHasAResultForEach) {
  const auto call = Call("POST", "/v1/join", R"({"addresses":["seeds"]})");
  backend.join_result("seeds", Address::V4(0x0a000007, 7946),
                      {errors::kPeerRefuses, "connection refused"});
  backend.join_result("seeds", Address::V4(0x0a000008, 7946), {});
  backend.join_done();
  const Json body = call->body();
  EXPECT_EQ(body["joined"], 1);
  ASSERT_EQ(body["results"].size(), 2u);
  EXPECT_EQ(body["results"][0]["address"], "10.0.0.7:7946");
  EXPECT_EQ(body["results"][0]["error"], "connection refused");
  EXPECT_EQ(body["results"][1]["address"], "10.0.0.8:7946");
  EXPECT_EQ(body["results"][1]["ok"], true);
  for (const Json& result : body["results"]) EXPECT_EQ(result["target"], "seeds");
}

TEST_F(Commands, AJoinInstallsItsKeysFirst) {
  const std::string body = R"({"addresses":["10.0.0.7"],"keys":["k1","k2"]})";
  const auto joins = Call("POST", "/v1/join", body);
  EXPECT_EQ(backend.keys.installed, (std::vector<std::string>{"k1", "k2"}));
  EXPECT_TRUE(backend.join_targets.empty());
  backend.keys.on_installed(false);
  EXPECT_EQ(backend.join_targets, std::vector<std::string>{"10.0.0.7"});
  backend.join_done();
  EXPECT_EQ(joins->status(), 200);
  EXPECT_FALSE(joins->body().contains("needs_restart"));

  backend.join_targets.clear();
  const auto restarts = Call("POST", "/v1/join", body);
  backend.keys.on_installed(true);
  EXPECT_EQ(restarts->body()["needs_restart"], true);
  const auto refused = Call("POST", "/v1/join", body);
  backend.keys.on_installed(absl::FailedPreconditionError("not here"));
  EXPECT_EQ(refused->status(), 409);
  EXPECT_TRUE(backend.join_targets.empty());
}

TEST_F(Commands, AnErrorNeverQuotesAKey) {
  const auto call = Call("POST", "/v1/join", R"({"addresses":["a"],"keys":["secret"],"x":1})");
  EXPECT_EQ(call->status(), 400);
  EXPECT_EQ(call->message().find("secret"), std::string::npos) << call->message();
}

TEST_F(Commands, BadJoinsAreRefused) {
  std::string many = "\"a\"";
  for (int i = 1; i < 64; ++i) many += ",\"a\"";
  const std::string longest = std::string(253, 'a') + ":65535";
  for (const std::string& body :
       {std::string(), std::string("{"), std::string("[]"), std::string("{}"),
        std::string(R"({"addresses":[]})"), std::string(R"({"addresses":"a"})"),
        std::string(R"({"addresses":[1]})"), std::string(R"({"addresses":[""]})"),
        std::string(R"({"addresses":["a","10.0.0.7:99999"]})"),
        std::string(R"({"addresses":["10.0.0.300"]})"), R"({"addresses":[)" + many + R"(,"a"]})",
        R"({"addresses":["a)" + longest + R"("]})"}) {
    const auto call = Call("POST", "/v1/join", body);
    EXPECT_EQ(call->status(), 400) << body;
    EXPECT_EQ(call->code(), "bad_request");
  }
  EXPECT_TRUE(backend.join_targets.empty());
  EXPECT_FALSE(Call("POST", "/v1/join", R"({"addresses":[)" + many + "]}")->answered());
  EXPECT_FALSE(Call("POST", "/v1/join", R"({"addresses":[")" + longest + R"("]})")->answered());
}

TEST_F(Commands, LeaveTellsTheHostOnceItsAnswerIsDelivered) {
  const auto call = Call("POST", "/v1/leave");
  EXPECT_FALSE(call->answered());
  LeaveDone(3, 2);
  Settle();
  ASSERT_EQ(call->status(), 200);
  EXPECT_EQ(DumpJson(call->body()), R"({"asked":3,"confirmed":2})");
  Settle();
  EXPECT_EQ(left, 0) << "the client has not read it yet";
  const int before = earlier;
  call->Deliver();
  EXPECT_EQ(earlier, before + 1) << "the host must look again";
  EXPECT_EQ(left, 0) << "never inside a transport's callback";
  Settle();
  EXPECT_EQ(left, 1);
  Advance(Duration::Seconds(60));
  EXPECT_EQ(left, 1);
}

TEST_F(Commands, ALeaveWithNobodyToTellEndsAtOnce) {
  backend.on_leave = [this] { LeaveDone(0, 0); };
  const auto call = Call("POST", "/v1/leave");
  Settle();
  EXPECT_EQ(DumpJson(call->body()), R"({"asked":0,"confirmed":0})");
  call->Deliver();
  Settle();
  EXPECT_EQ(left, 1);
}

TEST_F(Commands, AClientThatDoesNotReadCannotHoldTheAgent) {
  Call("POST", "/v1/leave");
  LeaveDone(1, 1);
  Settle();
  Advance(Limits().leave_answer_for - Duration::Millis(1));
  EXPECT_EQ(left, 0);
  Advance(Duration::Millis(1));
  EXPECT_EQ(left, 1);
}

TEST_F(Commands, ASecondLeaveWaitsForTheFirst) {
  const auto first = Call("POST", "/v1/leave");
  const auto second = Call("POST", "/v1/leave");
  LeaveDone(1, 1);
  Settle();
  EXPECT_EQ(second->body()["confirmed"], 1);
  first->Deliver();
  Settle();
  EXPECT_EQ(left, 0);
  second->Deliver();
  Settle();
  EXPECT_EQ(left, 1);
}

TEST_F(Commands, ALeaveOfTheAgentItselfIsNotReported) {
  backend.status_view.own.is_leaving = true;
  const auto call = Call("POST", "/v1/leave");
  LeaveDone(1, 1);
  Settle();
  EXPECT_EQ(call->status(), 200);
  call->Deliver();
  Advance(Duration::Seconds(60));
  EXPECT_EQ(left, 0);
}

TEST_F(Commands, ForceLeave) {
  const auto live = Call("DELETE", "/v1/members/n2");
  EXPECT_EQ(live->status(), 409);
  EXPECT_EQ(live->code(), "conflict");
  EXPECT_EQ(backend.members[1].state, wire::State::kAlive);

  backend.members[1].state = wire::State::kFailed;
  const auto forced = Call("DELETE", "/v1/members/n2");
  EXPECT_EQ(forced->status(), 200);
  EXPECT_EQ(forced->body()["name"], "n2");
  EXPECT_EQ(forced->body()["status"], "left");
  EXPECT_EQ(backend.members[1].state, wire::State::kLeft);

  EXPECT_EQ(Call("DELETE", "/v1/members/n2?prune=1")->body()["pruned"], true);
  EXPECT_EQ(backend.members[1].state, wire::State::kPruned);
  EXPECT_EQ(Call("DELETE", "/v1/members/n2")->status(), 404);
}

TEST_F(Commands, ForceLeaveFlags) {
  EXPECT_EQ(Call("DELETE", "/v1/members/n2?evict=0")->status(), 409);
  EXPECT_EQ(Call("DELETE", "/v1/members/n2?evict=maybe")->status(), 400);
  EXPECT_EQ(Call("DELETE", "/v1/members/n1?evict=1")->status(), 409) << "this agent";
  EXPECT_EQ(Call("DELETE", "/v1/members/n2?evict")->status(), 200);
}

TEST_F(Commands, SetTags) {
  const auto call = Call("PUT", "/v1/self/tags", R"({"tags":{"zone":"b","role":"web"}})");
  EXPECT_EQ(call->status(), 200);
  EXPECT_EQ(backend.members[0].tags, (wire::Tags{{"role", "web"}, {"zone", "b"}}));
  const auto change = Call("PUT", "/v1/self/tags", R"({"tags":{"role":"db"},"remove":["zone"]})");
  EXPECT_EQ(DumpJson(change->body()), R"({"tags":{"role":"db"}})");
  const auto unknown = Call("PUT", "/v1/self/tags", R"({"remove":["zone"]})");
  EXPECT_EQ(unknown->status(), 404);
  EXPECT_EQ(unknown->message(), "tag 'zone' was not set");
  for (const char* body : {"", "{}", R"({"tags":[]})", R"({"tags":{"k":1}})"}) {
    EXPECT_EQ(Call("PUT", "/v1/self/tags", body)->status(), 400) << body;
  }
}

TEST_F(Commands, SetAway) {
  const auto begun = Call("PUT", "/v1/self/away", R"({"duration":"5m"})");
  const std::string until = FormatTime(backend.ToUnixMicros(backend.away_until));
  EXPECT_EQ(DumpJson(begun->body()), R"({"away_until":")" + until + R"("})");
  const Json self = Call("GET", "/v1/members/n1")->body();
  EXPECT_EQ(self["status"], "away");
  EXPECT_EQ(self["away_until"], until);
  EXPECT_EQ(Call("GET", "/v1/members?status=away")->body()["members"].size(), 1u);
  const auto ended = Call("PUT", "/v1/self/away", R"({"duration":"0s"})");
  EXPECT_EQ(DumpJson(ended->body()), R"({"away_until":null})");
  EXPECT_FALSE(Call("GET", "/v1/members/n1")->body().contains("away_until"));
  for (const char* body : {"{}", R"({"duration":"soon"})", R"({"duration":"25h"})"}) {
    EXPECT_EQ(Call("PUT", "/v1/self/away", body)->status(), 400) << body;
  }
  EXPECT_EQ(Call("PUT", "/v1/self/away", R"({"duration":"25h"})")->message(),
            "duration '25h': at most 24h");
}

class Restart : public testing::Test, protected ServiceHarness {
 protected:
  Restart() {
    service.context().on_restart = [this](const RestartOrder&, ProgramTried tried) {
      tried_ = std::move(tried);
    };
  }

  ProgramTried tried_;
};

TEST_F(Restart, IsAnsweredAfterTheTrialAndClosesTheConnection) {
  const auto call = Call("POST", "/v1/restart");
  EXPECT_FALSE(call->answered());
  tried_(std::string("0.2.0"), false);
  ASSERT_EQ(call->status(), 200);
  EXPECT_EQ(call->body()["version"], "0.2.0");
  EXPECT_EQ(call->body()["process"], getpid());
  EXPECT_TRUE(call->answer->is_last) << "the next request must reach the new program";
}

TEST_F(Restart, AProgramThatDoesNotStartIsAConflict) {
  const auto call = Call("POST", "/v1/restart");
  tried_(Error(errors::kConflict, "exit code 1: no such library", "install it"), false);
  EXPECT_EQ(call->status(), 409);
  EXPECT_EQ(call->message(), "exit code 1: no such library");
  const auto hint = call->body()["error"]["hint"].get<std::string>();
  EXPECT_TRUE(hint.starts_with("the old binary keeps running (muster 0.1.0); install")) << hint;
  EXPECT_FALSE(call->answer->is_last);
}

}  // namespace
}  // namespace muster::api
