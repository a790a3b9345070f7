#include <optional>
#include <string>
#include <vector>

#include "src/api/client/client.h"
#include "tests/unit/api/http_fixture.h"

namespace muster::api {
namespace {

class AsyncClientTest : public Http {
 protected:
  void SetUp() override { Begin(); }
  void TearDown() override {
    if (client_) client_->Close();
    End();
  }
  AsyncClient& client() {
    if (!client_) client_.emplace(loop_.get(), MakeClient());
    return *client_;
  }
  // Puts the answer into `to`.
  static std::function<void(absl::StatusOr<Response>)> Into(
      std::optional<absl::StatusOr<Response>>* to) {
    return [to](absl::StatusOr<Response> response) { *to = std::move(response); };
  }

  std::optional<AsyncClient> client_;
};

TEST_F(AsyncClientTest, SeveralRequestsAtATime) {
  std::optional<absl::StatusOr<Response>> status, missing, wrong;
  client().Send({.method = "GET", .path = "/v1/status", .done = Into(&status)});
  client().Send({.method = "GET", .path = "/v1/members/nobody", .done = Into(&missing)});
  client().Send({.method = "GET", .path = "not a path", .done = Into(&wrong)});
  EXPECT_FALSE(status || missing || wrong) << "never within Send()";
  ASSERT_TRUE(loop_.RunUntil([&] { return status && missing && wrong; }));
  ASSERT_TRUE(status->ok()) << status->status();
  EXPECT_EQ((*status)->status, 200);
  EXPECT_NE((*status)->body.find("\"cluster\""), std::string::npos);
  ASSERT_TRUE(missing->ok()) << missing->status();
  EXPECT_EQ((*missing)->status, 404);
  EXPECT_EQ(wrong->status().code(), absl::StatusCode::kInvalidArgument);
}

TEST_F(AsyncClientTest, AStreamLivesUntilItIsCancelled) {
  std::vector<std::string> lines;
  bool ended = false;
  const uint64_t stream =
      client().Send({.method = "GET",
                     .path = "/v1/events",
                     .on_line = [&](std::string_view line) { lines.emplace_back(line); },
                     .done = [&](const absl::StatusOr<Response>&) { ended = true; }});
  ASSERT_TRUE(loop_.RunUntil([&] { return !lines.empty(); }));
  EXPECT_NE(lines[0].find("\"hello\""), std::string::npos);
  client().Cancel(stream);
  EXPECT_TRUE(loop_.RunUntil([&] { return server_->connections() == 0; }));
  EXPECT_FALSE(ended);
}

TEST_F(AsyncClientTest, SaysWhyThereIsNoAnswer) {
  std::optional<absl::StatusOr<Response>> late;
  client().Send({.method = "GET",
                 .path = WaitingRead(),
                 .timeout = Duration::Millis(50),
                 .done = Into(&late)});
  ASSERT_TRUE(loop_.RunUntil([&] { return late.has_value(); }));
  EXPECT_EQ(late->status().code(), absl::StatusCode::kDeadlineExceeded);

  AsyncClient other(loop_.get(), *Client::Create("unix:" + folder_.socket() + "-none"));
  std::optional<absl::StatusOr<Response>> away;
  other.Send({.method = "GET", .path = "/v1/status", .done = Into(&away)});
  ASSERT_TRUE(loop_.RunUntil([&] { return away.has_value(); }));
  EXPECT_EQ(away->status().code(), absl::StatusCode::kUnavailable);
  other.Close();
}

}  // namespace
}  // namespace muster::api
