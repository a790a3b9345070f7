#include <string>
#include <vector>

#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

std::string Keys(const std::string& fields, const std::vector<std::string>& members) {
  std::string list;
  for (const std::string& member : members) list += (list.empty() ? "" : ",") + member;
  return "{" + fields + R"("members":[)" + list + "]}";
}
std::string MemberKeysJson(const std::string& name, const std::string& error = "") {
  return R"({"name":")" + name + R"(","status":"alive","sends_with":"5e6f7a8b",)" +
         R"("keys":["5e6f7a8b","1a2b3c4d"],"encryption":"on","error":")" + error + R"("})";
}
const char kFailedMember[] =
    R"({"name":"db-2","status":"failed","sends_with":null,"keys":[],"encryption":null,)"
    R"("error":"it does not answer"})";

using KeysTest = CommandTest;

TEST_F(KeysTest, TheListShowsWhatEachMemberSendsWith) {
  agent_.On("GET /v1/keys", Keys("", {MemberKeysJson("web-1"), kFailedMember}));
  EXPECT_EQ(OutputOf("keys list"),
            "MEMBER  SENDS WITH  KEYS\n"
            "db-2    -           no response (failed)\n"
            "web-1   5e6f7a8b    5e6f7a8b 1a2b3c4d\n"
            "1 of 2 members responded\n");
}

TEST_F(KeysTest, ARotationPrintsEachGateAsItPasses) {
  for (int gate = 1; gate <= 3; ++gate) {
    agent_.On("POST /v1/keys", Keys(R"("key":"5e6f7a8b","gates":)" + std::to_string(gate) + ",",
                                    {MemberKeysJson("web-1")}));
  }
  EXPECT_EQ(OutputOf("keys rotate"),
            "1 of 3: all members have the key 5e6f7a8b\n"
            "2 of 3: all members encrypt with the key 5e6f7a8b\n"
            "3 of 3: no member needs another key; the old keys have been removed\n");
  ASSERT_EQ(agent_.requests().size(), 3u);
  EXPECT_EQ(agent_.requests()[0], R"(POST /v1/keys {"action":"rotate"})");
  EXPECT_EQ(agent_.requests()[1], R"(POST /v1/keys {"action":"rotate","key":"5e6f7a8b"})");
}

TEST_F(KeysTest, ARotationNamesTheMembersThatLag) {
  agent_.On("POST /v1/keys",
            Keys(R"("key":"5e6f7a8b","gates":0,)",
                 {MemberKeysJson("web-1"), MemberKeysJson("web-2", "the disk is full")}));
  EXPECT_EQ(Run("keys rotate"), ExitCode::kError);
  EXPECT_EQ(out_, "");
  EXPECT_TRUE(HasPart(err_, "web-2: the disk is full"));
  EXPECT_EQ(err_.find("web-1"), std::string::npos) << err_;
}

TEST_F(KeysTest, AForcedRotationNamesTheMembersThatItCutsOff) {
  agent_.On("POST /v1/keys",
            Keys(R"("key":"5e6f7a8b","gates":3,)", {MemberKeysJson("web-1"), kFailedMember}));
  EXPECT_EQ(Run("keys rotate --force"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests()[0], R"(POST /v1/keys {"action":"rotate","force":true})");
  EXPECT_EQ(err_, "these members are locked out until they get another member's key file: db-2\n");
}

TEST_F(KeysTest, ARotationThatNeverEndsStops) {
  agent_.On("POST /v1/keys", Keys(R"("key":"5e6f7a8b","gates":1,)", {MemberKeysJson("web-1")}));
  EXPECT_EQ(Run("keys rotate"), ExitCode::kError);
  EXPECT_LT(agent_.requests().size(), 30u);
}

TEST_F(KeysTest, AKeyComesFromStandardInputOnly) {
  EXPECT_FALSE(CheckOptions(Typed({"keys", "add"})));
  EXPECT_EQ(Run("keys add SECRET"), ExitCode::kUsage);
  EXPECT_FALSE(HasPart(err_, "SECRET"));

  agent_.On("POST /v1/keys", Keys(R"("key":"5e6f7a8b",)", {MemberKeysJson("web-1")}));
  process_.input = "SECRET\n";
  EXPECT_EQ(Run("keys add - -v"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests()[0], R"(POST /v1/keys {"action":"add","key":"SECRET"})");
  EXPECT_EQ(out_, "all members have the key 5e6f7a8b\n");
  EXPECT_EQ(err_.find("SECRET"), std::string::npos) << err_;
}

TEST_F(KeysTest, AChangeThatAMemberCouldNotMakeIsAnError) {
  agent_.On("POST /v1/keys",
            Keys(R"("key":"1a2b3c4d",)", {MemberKeysJson("web-2", "the disk is full")}));
  EXPECT_EQ(Run("keys remove 1a2b3c4d"), ExitCode::kError);
  EXPECT_EQ(out_, "");
  EXPECT_TRUE(HasPart(err_, "web-2: the disk is full"));
}

}  // namespace
}  // namespace muster::cli
