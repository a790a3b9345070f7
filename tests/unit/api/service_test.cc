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
  EXPECT_EQ(MakeError({errors::kNoSuchMember, "no member named 'web-9'", "muster members"}).body,
            R"({"error":{"code":"not_found","cause":"no_such_member",)"
            R"("message":"no member named 'web-9'","hint":"muster members"}})"
            "\n");
  EXPECT_FALSE(
      (*ParseJson(std::string(MakeError({errors::kBusy, "x"}).body)))["error"].contains("hint"));
}

TEST(Replies, CodesHaveTheirStatus) {
  const std::tuple<ErrorCode, const char*, int> codes[] = {
      {errors::kBadField, "bad_request", 400},
      {errors::kBadToken, "forbidden", 403},
      {errors::kUnknownPath, "not_found", 404},
      {errors::kWrongMethod, "method_not_allowed", 405},
      {errors::kKeyInUse, "conflict", 409},
      {errors::kRequestTooLarge, "too_large", 413},
      {errors::kBusy, "busy", 429},
      {errors::kAgentStopping, "unavailable", 503}};
  for (const auto& [cause, code, status] : codes) {
    const Reply reply = MakeError({cause, "x"});
    EXPECT_EQ(reply.status, status) << code;
    EXPECT_EQ((*ParseJson(std::string(reply.body)))["error"]["code"], code);
  }
  EXPECT_EQ(MakeError(absl::NotFoundError("x")).status, 404);
  EXPECT_EQ(MakeError(absl::AlreadyExistsError("x")).status, 409);
  EXPECT_EQ(MakeError(absl::ResourceExhaustedError("x")).status, 429);
  EXPECT_EQ(MakeError(absl::InternalError("x")).status, 503);
}

}  // namespace
}  // namespace muster::api
