// The rows of real agents in the datastore, and the commands that show them. Each test runs with
// all kinds of datastores at the same time.

#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <fstream>
#include <functional>
#include <regex>
#include <set>

#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/presence_scene.h"

namespace muster::e2e {
namespace {

// Agents refresh their row every 6 s. At a refresh they also handle changes in the store.
constexpr Duration kRefresh = Duration::Seconds(7);
constexpr Duration kAtOnce = Duration::Seconds(2);

bool IsTime(const nlohmann::json& value) {
  static const std::regex pattern(R"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z)");
  return value.is_string() && std::regex_match(value.get<std::string>(), pattern);
}

class PresenceRowsOfAgents : public testing::Test {
 protected:
  void SetUp() override {
    scenes_ = MakeScenes({.detection = kFailOnlyKilled}, kDatastoreKinds);
    for (const auto& scene : scenes_) {
      ASSERT_OK(scene->Form(3));
      ASSERT_OK(scene->cluster().WatchAll());
    }
  }
  void TearDown() override {
    for (const auto& scene : scenes_) {
      EXPECT_EQ(scene->FindSecret({scene->store().secret()}), "") << scene->kind();
    }
  }
  // Runs one step for all kinds before the next step, so that their waiting times overlap.
  void ForEach(const std::function<void(Scene&)>& step) {
    for (const auto& scene : scenes_) {
      SCOPED_TRACE(scene->kind());
      step(*scene);
      if (HasFatalFailure()) return;
    }
  }

  std::vector<std::unique_ptr<Scene>> scenes_;
};

TIMING_TEST_F(PresenceRowsOfAgents, AreRemovedByALeaveAndAForceLeaveButNotByACrash, kSceneStall) {
  std::vector<store::PresenceRecord> dead;
  ForEach([](Scene& scene) { scene[2].Terminate(); });
  ForEach([](Scene& scene) {
    EXPECT_EQ(scene[2].WaitExit().value_or(-1), 0) << scene[2].Log();
    EXPECT_EQ(scene.rows().Names(), (std::set<std::string>{"n1", "n2"})) << "gone with its agent";
    EXPECT_EQ(scene.Accusations(), 0) << scene.cluster().Describe();
  });
  ForEach([&](Scene& scene) {
    dead.push_back(scene.rows().Of("n2").value_or(store::PresenceRow()).record);
    scene[1].Kill();
  });
  ForEach([](Scene& scene) {
    ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return scene[0].StatusOf("n2") == "failed"; }))
        << scene.cluster().Describe();
    EXPECT_EQ(scene.rows().Names(), (std::set<std::string>{"n1", "n2"})) << "a crash leaves it";
    const CommandResult forced = scene[0].Run({"force-leave", "n2"});
    EXPECT_EQ(forced.exit_code, 0) << forced.err;
    EXPECT_TRUE(scene.rows().Become({"n1"}, kAtOnce)) << scene[0].Log();
  });
  // A restored backup of the store brings the old rows back. The agents must remove them again.
  for (size_t s = 0; s < scenes_.size(); ++s) {
    ASSERT_OK(scenes_[s]->rows().Plant(dead[s]));
    EXPECT_EQ(scenes_[s]->rows().Names().size(), 2u);
  }
  ForEach([](Scene& scene) {
    EXPECT_TRUE(scene.rows().Become({"n1"})) << scene[0].Log();
    EXPECT_TRUE(WaitUntil(kTestDeadline,
                          [&] { return scene.Metric(0, "muster_store_erases_total") >= 2; }));
    ASSERT_OK(scene[1].Start());
  });
  // If the host starts again, it is a member again, and its row stays.
  ForEach([](Scene& scene) {
    EXPECT_TRUE(scene.cluster().WaitWhole()) << scene.cluster().Describe();
    EXPECT_TRUE(scene.rows().Become({"n1", "n2"}, kAtOnce)) << scene[1].Log();
  });
}

// Any agent can remove the rows, not only the one that ran the force-leave.
TEST_F(PresenceRowsOfAgents, OfAHostThatLeftAreRemovedUnlessItStartedAgain) {
  std::vector<store::PresenceRecord> left;
  ForEach([&](Scene& scene) {
    left.push_back(scene.rows().Of("n3").value_or(store::PresenceRow()).record);
    scene[2].Terminate();
  });
  ForEach([](Scene& scene) {
    ASSERT_TRUE(scene[2].WaitExit().has_value());
    ASSERT_TRUE(scene.cluster().WaitAllSee({"n3"}, "left")) << scene.cluster().Describe();
  });
  for (size_t s = 0; s < scenes_.size(); ++s) ASSERT_OK(scenes_[s]->rows().Plant(left[s]));
  ForEach([](Scene& scene) {
    EXPECT_TRUE(scene.rows().Become({"n1", "n2"})) << scene.cluster().Describe();
  });
  // The row of a later start of this host, which no agent has seen yet.
  for (size_t s = 0; s < scenes_.size(); ++s) {
    left[s].incarnation = Incarnation::Of(left[s].incarnation.epoch() + 1, 0);
    ASSERT_OK(scenes_[s]->rows().Plant(left[s]));
  }
  const TimePoint begin = Now();
  ForEach([&](Scene& scene) {
    EXPECT_TRUE(HoldsFor(kRefresh - (Now() - begin), [&] {
      return scene.rows().Names().contains("n3");
    })) << scene.cluster().Describe();
    EXPECT_EQ(scene[0].StatusOf("n3"), "left") << "a row makes no member";
  });
}

TIMING_TEST_F(PresenceRowsOfAgents, FollowTagsAndIncarnation, kSceneStall) {
  std::vector<Incarnation> before;
  std::vector<size_t> tagged;
  ForEach([&](Scene& scene) {
    const std::string config = scene.cluster().folder().path() + "/muster.toml";
    std::ofstream(config) << "tag = [\"role=web\"]\n";
    tagged.push_back(scene.Add({"--config=" + config}));
    ASSERT_OK(scene.Launch());
    ASSERT_TRUE(scene.cluster().WaitWhole()) << scene.cluster().Describe();
    ASSERT_TRUE(scene.rows().Become({"n1", "n2", "n3", "n4"}));
    const store::PresenceRecord record = scene.rows().Of("n4")->record;
    EXPECT_EQ(record.tags, (std::vector<std::pair<std::string, std::string>>{{"role", "web"}}));
    before.push_back(record.incarnation);
    std::ofstream(config) << "tag = [\"role=db\", \"zone=a\"]\n";
    kill(scene[tagged.back()].pid(), SIGHUP);
  });
  size_t s = 0;
  ForEach([&](Scene& scene) {
    store::PresenceRecord record;
    EXPECT_TRUE(WaitUntil(kAtOnce, [&] {
      record = scene.rows().Of("n4").value_or(store::PresenceRow()).record;
      return record.tags.size() == 2;
    })) << scene[tagged[s]].Log();
    EXPECT_EQ(record.tags,
              (std::vector<std::pair<std::string, std::string>>{{"role", "db"}, {"zone", "a"}}));
    EXPECT_GT(record.incarnation, before[s]);
    EXPECT_TRUE(WaitUntil(
        kTestDeadline, [&] { return scene[0].Members()["n4"].incarnation == record.incarnation; }));
    EXPECT_EQ(record.agent, scene.rows().Of("n1")->record.agent);
    ++s;
  });
}

TEST_F(PresenceRowsOfAgents, OfAnotherClusterAreNeitherSeenNorFollowed) {
  std::vector<std::unique_ptr<PresenceRows>> others;
  std::vector<std::pair<size_t, size_t>> strangers;
  ForEach([&](Scene& scene) {
    others.push_back(scene.RowsOf("staging"));
    const size_t first = scene.Add({"--cluster=staging"});
    strangers.emplace_back(first, scene.Add({"--cluster=staging"}));
    ASSERT_OK(scene.Launch());
  });
  size_t s = 0;
  ForEach([&](Scene& scene) {
    EXPECT_TRUE(others[s]->Become({"n4", "n5"}));
    Agent& one = scene[strangers[s].first];
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return one.Members().size() == 2; }))
        << scene.cluster().Describe();
    ++s;
  });
  const TimePoint begin = Now();
  s = 0;
  ForEach([&](Scene& scene) {
    const Agent& one = scene[strangers[s].first];
    EXPECT_TRUE(HoldsFor(kRefresh - (Now() - begin), [&] {
      return scene[0].Members().size() == 3 && one.Members().size() == 2;
    })) << scene.cluster().Describe();
    EXPECT_EQ(scene.rows().Names(), (std::set<std::string>{"n1", "n2", "n3"}));
    const CommandResult listed = one.Run({"presence", "list", "-o", "name"});
    EXPECT_TRUE(listed.out == "n4\nn5\n" || listed.out == "n5\nn4\n") << listed.out << listed.err;
    // Refused packets would be counted, so no packet was sent to the other cluster.
    for (size_t i = 0; i < 5; ++i) EXPECT_EQ(scene[i].RejectedTotal(), 0u) << scene[i].name();
    ++s;
  });
}

TEST_F(PresenceRowsOfAgents, AreListedAndPurgedByCommand) {
  ForEach([](Scene& scene) {
    const store::PresenceRecord record = StrayRecord(77, "127.0.40.77", scene.options().cluster);
    ASSERT_OK(scene.rows().Plant(record));
    const std::string& stray = record.name;
    const CommandResult table = scene[0].Run({"presence", "list"});
    EXPECT_EQ(table.exit_code, 0) << table.err;
    for (const std::string& word : {std::string("NAME"), std::string("n1 *"), scene[1].address(),
                                    stray, std::string("unknown"), std::string("4 records")}) {
      EXPECT_NE(table.out.find(word), std::string::npos) << word << " is missing in\n" << table.out;
    }

    // An agent may refresh its row in between, or be suspect for a moment.
    CommandResult listed;
    nlohmann::json answer;
    WaitUntil(kTestDeadline, [&] {
      if (!scene.rows().Plant(record).ok()) return true;
      listed = scene[0].Run({"presence", "list", "-o", "json"});
      answer = nlohmann::json::parse(listed.out, nullptr, false);
      return !answer.contains("rows") || (answer["rows"][0]["name"] == stray &&
                                          listed.out.find("suspect") == std::string::npos);
    });
    EXPECT_EQ(listed.exit_code, 0) << listed.err;
    ASSERT_TRUE(answer.is_object() && answer["rows"].is_array()) << listed.out;
    ASSERT_EQ(answer["rows"].size(), 4u) << listed.out;
    EXPECT_EQ(answer["rows"][0]["name"], stray) << "freshest first";
    std::map<std::string, MemberRow> members = scene[0].Members();
    for (nlohmann::json& row : answer["rows"]) {
      const std::string name = row.value("name", "");
      EXPECT_TRUE(IsTime(row["refreshed"]) && IsTime(row["expires"]) && IsTime(row["created"]));
      EXPECT_LT(row["refreshed"], row["expires"]);
      EXPECT_EQ(row["status"], name == stray ? "unknown" : "alive") << row;
      if (name == stray) continue;
      EXPECT_EQ(row["id"], members[name].id);
      EXPECT_EQ(row["address"], members[name].address);
    }

    const CommandResult purged = scene[1].Run({"presence", "purge", stray, "-o", "json"});
    EXPECT_EQ(purged.exit_code, 0) << purged.err;
    EXPECT_EQ(nlohmann::json::parse(purged.out, nullptr, false).value("removed", 0), 1)
        << purged.out;
    EXPECT_EQ(scene.rows().Names(), (std::set<std::string>{"n1", "n2", "n3"}));
    const CommandResult again = scene[1].Run({"presence", "purge", stray});
    EXPECT_EQ(again.exit_code, 3) << again.out << again.err;
    EXPECT_NE(again.err.find(stray), std::string::npos) << again.err;
    EXPECT_EQ(scene.cluster().CountEvents("member.failed"), 0);
  });
  // A live host writes its row again.
  ForEach([](Scene& scene) {
    // It may do so before the test has looked.
    EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
      EXPECT_EQ(scene[0].Run({"presence", "purge", "n2"}).exit_code, 0);
      return HasFailure() || scene.rows().Names() == std::set<std::string>{"n1", "n3"};
    }));
  });
  ForEach([](Scene& scene) {
    EXPECT_TRUE(scene.rows().Become({"n1", "n2", "n3"}));
    EXPECT_TRUE(scene.cluster().WaitAllSee({"n1", "n2", "n3"}, "alive"))
        << scene.cluster().Describe();
  });
}

TIMING_TEST_F(PresenceRowsOfAgents, AppearInStatusAndMetrics, kSceneStall) {
  ForEach([](Scene& scene) {
    ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return scene.StoreOf(0).value("rows", 0) == 3; }))
        << scene.StoreOf(0);
    nlohmann::json store = scene.StoreOf(0);
    EXPECT_EQ(store["kind"], scene.kind());
    EXPECT_EQ(store["state"], "ok");
    EXPECT_TRUE(store["error"].is_null()) << store;
    for (const char* time : {"since", "last_refresh", "next_refresh", "last_look"}) {
      EXPECT_TRUE(IsTime(store[time])) << time << " in " << store;
    }
    EXPECT_LT(store["last_refresh"], store["next_refresh"]);
    const std::string url = store.value("url", "");
    EXPECT_EQ(url.substr(0, scene.kind().size()), scene.kind());
    EXPECT_EQ(url.find("***") != std::string::npos, !scene.store().secret().empty()) << url;

    const CommandResult shown = scene[0].Run({"status"});
    EXPECT_EQ(shown.exit_code, 0) << shown.err;
    EXPECT_NE(shown.out.find(url), std::string::npos) << shown.out;

    EXPECT_EQ(scene.Metric(0, "muster_store_up"), 1);
    EXPECT_EQ(scene.Metric(0, "muster_store_rows"), 3);
    EXPECT_GE(scene.Metric(0, "muster_store_refreshes_total"), 1);
    EXPECT_GE(scene.Metric(0, "muster_store_looks_total"), 1);
    for (const char* name : {"refresh_errors", "look_errors", "erase_errors", "damaged_rows"}) {
      EXPECT_EQ(scene.Metric(0, absl::StrCat("muster_store_", name, "_total")), 0) << name;
    }
  });
}

// The password must not be on any command line.
TEST(Secrets, ComeFromTheEnvironmentOrAFileToo) {
  const auto scenes = MakeScenes(Scene::Options(), {"redis", "postgresql"});
  for (const auto& scene : scenes) {
    SCOPED_TRACE(scene->kind());
    ASSERT_OK(scene->status());
    scene->WriteUrlFile();
    const std::pair<std::string, std::string> ways[] = {
        {"MUSTER_DATASTORE", scene->store().url()}, {"MUSTER_DATASTORE_FILE", scene->url_file()}};
    for (const auto& way : ways) {
      AgentOptions& options = (*scene)[scene->Add()].options();
      std::erase_if(options.more,
                    [](const std::string& flag) { return flag.starts_with("--datastore"); });
      options.environment = {way};
    }
    ASSERT_OK(scene->Launch());
  }
  for (const auto& scene : scenes) {
    SCOPED_TRACE(scene->kind());
    ASSERT_TRUE(scene->cluster().WaitWhole()) << scene->cluster().Describe();
    const std::string secret = scene->store().secret();
    ASSERT_NE(secret, "");
    for (size_t i = 0; i < 2; ++i) {
      EXPECT_EQ(scene->StoreOf(i)["kind"], scene->kind());
      const std::string words = ReadFile(absl::StrCat("/proc/", (*scene)[i].pid(), "/cmdline"));
      EXPECT_NE(words.find("agent"), std::string::npos) << words;
      EXPECT_EQ(words.find(secret), std::string::npos) << words;
    }
    EXPECT_EQ(scene->FindSecret({secret}), "");
  }
}

TEST(WithoutADatastore, NothingIsListedAndStatusSaysSo) {
  Cluster cluster("local");
  cluster.Add({}, {"--datastore=none"});
  ASSERT_OK(cluster.StartAgent(0));
  absl::StatusOr<nlohmann::json> status = cluster[0].Get("/v1/status");
  ASSERT_OK(status.status());
  EXPECT_EQ((*status)["store"]["kind"], "none");
  EXPECT_EQ((*status)["store"]["state"], "off");
  const CommandResult listed = cluster[0].Run({"presence", "list"});
  EXPECT_EQ(listed.exit_code, 1) << listed.out << listed.err;
  EXPECT_NE(listed.err.find("--datastore"), std::string::npos) << listed.err;
}

}  // namespace
}  // namespace muster::e2e
