#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/consul/api.h"
#include "src/api/consul/catalog.h"
#include "src/api/http/long_places.h"
#include "tests/unit/api/fakes.h"

// tests/system/consul compares the fields with Consul's, and tests/lifecycle checks the phases.

namespace muster::api {
namespace {

class ConsulCatalog : public testing::Test, protected ServiceHarness {
 protected:
  ExchangePtr Ask(const std::string& path, const std::string& method = "GET",
                  const std::string& token = "") {
    const auto exchange = std::make_shared<FakeExchange>(method, "/v1/" + path);
    exchange->sent.caller = Caller::kLoopback;
    exchange->sent.dialect = Dialect::kConsul;
    exchange->sent.consul_token = token;
    catalog_.HandleRequest(exchange);
    Settle();
    return exchange;
  }
  // `path` must have a query string, which can be empty.
  ExchangePtr Block(const std::string& path) {
    return Ask(path + "&index=" + Ask(path)->answer->version);
  }
  // One field of each listed item.
  std::string Column(const std::string& path, const std::string& field = "/Node/Node") {
    std::vector<std::string> values;
    for (const Json& item : Ask(path)->body())
      values.push_back(item.at(Json::json_pointer(field)).get<std::string>());
    return absl::StrJoin(values, " ");
  }
  ServiceInstance& AddHost(const std::string& name, const std::string& offered = "web") {
    return backend.directory.Add(backend.AddMember(name).id, offered, 80);
  }
  void NoteChange() {
    ++backend.directory.version_now;
    catalog_.PollChanges();
    Settle();
  }
  std::string Doctor() const {
    std::string text;
    for (const auto& row : catalog_.Examine(Address())) text += row.finding + "\n";
    return text;
  }

  consul::Api catalog_{&service.context(), "dc1"};
};

TEST_F(ConsulCatalog, SelectsAndSortsInstances) {
  AddHost("c").tags = {{"a.b", "`\""}, {"env", "Prod"}, {"v2", ""}};
  AddHost("b", "Web").status = ServiceStatus::kUnknown;
  backend.directory.Add(backend.self(), "web", 81).ip = *Address::Parse("[fd00::1]", 0);
  backend.members[0].tags = backend.members[1].tags = {{"zone", "x"}};
  EXPECT_EQ(Column("catalog/service/WEB", "/ServiceID"),
            "Web-10.0.0.3-80 web-10.0.0.2-80 web-fd00__1-81");
  EXPECT_EQ(Column("health/service/web?passing&stale&dc=dc1&filter=&ns=default"), "c n1");
  EXPECT_EQ(Column("health/service/web?passing=False&near=_agent"), "n1 c b");
  EXPECT_EQ(Column("health/service/web?node-meta=zone:x"), "c n1");
  EXPECT_EQ(Column("health/service/web?tag=v2&tag=env=prod"), "c");
  EXPECT_EQ(Column("health/service/web?tag=v2&tag=env"), "");
  EXPECT_EQ(DumpJson(Ask("catalog/services")->body()),
            R"({"Web":[],"web":["a.b=`\"","env=Prod","v2"]})");
  EXPECT_EQ(DumpJson(Ask("catalog/node/C")->body()["Services"]["web-10.0.0.2-80"]["Meta"]),
            R"({"env":"Prod"})");
  EXPECT_EQ(Ask("catalog/node/00000002-0000-0000-0000-000000000002")->body()["Node"]["Node"], "c");
  EXPECT_EQ(Ask("catalog/node/nobody")->answer->body, "null");
}

TEST_F(ConsulCatalog, ShowsMembersAndKeptInstances) {
  for (const char* const name : {"failed", "kept", "unknown"}) {
    ServiceInstance& instance = AddHost(name);
    backend.directory.kept_now.push_back({instance, name, backend.members.back().address});
    instance.status = ServiceStatus::kDown;
    backend.members.back().state = wire::State::kFailed;
  }
  backend.directory.kept_now.erase(backend.directory.kept_now.begin());
  backend.members.back().state = wire::State::kPruned;
  backend.AddMember("away").state = wire::State::kAway;
  backend.AddMember("left").state = wire::State::kLeft;
  backend.AddMember("failed").state = wire::State::kSuspect;
  EXPECT_EQ(Column("catalog/nodes", "/Node"), "away failed failed~0000 kept n1 unknown");
  EXPECT_EQ(Column("health/state/critical", "/Node"), "away failed~0000 failed~0000");
  EXPECT_EQ(Column("health/service/web?passing"), "kept unknown");
}

TEST_F(ConsulCatalog, NodeMaintenanceNeverCoversAnInstanceThatIsUp) {
  AddHost("a").status = ServiceStatus::kDraining;
  backend.directory.services[0].reason = "maintenance (all): disk";
  EXPECT_EQ(Column("health/state/critical", "/CheckID"), "_node_maintenance");
  EXPECT_EQ(Column("health/state/critical", "/Notes"), "disk");
  backend.directory.Add(backend.members[1].id, "web", 81);
  EXPECT_EQ(Column("health/state/critical", "/CheckID"), "_service_maintenance:web-10.0.0.2-80");
  EXPECT_EQ(Column("health/service/web?passing", "/Service/ID"), "web-10.0.0.2-81");
}

TEST_F(ConsulCatalog, FailsOnlyWhileTheListIsIncomplete) {
  backend.doubt_now.finding = "it is isolated";
  EXPECT_EQ(Ask("health/service/web")->status(), 200);
  EXPECT_NE(Ask("health/service/web")->warning, "");
  backend.doubt_now = {};
  backend.Meet();
  const ExchangePtr held = Ask("health/service/web");
  EXPECT_FALSE(held->answered());
  Advance(standing::kHoldMax);
  EXPECT_EQ(held->status(), 503);
  EXPECT_TRUE(absl::StrContains(Doctor(), "responds with status 503")) << Doctor();
  EXPECT_EQ(Ask("agent/self")->status(), 200);
}

TEST_F(ConsulCatalog, AChangeWakesOnlyTheQueriesThatItConcerns) {
  std::vector<std::string> paths = {"catalog/nodes?", "catalog/services?", "health/state/any?",
                                    "health/state/critical?", "health/node/h8?"};
  for (int i = 0; i < 500; ++i) {
    AddHost(absl::StrCat("h", i), absl::StrCat("s", i));
    paths.push_back(absl::StrCat("health/service/s", i, "?"));
  }
  std::vector<ExchangePtr> queries(paths.size());
  std::ranges::transform(paths, queries.begin(), [this](const auto& path) { return Block(path); });
  const auto woken = [&] {
    NoteChange();
    std::string names;
    for (size_t i = 0; i < paths.size(); ++i) {
      if (!queries[i]->answered()) continue;
      names += paths[i];
      queries[i] = Block(paths[i]);
    }
    return names;
  };
  backend.members[8].state = wire::State::kSuspect;
  EXPECT_EQ(woken(), "");
  backend.directory.services[7].weight = 5;
  EXPECT_EQ(woken(), "catalog/services?health/state/any?health/service/s7?");
  backend.directory.Add(backend.members[9].id, "other", 81);
  EXPECT_EQ(woken(), "catalog/services?health/state/any?health/node/h8?");
  backend.AddMember("new");
  EXPECT_EQ(woken(), "catalog/nodes?health/state/any?");
  EXPECT_EQ(service.context().waiters.size(), 505u);
}

TEST_F(ConsulCatalog, ABlockingQueryEndsAtItsTimeoutOrBeforeARestart) {
  EXPECT_EQ(Ask("catalog/nodes?index=999999")->status(), 200) << "another agent's index";
  EXPECT_EQ(Block("agent/services?")->status(), 200);
  const ExchangePtr usual = Block("catalog/nodes?"), longer = Block("catalog/nodes?wait=9m0s");
  EXPECT_TRUE(IsLong(usual->sent));
  EXPECT_FALSE(IsLong(Ask("catalog/nodes?wait=1s&index=0")->sent));
  Advance(Duration::Seconds(299));
  EXPECT_FALSE(usual->answered());
  Advance(Duration::Seconds(1));
  EXPECT_EQ(usual->status(), 200);
  EXPECT_FALSE(longer->answered());
  catalog_.StopBlocking();
  EXPECT_EQ(Block("catalog/nodes?")->status(), 200);
  EXPECT_EQ(longer->status(), 200);
}

TEST_F(ConsulCatalog, ASnapshotIsBuiltInStepsAndCompletesDuringChanges) {
  for (int i = 0; i < 99; ++i) backend.AddMember(absl::StrCat("h", i));
  consul::Catalog catalog(&backend);
  const auto build = [&] {
    const uint64_t version = CatalogVersion(backend);
    int steps = 0;
    for (; steps < 1000 && !catalog.StepTowards(version); ++steps) ++backend.table_version;
    EXPECT_EQ(steps, 202);
    return catalog.StepTowards(version);
  };
  const auto first = build();
  EXPECT_EQ(build()->nodes().nodes, first->nodes().nodes) << "unchanged nodes are shared";
}

TEST_F(ConsulCatalog, TheCacheDropsResponsesThatShareALargeSnapshot) {
  struct Sharer : Editor {
    explicit Sharer(const Topics* all) : topics(all) {}
    std::shared_ptr<Edition> Current(const Request*) override { return nullptr; }
    size_t bytes() const override { return 3 * Topics::kIdleBytesMax / topics->size(); }
    const Topics* topics;
  };
  Topics& topics = service.context().topics;
  const auto add = [&topics](const char* key) {
    return topics.Find(key, Subject::kCatalog, [&] { return std::make_unique<Sharer>(&topics); });
  };
  std::vector in_use = {add("a"), add("b")};
  in_use.clear();
  add("c");
  EXPECT_EQ(topics.size(), 1u);
}

TEST_F(ConsulCatalog, RejectionsNameTheAlternative) {
  Advance(Duration::Seconds(90));
  EXPECT_TRUE(Doctor().ends_with("in the last 1m30s\n")) << Doctor();
  const std::tuple<const char*, const char*, int, const char*> cases[] = {
      {"PUT", "agent/service/register", 501, "'muster run'"},
      {"GET", "kv/a/b", 501, "GET /v1/kv; publish"},
      {"PUT", "session/create", 501, "'muster owner'"},
      {"GET", "coordinate/nodes", 501, "GET /v1/coordinate/nodes;"},
      {"GET", "health/service/consul", 501, "no servers"},
      {"GET", "catalog/nodes?filter=a", 400, "'filter'"},
      {"GET", "catalog/nodes?near=n2", 400, "near=_agent"},
      {"GET", "catalog/nodes?index=x", 400, "Invalid index 'x'"},
      {"GET", "catalog/nodes?wait=5", 400, "Invalid wait time '5'"},
      {"GET", "health/service/", 400, "Missing service name"},
      {"GET", "catalog/nodes?dc=eu-central-1-prod", 500,
       "No path to datacenter 'eu-central-1-prod'"}};
  for (const auto& [method, path, status, text] : cases) {
    const Reply reply = *Ask(path, method)->answer;
    EXPECT_EQ(reply.status, status) << path;
    EXPECT_TRUE(absl::StrContains(std::string(reply.body), text)) << reply.body;
    EXPECT_TRUE(absl::StrContains(Doctor(), text)) << path;
  }
  AddHost("a", "consul");
  EXPECT_EQ(Column("health/service/consul"), "a");
  EXPECT_EQ(service.context().consul_requests,
            (ResultCounts{{"accepted", 1}, {"denied", 0}, {"invalid", 4}, {"unsupported", 7}}));
  for (int i = 0; i < 100; ++i) Ask(absl::StrCat("path", i));
  EXPECT_EQ(catalog_.Examine(Address()).size(), consul::RecentRejections::kTextsMax);
  Advance(consul::RecentRejections::kRememberFor);
  EXPECT_TRUE(absl::StrContains(Doctor(), "has rejected no requests"));
}

TEST_F(ConsulCatalog, TraefikTagsKeepAnEmptyValue) {
  AddHost("a").tags = {{"plain", ""}, {"traefik.Server", ""}};
  EXPECT_EQ(Ask("catalog/services")->answer->body, R"({"web":["plain","traefik.Server="]})");
}

TEST_F(ConsulCatalog, WithoutATokenFileCredentialsAreIgnoredAndGrantNothing) {
  for (const Caller caller : {Caller::kLoopback, Caller::kRemote}) {
    const auto exchange = std::make_shared<FakeExchange>("", "");
    exchange->sent = Ask("agent/self?token=old", "GET", "old")->sent;
    exchange->sent.caller = caller;
    exchange->sent.authorization = "Basic b2xk";
    catalog_.HandleRequest(exchange);
    Settle();
    EXPECT_EQ(exchange->status(), caller == Caller::kLoopback ? 200 : 403);
  }
  EXPECT_TRUE(absl::StrContains(Doctor(), "X-Consul-Token")) << Doctor();
}

TEST_F(ConsulCatalog, AcceptsTokensAndNeverShowsThem) {
  const std::string token = "0123456789abcdef";
  service.context().access = {FreeReads::kNobody, *Tokens::Parse("read " + token), nullptr};
  EXPECT_EQ(Ask("agent/self")->status(), 403);
  EXPECT_EQ(Ask("agent/self", "GET", token)->status(), 200);
  EXPECT_EQ(Ask("agent/self?token=" + token)->status(), 200);
  for (const char* const path :
       {"acl/info/", "other/", "catalog/nodes?dc=", "kv/a?token=", "agent/self?token=x",
        "agent/self?token=%x", "catalog/nodes?dc=dc1?token="}) {
    EXPECT_GE(Ask(path + token, "GET", token)->status(), 400) << path;
  }
  EXPECT_FALSE(absl::StrContains(Doctor(), token)) << Doctor();
}

}  // namespace
}  // namespace muster::api
