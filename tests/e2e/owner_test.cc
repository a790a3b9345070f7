// `muster owner`: which member, or which instance of a service, owns a key.

#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/service_view.h"

namespace muster::e2e {
namespace {

constexpr int kKeys = 100;

using Owners = std::map<std::string, std::string>;  // by key

class Owner : public testing::Test {
 protected:
  static std::string NameIn(const nlohmann::json& answer) {
    const auto member = answer.find("member");
    return member != answer.end() && member->is_object() ? member->value("name", "") : "nobody";
  }
  // The owners of all keys, as this agent sees them.
  Owners At(size_t agent) {
    Owners owners;
    for (int i = 0; i < kKeys; ++i) {
      const std::string key = absl::StrCat("shard-", i);
      const absl::StatusOr<nlohmann::json> answer = cluster_[agent].Get("/v1/owner/" + key);
      owners[key] = answer.ok() ? NameIn(*answer) : std::string(answer.status().message());
    }
    return owners;
  }
  // The owners, once all running agents name the same ones.
  Owners Agreed() {
    Owners agreed;
    const auto agree = [&] {
      agreed.clear();
      for (size_t i = 0; i < cluster_.size(); ++i) {
        if (!cluster_[i].running()) continue;
        const Owners owners = At(i);
        if (agreed.empty()) agreed = owners;
        if (owners != agreed) return false;
      }
      return true;
    };
    EXPECT_TRUE(WaitUntil(kTestDeadline, agree, Duration::Millis(100))) << cluster_.Describe();
    return agreed;
  }
  static std::set<std::string> NamesIn(const Owners& owners) {
    std::set<std::string> names;
    for (const auto& [key, name] : owners) names.insert(name);
    return names;
  }

  Cluster cluster_{"local", kFailOnlyKilled};
};

TEST_F(Owner, IsTheSameEverywhereAndOnlyTheKeysOfALostMemberMove) {
  ASSERT_OK(cluster_.StartChain(5));
  Owners before = Agreed();
  EXPECT_EQ(NamesIn(before), (std::set<std::string>{"n1", "n2", "n3", "n4", "n5"}));
  const auto expect_moved_from = [&](const std::string& lost) {
    const Owners after = Agreed();
    for (const auto& [key, name] : before) {
      if (name == lost) {
        EXPECT_NE(after.at(key), lost) << key;
      } else {
        EXPECT_EQ(after.at(key), name) << key;
      }
    }
    before = after;
  };
  cluster_[4].Terminate();
  ASSERT_EQ(cluster_[4].WaitExit(), 0);
  ASSERT_TRUE(cluster_.WaitAllSee({"n5"}, "left")) << cluster_.Describe();
  expect_moved_from("n5");
  cluster_[3].Kill();
  ASSERT_TRUE(cluster_.WaitAllSee({"n4"}, "failed")) << cluster_.Describe();
  expect_moved_from("n4");
}

TEST_F(Owner, SaysHowSureItIs) {
  ASSERT_OK(cluster_.StartChain(3));
  const CommandResult settled = cluster_[0].Run({"owner", "cron", "--settled=1s", "-o", "json"});
  ASSERT_EQ(settled.exit_code, 0) << settled.err;
  const nlohmann::json answer = nlohmann::json::parse(settled.out, nullptr, false);
  ASSERT_TRUE(answer.is_object()) << settled.out;
  EXPECT_EQ(answer["key"], "cron");
  EXPECT_EQ(answer["candidates"], 3);
  EXPECT_EQ(answer["peers"], 2);
  EXPECT_EQ(answer["agreeing"], 2);
  EXPECT_GE(answer["settled_ms"], 1000);
  EXPECT_TRUE(answer["address"].is_null());
  const std::string name = NameIn(answer);
  for (size_t i = 0; i < cluster_.size(); ++i) {
    const CommandResult text = cluster_[i].Run({"owner", "cron"});
    EXPECT_EQ(text.exit_code, 0) << text.err;
    EXPECT_NE(text.out.find(name), std::string::npos) << text.out;
  }
}

TEST_F(Owner, CanBeAnInstanceOfAService) {
  ASSERT_OK(cluster_.StartChain(3));
  for (const size_t index : {0, 1}) {
    const std::string tags = absl::StrCat(R"({"tags":{"zone":")", index, "\"}}");
    ASSERT_OK(cluster_[index].Call("PUT", "/v1/services/web:8080", tags).status());
    ASSERT_TRUE(WaitService(&cluster_, cluster_[index].ip() + ":8080", "up"));
  }
  const auto owner = [&](const std::string& query) {
    const absl::StatusOr<nlohmann::json> answer = cluster_[2].Get("/v1/owner/cron?" + query);
    EXPECT_TRUE(answer.ok()) << answer.status();
    const nlohmann::json address = answer.ok() ? (*answer)["address"] : nlohmann::json();
    return address.is_string() ? address.get<std::string>() : "nobody";
  };
  EXPECT_EQ(owner("service=web&tag=zone=0"), "127.0.7.1:8080");
  EXPECT_EQ(owner("service=web&tag=zone=1"), "127.0.7.2:8080");
  const std::string first = owner("service=web");
  EXPECT_TRUE(first == "127.0.7.1:8080" || first == "127.0.7.2:8080") << first;
  const size_t index = first == "127.0.7.1:8080" ? 0 : 1;
  ASSERT_OK(
      cluster_[index].Call("PUT", "/v1/services/web:8080", R"({"status":"draining"})").status());
  ASSERT_TRUE(WaitService(&cluster_, first, "draining"));
  EXPECT_EQ(owner("service=web"), cluster_[1 - index].ip() + ":8080") << "only those that are up";

  EXPECT_EQ(owner("service=mail"), "nobody");
  const CommandResult nobody = cluster_[2].Run({"owner", "cron", "--service=mail"});
  EXPECT_EQ(nobody.exit_code, 3) << nobody.out;
  EXPECT_NE(nobody.err.find("mail"), std::string::npos) << nobody.err;
}

}  // namespace
}  // namespace muster::e2e
