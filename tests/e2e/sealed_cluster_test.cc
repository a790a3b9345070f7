// Clusters with a key: how they form, who stays outside, and how a plain cluster becomes one.

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/api/client/client.h"
#include "src/seal/cluster_key.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

// A wrong key must have its name within this time.
constexpr Duration kNamed = Duration::Seconds(10);

class SealedCluster : public testing::Test {
 protected:
  // Writes a file that only this user can read, and returns its path.
  std::string Write(const std::string& name, const std::string& text) const {
    const std::string path = cluster_.folder().path() + "/" + name;
    std::ofstream file(path, std::ios::trunc);
    EXPECT_EQ(chmod(path.c_str(), 0600), 0);
    file << text;
    return path;
  }
  std::string KeyFlag(const std::string& name, const seal::ClusterKey& key) const {
    return "--key-file=" + Write(name, key.ToText() + "\n");
  }
  // Starts a cluster of this many members with `key_`.
  void StartSealed(size_t count, const std::vector<std::string>& more = {}) {
    std::vector<std::string> flags = {KeyFlag("key", key_)};
    flags.insert(flags.end(), more.begin(), more.end());
    for (size_t i = 0; i < count; ++i) {
      ASSERT_OK(cluster_.StartAgent(
          cluster_.Add(i == 0 ? std::vector<size_t>() : std::vector<size_t>{i - 1}, flags)));
    }
    ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  }
  // A part of the agent's status; null if it does not answer.
  nlohmann::json Status(size_t index, const std::string& part) {
    const absl::StatusOr<nlohmann::json> status = cluster_[index].Get("/v1/status");
    return status.ok() ? status->value(part, nlohmann::json()) : nlohmann::json();
  }
  // The answers to all requests that only read, by path.
  std::map<std::string, std::string> Answers(size_t index) {
    api::Client client = *api::Client::Create(cluster_[index].url());
    const nlohmann::json list = cluster_[index].Get("/v1").value_or(nlohmann::json());
    std::vector<std::string> paths = {"/v1/members/n1", "/v1/members/n1/why"};
    for (const nlohmann::json& route : list.value("routes", nlohmann::json())) {
      const std::string path = route["path"];
      const bool is_endless = path == "/v1/events";
      if (route["method"] == "GET" && !absl::StrContains(path, "{") && !is_endless) {
        paths.push_back(path);
      }
    }
    std::map<std::string, std::string> answers;
    for (const std::string& path : paths) {
      const absl::StatusOr<api::Response> answer = client.Call("GET", path, "", kTestDeadline);
      EXPECT_TRUE(answer.ok()) << path << answer.status();
      if (answer.ok()) answers[path] = answer->body;
    }
    return answers;
  }
  bool HasText(size_t index, const std::string& part, const std::string& text) {
    return absl::StrContains(Status(index, part).dump(), text);
  }

  Cluster cluster_;
  const seal::ClusterKey key_ = seal::ClusterKey::Make();
};

TEST_F(SealedCluster, FormsAndKeepsItsIdentities) {
  StartSealed(3);
  for (size_t i = 0; i < 3; ++i) {
    nlohmann::json encryption = Status(i, "encryption");
    EXPECT_EQ(encryption["mode"], "on");
    EXPECT_EQ(encryption["key"], seal::KeyIdText(key_.id()));
    EXPECT_EQ(encryption["strangers"], nlohmann::json::array());
  }
  const std::string id = cluster_[0].Members()["n3"].id;
  cluster_[2].Kill();
  ASSERT_OK(cluster_.StartAgent(2));
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  EXPECT_EQ(cluster_[0].Members()["n3"].id, id);
  for (const auto& file :
       std::filesystem::recursive_directory_iterator(cluster_[2].data_folder())) {
    if (file.is_directory()) continue;
    EXPECT_EQ(file.status().permissions() & std::filesystem::perms(0077), std::filesystem::perms())
        << file.path() << " is open to others";
  }
}

TIMING_TEST_F(SealedCluster, NamesWhatIsWrongWithAJoiner, kShortStall) {
  StartSealed(2);
  const seal::ClusterKey other = seal::ClusterKey::Make();
  const size_t wrong = cluster_.Add({0}, {KeyFlag("other", other)});
  const size_t missing = cluster_.Add({0});
  const size_t plain = cluster_.Add({0}, {KeyFlag("key", key_), "--encryption=off"});
  struct Case {
    size_t joiner;
    std::string error;  // what the joiner says
  };
  const Case cases[] = {
      {wrong, "uses the key " + seal::KeyIdText(key_.id())},
      {missing, "the peer uses encryption, but this agent has no key"},
      {plain, "the peer uses encryption, but this agent runs without it"},
  };
  for (const Case& each : cases) {
    ASSERT_OK(cluster_[each.joiner].Start());
    ASSERT_TRUE(cluster_[each.joiner].WaitReady());
    EXPECT_TRUE(WaitUntil(kNamed, [&] { return HasText(each.joiner, "join", each.error); }))
        << each.error << "\n"
        << Status(each.joiner, "join");
    EXPECT_TRUE(
        WaitUntil(kNamed, [&] { return HasText(0, "encryption", cluster_[each.joiner].ip()); }))
        << "the member does not name the joiner: " << Status(0, "encryption");
    EXPECT_EQ(cluster_[0].StatusOf(cluster_[each.joiner].name()), "");
  }
  EXPECT_TRUE(HasText(0, "encryption", seal::KeyIdText(other.id()))) << Status(0, "encryption");
  const std::string shown = cluster_[0].Run({"status"}).out;
  EXPECT_TRUE(absl::StrContains(shown, "Stranger")) << shown;
  EXPECT_TRUE(HasText(plain, "encryption", "restart this agent with --encryption=on"))
      << Status(plain, "encryption");
}

// Each agent reads its settings from a file, and restarts itself to take them over.
TIMING_TEST_F(SealedCluster, APlainClusterBecomesSealedByTwoRollingRestarts, kDiskStall) {
  const std::string config = Write("config.toml", "");
  const std::string key_file = Write("key", key_.ToText() + "\n");
  constexpr size_t kCount = 3;
  for (size_t i = 0; i < kCount; ++i) {
    ASSERT_OK(cluster_.StartAgent(cluster_.Add(
        i == 0 ? std::vector<size_t>() : std::vector<size_t>{i - 1}, {"--config=" + config})));
  }
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  ASSERT_OK(cluster_.WatchAll());
  for (const std::string mode : {"accept", "on"}) {
    Write("config.toml",
          absl::StrCat("key-file = \"", key_file, "\"\nencryption = \"", mode, "\"\n"));
    for (size_t i = 0; i < kCount; ++i) {
      const CommandResult restarted = cluster_[i].Run({"restart"});
      ASSERT_EQ(restarted.exit_code, 0) << restarted.err;
      ASSERT_OK(cluster_.Watch(i));
      ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
      EXPECT_EQ(Status(i, "encryption")["mode"], mode);
    }
    for (size_t i = 0; i < kCount; ++i) {
      EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
        return Status(i, "encryption")["plain_members"] == 0;
      })) << Status(i, "encryption");
    }
  }
  EXPECT_EQ(cluster_.CountEvents("member.failed"), 0);
  EXPECT_EQ(cluster_.CountEvents("member.left"), 0);
}

TIMING_TEST_F(SealedCluster, AJoinCanBringTheKey, kDiskStall) {
  StartSealed(2);
  const size_t joiner = cluster_.Add({});
  ASSERT_OK(cluster_.StartAgent(joiner));
  const std::string file = cluster_.folder().path() + "/key";
  const CommandResult joined = cluster_[joiner].Run({"join", cluster_[0].ip(), "--key-file", file});
  EXPECT_EQ(joined.exit_code, 0) << joined.out << joined.err;
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  EXPECT_EQ(ReadFile(cluster_[joiner].data_folder() + "/keys"), key_.ToText() + "\n");
  // A member does not leave its cluster by mistake.
  const std::string other = Write("other", seal::ClusterKey::Make().ToText() + "\n");
  const CommandResult refused =
      cluster_[joiner].Run({"join", cluster_[0].ip(), "--key-file", other});
  EXPECT_EQ(refused.exit_code, 1);
  EXPECT_TRUE(
      absl::StrContains(refused.err, "would lose contact with those that do not have this key"))
      << refused.err;
}

// The old key may have leaked.
TIMING_TEST_F(SealedCluster, AJoinWithAKeyDropsTheOldOne, kDiskStall) {
  StartSealed(1);
  const std::string file = Write("old", seal::ClusterKey::Make().ToText() + "\n");
  const size_t joiner = cluster_.Add({}, {"--key-file=" + file});
  ASSERT_OK(cluster_.StartAgent(joiner));
  const std::string present = cluster_.folder().path() + "/key";
  const CommandResult joined =
      cluster_[joiner].Run({"join", cluster_[0].ip(), "--key-file", present});
  EXPECT_EQ(joined.exit_code, 0) << joined.out << joined.err;
  EXPECT_EQ(ReadFile(file), key_.ToText() + "\n");
}

TEST_F(SealedCluster, ASignalReadsTheKeyFileAgain) {
  StartSealed(1);
  const seal::ClusterKey next = seal::ClusterKey::Make();
  const auto reload = [&](const std::string& text) {
    Write("key", text);
    kill(cluster_[0].pid(), SIGHUP);
  };
  reload(next.ToText() + "\n" + key_.ToText() + "\n");
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return Status(0, "encryption")["keys"] == 2; }));
  EXPECT_EQ(Status(0, "encryption")["key"], seal::KeyIdText(next.id()));
  reload("scribble\n");
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] {
    return HasText(0, "encryption", "line 1 is not a valid encryption key");
  }));
  EXPECT_EQ(Status(0, "encryption")["keys"], 2) << "the old keys stay";
  reload(next.ToText() + "\n");
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return Status(0, "encryption")["keys"] == 1; }));
  EXPECT_TRUE(Status(0, "encryption")["error"].is_null());
}

TEST_F(SealedCluster, IgnoresRowsThatNoMemberWrote) {
  const std::string store = "--datastore=sqlite:" + cluster_.folder().path() + "/shared.db";
  StartSealed(1, {store});
  const size_t outsider = cluster_.Add({}, {store});
  ASSERT_OK(cluster_.StartAgent(outsider));
  EXPECT_TRUE(WaitUntil(kTestDeadline, [&] { return HasText(0, "store", R"("unsealed_rows":1)"); }))
      << Status(0, "store");
  EXPECT_EQ(Status(0, "store")["rows"], 1);
}

// The secrets must be nowhere but in their files and in the memory of the agent.
TEST_F(SealedCluster, ShowsItsSecretsToNobody) {
  const std::string token = "token-0123456789abcdef";
  const std::string password = "hunter2-hunter2";
  const std::string http = "127.0.7.1:8500";
  // No datastore listens there, so errors can name the URL.
  StartSealed(1, {"--log-level=debug", "--http=" + http, "--http-read=token",
                  "--http-tokens=" + Write("tokens", "read " + token + "\n"),
                  "--datastore-file=" + Write("url", "redis://:" + password + "@127.0.7.1:1\n")});
  ASSERT_OK(cluster_.StartAgent(cluster_.Add({0}, {KeyFlag("key", key_)})));
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  const CommandResult remote = RunMuster(
      {"members", "--agent=http://" + http, "--token-file=" + Write("token", token + "\n")});
  ASSERT_EQ(remote.exit_code, 0) << remote.err;
  ASSERT_TRUE(WaitUntil(kTestDeadline, [&] { return Status(0, "store")["state"] == "failing"; }));

  const std::string identity = ReadFile(cluster_[0].data_folder() + "/identity");
  const size_t begin = identity.find("\nkey ") + 5;
  const std::vector<std::string> secrets = {
      key_.ToText(), identity.substr(begin, identity.find('\n', begin) - begin), token, password};
  ASSERT_EQ(secrets[1].size(), secrets[0].size());

  kill(cluster_[0].pid(), SIGHUP);
  ASSERT_TRUE(WaitUntil(kTestDeadline,
                        [&] { return absl::StrContains(cluster_[0].Log(), "event=keys.read"); }));
  const std::string process = absl::StrCat("/proc/", cluster_[0].pid());
  std::map<std::string, std::string> places = Answers(0);
  for (const char* path : {"/metrics", "/v1/status"}) ASSERT_TRUE(places.contains(path)) << path;
  places["arguments"] = ReadFile(process + "/cmdline");
  places["environment"] = ReadFile(process + "/environ");
  places["status"] = cluster_[0].Run({"status", "-o", "wide", "-v"}).out;
  places["doctor"] = cluster_[0].Run({"doctor"}).out;
  places["log"] = ReadFile(cluster_[0].log_path());
  for (const auto& [place, text] : places) {
    EXPECT_FALSE(text.empty()) << place;
    for (const std::string& secret : secrets) {
      EXPECT_FALSE(absl::StrContains(text, secret)) << place;
    }
  }
  // One byte: no file, and no program that collects dumps.
  const std::string limits = ReadFile(process + "/limits");
  const size_t core = limits.find("Max core file size");
  ASSERT_NE(core, std::string::npos);
  EXPECT_EQ(limits.substr(limits.find_first_not_of(' ', core + 18), 2).find_first_not_of("01 "),
            std::string::npos)
      << limits;
}

}  // namespace
}  // namespace muster::e2e
