#include <gtest/gtest.h>

#include <string>

#include "src/api/context/call.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/shapes.h"
#include "src/api/schema/services.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class ServiceLists : public testing::Test, protected ServiceHarness {
 protected:
  ServiceLists() {
    backend.AddMember("n2");
    AddService(0, "web", 8080).tags = {{"role", "api"}};
    AddService(1, "web", 8080, ServiceStatus::kDraining);
    AddService(1, "db", 5432, ServiceStatus::kDown).reason = "exit code 1";
  }
  ServiceInstance& AddService(size_t member, const std::string& name, uint16_t port,
                              ServiceStatus status = ServiceStatus::kUp) {
    return backend.directory.Add(backend.members[member].id, name, port, status);
  }
  // The agent tells of the first service.
  void Announce(ServiceStatus before) {
    ++backend.directory.version_now;
    hub.Publish(ServiceChange{backend.directory.services[0], before});
    Settle();
  }
  // Such as "web@n1 db@n2", or the error.
  std::string Listed(const std::string& query) {
    const auto call = Get("/v1/services" + query);
    if (call->status() != 200) return call->message();
    std::string listed;
    const Json body = call->body();
    for (const Json& item : body["services"]) {
      listed += listed.empty() ? "" : " ";
      listed += item["service"].get<std::string>() + "@";
      listed += item["member"]["name"].get<std::string>();
    }
    return listed;
  }
};

TEST(ServiceStatuses, HaveNames) {
  for (const char* name : {"up", "draining", "down"}) {
    EXPECT_EQ(ServiceStatusName(*ParseServiceStatus(name)), std::string(name));
  }
  EXPECT_FALSE(ParseServiceStatus("alive"));
}

TEST_F(ServiceLists, TheListSaysWhereTheyAreAndHow) {
  const auto call = Get("/v1/services");
  ASSERT_EQ(call->status(), 200);
  const Json body = call->body();
  ASSERT_EQ(body["services"].size(), 3u);
  EXPECT_EQ(DumpJson(body["services"][0]),
            R"({"service":"web","member":{"name":"n1","id":"00000001000000000000000000000001",)"
            R"("address":"10.0.0.1:7946"},"address":"10.0.0.1:8080","status":"up","reason":"",)"
            R"("since":"1970-01-01T00:00:06.000Z","tags":{"role":"api"}})");
  EXPECT_EQ(body["services"][2]["reason"], "exit code 1");
  EXPECT_FALSE(body.contains("warning"));
  EXPECT_EQ(body["version"], call->answer->version);
  backend.doubt_now = {"cut off", "wait", {}};
  const auto doubtful = Get("/v1/services");
  EXPECT_EQ(doubtful->warning, "cut off; wait");
  EXPECT_EQ(doubtful->body()["warning"], "cut off; wait");
}

TEST_F(ServiceLists, SelectorsAreThoseOfMembers) {
  EXPECT_EQ(Listed(""), "web@n1 web@n2 db@n2");
  EXPECT_EQ(Listed("?name=w*"), "web@n1 web@n2");
  EXPECT_EQ(Listed("?name=web:8080"), "web@n1 web@n2") << "as in 'muster run --service'";
  EXPECT_EQ(Listed("?name=*:5432"), "db@n2");
  EXPECT_EQ(Listed("?name=web:80"), "");
  EXPECT_EQ(Listed("?status=up,draining"), "web@n1 web@n2");
  EXPECT_EQ(Listed("?status=down"), "db@n2");
  EXPECT_EQ(Listed("?tag=role=a.*"), "web@n1");
  EXPECT_EQ(Listed("?tag=role=b"), "");
  EXPECT_EQ(Listed("?member=n2&name=web"), "web@n2");
  EXPECT_EQ(Listed("?status=dead&wait=9s&index=1"),
            "status 'dead' is not one of up, draining, down, unknown");
  EXPECT_EQ(Listed("?status="), "status '' is not one of up, draining, down, unknown");
  EXPECT_EQ(Listed("?member=n9"), "no member named 'n9'");
  EXPECT_NE(Listed("?name=[").find("name: bad pattern '['"), std::string::npos);
  EXPECT_NE(Listed("?tag=a=(").find("tag: bad pattern '('"), std::string::npos);
}

TEST_F(ServiceLists, AProgramWithoutItsMemberIsLeftOut) {
  backend.directory.Add(HostId{9, 9}, "lost", 1);
  EXPECT_EQ(Listed("?name=lost"), "");
}

TEST_F(ServiceLists, AReadWaitsForTheNextChange) {
  const std::string version = Get("/v1/services")->answer->version;
  const auto call = Get("/v1/services?wait=30s&index=" + version);
  ++backend.table_version;
  core::Event event;
  Emit(event);
  Settle();
  EXPECT_FALSE(call->answered()) << "only members have changed";
  backend.doubt_now = {"cut off", "wait", {}};
  Announce(ServiceStatus::kUp);
  ASSERT_EQ(call->status(), 200);
  EXPECT_EQ(call->warning, "cut off; wait") << "as it is now";
  EXPECT_EQ(std::stoull(call->answer->version), std::stoull(version) + 1);
  EXPECT_EQ(
      Get("/v1/services?wait=30s&index=" + std::to_string(backend.directory.version_now))->status(),
      200)
      << "a version of the last run is old, whatever its number";
}

// A service that expires is no event.
TEST_F(ServiceLists, AReadNoticesAChangeThatNobodyAnnounces) {
  const auto call = Get("/v1/services?wait=30s&index=" + Get("/v1/services")->answer->version);
  backend.directory.services.pop_back();
  ++backend.directory.version_now;
  Advance(Limits().heartbeat);
  ASSERT_EQ(call->status(), 200);
  EXPECT_EQ(call->body()["services"].size(), 2u);
}

TEST_F(ServiceLists, AKnownListIsNotSentAgain) {
  const std::string etag = Get("/v1/services")->answer->etag;
  const auto again = std::make_shared<FakeExchange>("GET", "/v1/services");
  again->sent.if_none_match = etag;
  EXPECT_EQ(Send(again)->status(), 304);
  backend.directory.services[0].status = ServiceStatus::kDown;
  ++backend.directory.version_now;
  EXPECT_NE(Get("/v1/services")->answer->etag, etag);
}

TEST_F(ServiceLists, PrometheusGetsWhatStillAnswers) {
  backend.directory.services[0].tags = {{"app.kubernetes-io", "x"}};
  const auto call = Get("/v1/sd/prometheus?service=web");
  ASSERT_EQ(call->status(), 200);
  EXPECT_EQ(call->answer->content_type, "application/json");
  EXPECT_EQ(DumpJson(call->body()),
            R"([{"targets":["10.0.0.1:8080"],"labels":{"__meta_muster_service":"web",)"
            R"("__meta_muster_member":"n1","__meta_muster_tag_app_kubernetes_io":"x"}},)"
            R"({"targets":["10.0.0.2:8080"],"labels":{"__meta_muster_service":"web",)"
            R"("__meta_muster_member":"n2"}}])");
  EXPECT_EQ(DumpJson(Get("/v1/sd/prometheus?service=db")->body()), "[]") << "it is down";
  EXPECT_EQ(Get("/v1/sd/prometheus")->body().size(), 2u);
}

// The member n3 has taken over the address of n2. Both have the service "node".
class ReplacedHost : public ServiceLists {
 protected:
  ReplacedHost() {
    backend.AddMember("n3");
    backend.members[2].address = backend.members[1].address;
    backend.members[1].state = wire::State::kFailed;
    AddService(1, "node", 9100, ServiceStatus::kDown);
    AddService(2, "node", 9100);
  }
  ServiceInstance& predecessor() { return backend.directory.services[3]; }
  ServiceInstance& successor() { return backend.directory.services[4]; }
  // Such as "n3:up".
  std::string Targets(const std::string& statuses = "up,draining,down,unknown") {
    ++backend.directory.version_now;
    const Json body = Get("/v1/sd/prometheus?service=node&status=" + statuses)->body();
    std::string listed;
    for (const Json& item : body) {
      listed += listed.empty() ? "" : " ";
      listed += item["labels"]["__meta_muster_member"].get<std::string>() + ":";
      listed += item["labels"]["__meta_muster_status"].get<std::string>();
    }
    return listed;
  }
};

TEST_F(ReplacedHost, IsOneTarget) {
  EXPECT_EQ(Targets(), "n3:up");
  EXPECT_EQ(Targets("down"), "");
  EXPECT_EQ(Listed("?name=node"), "node@n2 node@n3");
  successor().status = ServiceStatus::kDraining;
  EXPECT_EQ(Targets(), "n3:draining");
  successor().port = 9101;
  EXPECT_EQ(Targets(), "n2:down n3:draining");
}

TEST_F(ReplacedHost, StaysATargetIfBothAreDown) {
  successor().status = ServiceStatus::kDown;
  predecessor().since = TimePoint::FromMicros(7'000'000);
  EXPECT_EQ(Targets(), "n3:down") << "its member is alive";
  backend.members[2].state = wire::State::kFailed;
  EXPECT_EQ(Targets(), "n2:down");
  successor().since = TimePoint::FromMicros(8'000'000);
  EXPECT_EQ(Targets(), "n3:down");
}

TEST_F(ReplacedHost, IsNoTargetAfterItHasLeft) {
  backend.directory.services.pop_back();
  EXPECT_EQ(Targets(), "n2:down");
  backend.members[1].state = wire::State::kLeft;
  EXPECT_EQ(Targets(), "");
}

TEST_F(ReplacedHost, AKeptServerDisplacesOnlyThoseThatAreDown) {
  backend.directory.kept_now = {{predecessor(), "n2", backend.members[1].address, true}};
  backend.directory.kept_now[0].instance.status = ServiceStatus::kUp;
  EXPECT_EQ(Targets(), "n3:up");
  successor().status = ServiceStatus::kDown;
  EXPECT_EQ(Targets(), "n2:up");
}

TEST(PrometheusLabels, TagsThatDifferOnlyInAMarkKeepTheirValues) {
  ServiceAnswer service;
  service.tags = {{"data-center", "a"}, {"data.center", "b"}, {"data_center_2", "c"}};
  const Json labels = PrometheusShape(service)["labels"];
  EXPECT_EQ(labels["__meta_muster_tag_data_center"], "b");
  EXPECT_EQ(labels["__meta_muster_tag_data_center_2"], "c");
  EXPECT_EQ(labels["__meta_muster_tag_data_center_3"], "a");
}

// After an error, Prometheus keeps the targets that it has.
TEST_F(ServiceLists, ADoubtNeverEmptiesTheListOfPrometheus) {
  backend.doubt_now = {"more than half of the members failed at once", "wait", {}};
  const auto call = Get("/v1/sd/prometheus?service=mail");
  EXPECT_EQ(call->status(), 503);
  EXPECT_EQ(call->message(), backend.warning());
  backend.directory.kept_now = {
      {{"mail", 25, ServiceStatus::kUp, "", {}, {}}, "n9", *Address::Parse("10.0.0.9"), true}};
  EXPECT_EQ(Get("/v1/sd/prometheus?service=mail")->body()[0]["targets"][0], "10.0.0.9:25");
  EXPECT_EQ(Get("/v1/services?name=mail")->body()["kept"][0]["reason"], kServerAccepts);
  EXPECT_EQ(Get("/v1/services?name=web")->body()["kept"], Json::array());
}

TEST_F(ServiceLists, AListThatIsNotWholeIsHeldAndThenHasAWarning) {
  backend.Meet();
  const auto targets = Get("/v1/sd/prometheus?service=web");
  const auto services = Get("/v1/services");
  const auto owner = Get("/v1/owner/a?service=web");
  const auto values = Get("/v1/retained");
  EXPECT_FALSE(Get("/v1/members")->body().contains("warning"));
  Advance(standing::kHoldMax);
  EXPECT_EQ(targets->status(), 503);
  EXPECT_EQ(services->body()["warning"],
            "this agent has just started, and may not know all services yet");
  EXPECT_EQ(owner->body()["warning"], services->body()["warning"]);
  EXPECT_TRUE(values->body().contains("warning"));
}

TEST_F(ServiceLists, AHeldListIsAnsweredWhenItIsWhole) {
  backend.Meet();
  const auto services = Get("/v1/services");
  Advance(Duration::Seconds(1));
  backend.more_facts.services->is_whole = true;
  Advance(HeldReads::kLookEvery);
  EXPECT_EQ(services->status(), 200);
  EXPECT_FALSE(services->body().contains("warning"));
}

TEST_F(ServiceLists, StreamsAndTheHistoryTellOfChanges) {
  const auto stream = OpenEvents("?type=service.down&name=web");
  stream->Read();
  Announce(ServiceStatus::kDown);  // it is up now
  EXPECT_EQ(stream->Read(), "");
  ServiceInstance& web = backend.directory.services[0];
  web.status = ServiceStatus::kDown;
  web.reason = "exit code 1";
  Announce(ServiceStatus::kUp);
  const Json event = *ParseJson(stream->Read());
  EXPECT_EQ(event["type"], "service.down");
  EXPECT_EQ(event["member"]["name"], "n1");
  EXPECT_EQ(DumpJson(event["service"]),
            R"({"name":"web","address":"10.0.0.1:8080","tags":{"role":"api"}})");
  EXPECT_EQ(event["from"], "up");
  EXPECT_EQ(event["to"], "down");
  EXPECT_EQ(event["reason"], "exit code 1");
  EXPECT_EQ(event["version"], std::to_string(ServicesVersion(backend)));
  // Also by the name of the member.
  for (const std::string query :
       {"type=service.down&limit=1", "name=web&limit=1", "name=n1&limit=1"}) {
    const Json events = Get("/v1/history?" + query)->body();
    ASSERT_EQ(events.size(), 1u) << query;
    EXPECT_EQ(events[0], event) << query;
  }
  EXPECT_EQ(Get("/v1/history?name=n2")->body().size(), 0u);
}

TEST_F(ServiceLists, EachServiceStaysNearWhileEnoughOfItIsUp) {
  backend.members[0].tags = {{"zone", "fra"}};
  backend.members[1].tags = {{"zone", "ams"}};
  backend.directory.services[1].status = ServiceStatus::kUp;
  EXPECT_EQ(Listed("?near=1"), "web@n1 db@n2");
  EXPECT_EQ(DumpJson(Get("/v1/services?near=1")->body()["near"]),
            R"({"zone":"fra","everywhere":["db"]})");
  EXPECT_EQ(Listed("?near_min=2"), "web@n1 web@n2 db@n2");
  EXPECT_EQ(Listed("?near=0"), Listed(""));
  EXPECT_EQ(Listed("?near=1&member=n2"), "web@n2 db@n2") << "other filters come first";
  EXPECT_EQ(Get("/v1/owner/a?service=web&near=1")->body()["member"]["name"], "n1");
  backend.directory.services[0].status = ServiceStatus::kDraining;
  Announce(ServiceStatus::kUp);
  EXPECT_EQ(Listed("?near=1&status=up"), "web@n2");
  EXPECT_EQ(Get("/v1/owner/a?service=web&near=1")->body()["near"], false);
  EXPECT_EQ(Listed("?near=2"), "near '2' must be 0 or 1");
  EXPECT_EQ(Listed("?near_min=0"), "near_min '0' is not a number from 1 to 1000");
}

TEST_F(ServiceLists, MembersWithoutAZoneAreNearEachOther) {
  backend.members[1].tags = {{"zone", "ams"}};
  EXPECT_EQ(Listed("?near=1&name=web"), "web@n1");
  EXPECT_FALSE(Get("/v1/services?near=1")->body()["services"][0].contains("zone"));
}

}  // namespace
}  // namespace muster::api
