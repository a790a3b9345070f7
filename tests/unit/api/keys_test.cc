#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "src/api/offer/parts.h"
#include "tests/unit/api/fakes.h"

// Requests that list and change the keys of the cluster.

namespace muster::api {
namespace {

using Action = ClusterKeys::Action;

class KeysRequests : public testing::Test, protected ServiceHarness {
 protected:
  ExchangePtr Post(const std::string& body) { return Call("POST", "/v1/keys", body); }
  const ClusterKeys::Order& order() const { return backend.all_keys.orders.back().first; }
  void Answer(const ClusterKeys::Result& result) {
    const auto done = backend.all_keys.orders.back().second;
    done(result);
    Settle();
  }
};

TEST_F(KeysRequests, TheListHasAMemberWithoutAnswer) {
  backend.AddMember("n2").state = wire::State::kFailed;
  const ExchangePtr list = Get("/v1/keys");
  EXPECT_EQ(order().action, Action::kList);
  EXPECT_FALSE(list->answered());
  ClusterKeys::Result result;
  result.members.push_back({backend.members[0].id, {"5e6f7a8b", "1a2b3c4d"}, "on", ""});
  result.members.push_back({backend.members[1].id, {}, "", "it does not answer"});
  Answer(result);
  Json body = list->body();
  EXPECT_NE(DumpJson(body["open"]).find("some members run an old version (n2)"), std::string::npos);
  body.erase("open");
  EXPECT_EQ(DumpJson(body),
            R"({"members":[{"name":"n1","id":"00000001000000000000000000000001",)"
            R"("address":"10.0.0.1:7946","status":"alive","sends_with":"5e6f7a8b",)"
            R"("keys":["5e6f7a8b","1a2b3c4d"],"encryption":"on","error":null},)"
            R"({"name":"n2","id":"00000002000000000000000000000002","address":"10.0.0.2:7946",)"
            R"("status":"failed","sends_with":null,"keys":[],"encryption":null,)"
            R"("error":"it does not answer"}]})");
}

TEST_F(KeysRequests, ARotationSaysHowFarItIs) {
  const ExchangePtr sent = Post(R"({"action":"rotate","force":true})");
  EXPECT_EQ(order().action, Action::kRotate);
  EXPECT_EQ(order().key, "");
  EXPECT_TRUE(order().is_forced);
  ClusterKeys::Result result;
  result.key = "5e6f7a8b";
  result.gates = 1;
  Answer(result);
  EXPECT_EQ(DumpJson(sent->body()), R"({"key":"5e6f7a8b","gates":1,"members":[]})");
}

TEST_F(KeysRequests, ARefusalNamesTheRemedy) {
  const ExchangePtr sent = Post(R"({"action":"remove","key":"5e6f7a8b"})");
  EXPECT_EQ(order().action, Action::kRemove);
  EXPECT_EQ(order().key, "5e6f7a8b");
  ClusterKeys::Result result;
  result.status = Error(errors::kKeyInUse, "n2 sends with it", "use another one");
  Answer(result);
  EXPECT_EQ(sent->status(), 409);
  EXPECT_EQ(sent->message(), "n2 sends with it");
  EXPECT_EQ(sent->body()["error"]["hint"], "use another one");
}

TEST_F(KeysRequests, NoErrorQuotesAKey) {
  for (const char* body :
       {R"({"action":"ad","key":"SECRET"})", R"({"action":"add","key":"SECRET","typo":1})",
        R"({"key":"SECRET"})", R"({"action":"add","key":"SECRET")"}) {
    const ExchangePtr sent = Post(body);
    EXPECT_EQ(sent->status(), 400) << body;
    EXPECT_EQ(DumpJson(sent->body()).find("SECRET"), std::string::npos) << body;
  }
  EXPECT_TRUE(backend.all_keys.orders.empty());
}

}  // namespace
}  // namespace muster::api
