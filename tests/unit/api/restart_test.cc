#include <gtest/gtest.h>
#include <unistd.h>

#include <string>

#include "src/api/offer/backend.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class Restart : public testing::Test, protected ServiceHarness {
 protected:
  Restart() {
    service.set_on_restart([this](ProgramTried tried) { tried_ = std::move(tried); });
  }

  ProgramTried tried_;
};

TEST_F(Restart, IsAnsweredAfterTheTrialAndClosesTheConnection) {
  const auto call = Call("POST", "/v1/restart");
  EXPECT_FALSE(call->answered());
  tried_(std::string("0.2.0"));
  ASSERT_EQ(call->status(), 200);
  EXPECT_EQ(call->body()["version"], "0.2.0");
  EXPECT_EQ(call->body()["process"], getpid());
  EXPECT_TRUE(call->answer->is_last) << "the next request must reach the new program";
}

TEST_F(Restart, AProgramThatDoesNotStartIsAConflict) {
  const auto call = Call("POST", "/v1/restart");
  tried_(absl::FailedPreconditionError("exit code 1: no such library"));
  EXPECT_EQ(call->status(), 409);
  EXPECT_EQ(call->message(), "exit code 1: no such library");
  const auto hint = call->body()["error"]["hint"].get<std::string>();
  EXPECT_TRUE(hint.starts_with("the old program runs on (muster 0.1.0); install")) << hint;
  EXPECT_FALSE(call->answer->is_last);
}

TEST_F(Restart, OnlyTheOwnerMayRestart) {
  for (const Caller caller : {Caller::kOtherUser, Caller::kLoopback, Caller::kRemote}) {
    auto exchange = std::make_shared<FakeExchange>("POST", "/v1/restart");
    exchange->sent.caller = caller;
    exchange->sent.host = "127.0.0.1";
    EXPECT_EQ(Send(exchange)->status(), 403);
  }
  EXPECT_FALSE(tried_);
}

}  // namespace
}  // namespace muster::api
