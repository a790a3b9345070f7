#include "src/api/requests/service.h"

#include <gtest/gtest.h>

#include <string>

#include "src/api/http/exchange.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class ServiceTest : public testing::Test, protected ServiceHarness {
 protected:
  ServiceTest() { backend.AddMember("n2"); }
};

TEST_F(ServiceTest, UnknownPathsAreNotFound) {
  for (const char* target : {"/v2", "/v2/members", "/v1/members/n2/x", "/v1/member",
                             "/v1/members/n2/ping/x", "/metric"}) {
    const auto call = Get(target);
    EXPECT_EQ(call->status(), 404) << target;
    EXPECT_EQ(call->code(), "not_found") << target;
  }
  EXPECT_EQ(Get("/v1/members/%zz")->status(), 400);
}

TEST_F(ServiceTest, OtherMethodsAreToldWhichToUse) {
  const auto call = Call("PUT", "/v1/members");
  EXPECT_EQ(call->status(), 405);
  EXPECT_EQ(call->code(), "method_not_allowed");
  EXPECT_EQ(call->answer->allow, "GET, HEAD");
  EXPECT_EQ(Call("POST", "/v1/members/n2")->answer->allow, "GET, HEAD, DELETE");
  EXPECT_EQ(Call("GET", "/v1/leave")->answer->allow, "POST");
  EXPECT_EQ(Call("BREW", "/v1/status")->status(), 405);
  EXPECT_EQ(Call("HEAD", "/v1/events")->answer->allow, "GET") << "it would never end";
}

TEST_F(ServiceTest, HeadIsAGet) {
  EXPECT_EQ(Call("HEAD", "/v1/members")->status(), 200);
  EXPECT_EQ(Call("HEAD", "/v1/members/web-9")->status(), 404);
}

TEST(Replies, AnErrorHasAHintIfThereIsOne) {
  EXPECT_EQ(MakeError("not_found", "no member named 'web-9'", "muster members").body,
            R"({"error":{"code":"not_found","message":"no member named 'web-9'",)"
            R"("hint":"muster members"}})"
            "\n");
  EXPECT_FALSE((*ParseJson(std::string(MakeError("busy", "x").body)))["error"].contains("hint"));
}

TEST(Replies, CodesHaveTheirStatus) {
  const std::pair<const char*, int> codes[] = {
      {"bad_request", 400}, {"forbidden", 403}, {"not_found", 404}, {"method_not_allowed", 405},
      {"conflict", 409},    {"too_large", 413}, {"busy", 429},      {"unavailable", 503}};
  for (const auto& [code, status] : codes) EXPECT_EQ(MakeError(code, "x").status, status) << code;
  EXPECT_EQ(MakeError(absl::NotFoundError("x")).status, 404);
  EXPECT_EQ(MakeError(absl::AlreadyExistsError("x")).status, 409);
  EXPECT_EQ(MakeError(absl::ResourceExhaustedError("x")).status, 429);
  EXPECT_EQ(MakeError(absl::InternalError("x")).status, 503);
}

}  // namespace
}  // namespace muster::api
