#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "src/api/context/stream.h"
#include "src/api/schema/service_key.h"
#include "src/runtime/checks/check_target.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

// Programs of this host.
class Register : public testing::Test, protected ServiceHarness {
 protected:
  ExchangePtr Put(const std::string& target, const std::string& body = "") {
    return Call("PUT", "/v1/services/" + target, body);
  }
  ExchangePtr Hold(const std::string& target, const std::string& body = "") {
    return Put(target + "?hold=1", body);
  }
  const ServiceInstance* Find(const std::string& name) const {
    for (const ServiceInstance& each : backend.directory.services) {
      if (each.name == name) return &each;
    }
    return nullptr;
  }
};

TEST_F(Register, AProgramIsRegistered) {
  const auto call = Put("api:9000", R"({"tags":{"v":"2"},"check":"tcp","every":"5s"})");
  ASSERT_EQ(call->status(), 200);
  EXPECT_EQ(call->body()["service"], "api");
  EXPECT_EQ(call->body()["address"], "10.0.0.1:9000");
  const auto& [order, holder] = backend.directory.orders.at(0);
  EXPECT_EQ(order.name, "api");
  EXPECT_EQ(order.port, 9000);
  EXPECT_EQ(order.tags, (wire::Tags{{"v", "2"}}));
  EXPECT_EQ(order.check, "tcp");
  EXPECT_EQ(order.every, Duration::Seconds(5));
  EXPECT_EQ(holder, 0u);
}

TEST_F(Register, TagsCanComeInAnyOrder) {
  ASSERT_EQ(Put("api:9000", R"({"tags":{"zone":"a","role":"b"}})")->status(), 200);
  EXPECT_EQ(backend.directory.orders.at(0).first.tags, (wire::Tags{{"role", "b"}, {"zone", "a"}}));
}

TEST_F(Register, WhatARequestLeavesOutStaysAsItIs) {
  Put("api:9000", R"({"tags":{"v":"2"},"status":"down","reason":"exit code 1"})");
  EXPECT_EQ(Put("api:9000", R"({"tags":{"v":"3"}})")->body()["reason"], "exit code 1");
  const Json up = Put("api:9000", R"({"status":"up"})")->body();
  EXPECT_EQ(up["status"], "up");
  EXPECT_EQ(up["reason"], "");
  EXPECT_EQ(up["tags"]["v"], "3");
  EXPECT_EQ(Put("api:9000")->body()["status"], "up") << "without a body";
}

TEST_F(Register, WrongOrdersAreExplained) {
  Put("checked:80", R"({"check":"tcp"})");
  const std::vector<std::vector<std::string>> wrong = {
      {"web", "{}", "'web' is not a service name and port, such as web:8080"},
      {"web:", "{}", "'web:' is not a service"},
      {":80", "{}", "':80' is not a service"},
      {"web:0", "{}", "'web:0' is not a service"},
      {"web:65536", "{}", "'web:65536' is not a service"},
      {"web:80?hold=maybe", "{}", "hold 'maybe' must be 0 or 1"},
      {"web:80", R"({"state":"up"})", "unknown field 'state'"},
      {"web:80", R"({"every":"often"})", "every 'often' is not a duration such as 2s"},
      {"web:80", R"({"status":"dead"})", "status 'dead' is not one of up, draining, down"},
      {"web:80", R"({"reason":"x"})", "reason: this field is allowed only with the status down"},
      {"checked:80", R"({"status":"up"})", "status: the health check 'tcp' determines the status"}};
  for (const std::vector<std::string>& each : wrong) {
    const auto call = Put(each[0], each[1]);
    EXPECT_EQ(call->status(), 400) << each[0] << each[1];
    EXPECT_EQ(call->message().find(each[2]), 0u) << call->message();
  }
  EXPECT_EQ(backend.directory.orders.size(), 1u);
  backend.directory.refusal = absl::FailedPreconditionError("64 services are there already");
  EXPECT_EQ(Put("web:80")->status(), 409);
  EXPECT_EQ(Hold("web:80")->status(), 409);
}

TEST_F(Register, AHeldServiceLivesAsLongAsItsClient) {
  const auto program = Hold("api:9000", R"({"tags":{"v":"2"}})");
  EXPECT_EQ(program->content_type, "application/jsonl");
  const std::string first = program->Read();
  EXPECT_EQ((*ParseJson(first))["status"], "up");
  EXPECT_TRUE(first.ends_with("}\n"));
  Advance(Limits().heartbeat);
  EXPECT_EQ(program->wakes, 1);
  EXPECT_EQ(program->Read(), "\n");
  EXPECT_EQ(Put("api:9000", R"({"status":"draining"})")->status(), 200);
  EXPECT_EQ(Find("api")->status, ServiceStatus::kDraining);
  program->Deliver();  // the program has ended
  Settle();
  EXPECT_EQ(Find("api")->status, ServiceStatus::kDown);
  EXPECT_EQ(Find("api")->reason, "the program is gone");
}

TEST_F(Register, AProgramThatWantsNoticesGetsThemAlsoIfItComesLate) {
  const auto wants = Put("api:1?hold=1&notices=1");
  const auto other = Hold("api:2");
  wants->Read();
  other->Read();
  core::Event event;
  event.type = core::EventType::kIsolationLasts;
  Emit(event);
  EXPECT_EQ(wants->Read(), "{\"notice\":\"isolated\"}\n");
  EXPECT_EQ(other->Read(), "");
  EXPECT_EQ(ReadEvents(Put("api:3?hold=1&notices=1")).size(), 2u);
  event.type = core::EventType::kSelfIsolated;  // with the value 0: it has ended
  Emit(event);
  EXPECT_EQ(ReadEvents(Put("api:4?hold=1&notices=1")).size(), 1u);
}

TEST_F(Register, NewsOfAProgramThatIsGoneChangeNothing) {
  const auto program = Hold("api:9000");
  EXPECT_EQ(Put("api:9000?update=1", R"({"status":"draining"})")->status(), 200);
  program->Deliver();
  Settle();
  EXPECT_EQ(Put("api:9000?update=1", R"({"status":"up"})")->status(), 404);
  EXPECT_EQ(Find("api")->status, ServiceStatus::kDown);
}

TEST_F(Register, ANewHolderTakesOver) {
  const auto old = Hold("api:9000");
  const auto next = Hold("api:9000");
  old->Deliver();
  Settle();
  EXPECT_EQ(Find("api")->status, ServiceStatus::kUp);
  next->Deliver();
  Settle();
  EXPECT_EQ(Find("api")->status, ServiceStatus::kDown);
}

// The next program of the agent waits for the holders.
TEST_F(Register, AServerThatStopsReleasesNothing) {
  const auto program = Hold("api:9000");
  const auto last = Hold("last:9001");
  last->Deliver();
  service.Stop();
  program->Deliver();
  Settle();
  EXPECT_EQ(Find("api")->status, ServiceStatus::kUp);
}

TEST_F(Register, AProgramIsRemoved) {
  Put("api:9000");
  const auto call = Call("DELETE", "/v1/services/api:9000");
  EXPECT_EQ(call->status(), 200);
  EXPECT_EQ(call->body()["service"], "api");
  EXPECT_EQ(Find("api"), nullptr);
  EXPECT_EQ(Call("DELETE", "/v1/services/api:9000")->status(), 404);
  EXPECT_EQ(Call("DELETE", "/v1/services/api")->status(), 400);
}

TEST_F(Register, TheAddressTellsServicesOfOnePortApart) {
  EXPECT_EQ(Put("web:80", R"({"address":"10.1.0.2"})")->body()["address"], "10.1.0.2:80");
  EXPECT_EQ(Put("web:80", R"({"status":"draining"})")->body()["address"], "10.1.0.2:80")
      << "it is the only one";
  EXPECT_EQ(Put("web:80?update=1")->status(), 404) << "that means the one of the host";
  EXPECT_EQ(Put("web:80", R"({"address":"fd00::2"})")->body()["address"], "[fd00::2]:80");
  EXPECT_EQ(Put("web:80")->message(),
            "this host has web:80 at several addresses: 10.1.0.2, fd00::2");
  EXPECT_EQ(Call("DELETE", "/v1/services/web:80")->status(), 409);
  EXPECT_EQ(Put("web:80", R"({"address":""})")->body()["address"], "10.0.0.1:80");
  EXPECT_EQ(Call("DELETE", "/v1/services/web:80")->body()["address"], "10.0.0.1:80");
  EXPECT_EQ(Call("DELETE", "/v1/services/web:80?address=fd00::2")->status(), 200);
  ASSERT_EQ(backend.directory.orders.size(), 1u);
  EXPECT_EQ(backend.directory.orders[0].first.key(),
            (ServiceKey{"web", 80, *ParseServiceIp("10.1.0.2")}));
}

TEST_F(Register, OptionsGoWithTheirCheck) {
  Put("web:443", R"({"check":"https:/","check_host":"shop.test","check_insecure":true})");
  Put("web:443", R"({"check_status":"204"})");
  EXPECT_EQ(backend.directory.orders.at(0).first.check_options,
            (runtime::CheckOptions{"shop.test", "", "204", true}));
  Put("web:443", R"({"check":"tcp"})");
  EXPECT_EQ(backend.directory.orders.at(0).first.check_options, runtime::CheckOptions());
}

}  // namespace
}  // namespace muster::api
