#include "src/base/user_event.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/event_text.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kSent[] = R"({"id":"0f3a:3-118"})";

using SendTest = CommandTest;

TEST_F(SendTest, PrintsTheId) {
  agent_.On("POST /v1/user-events", kSent);
  EXPECT_EQ(Run("send cache.drop user:7"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(),
            R"(POST /v1/user-events {"name":"cache.drop","payload":"user:7"})");
  EXPECT_EQ(out_, "0f3a:3-118\n");
  EXPECT_EQ(err_, "");
  EXPECT_EQ(OutputOf("send cache.drop -o json"), std::string(kSent) + "\n");
}

TEST_F(SendTest, RetriesBrieflyIfTheAgentCannotTakeTheEventYet) {
  const Reply busy{429, R"({"error":{"code":"busy","cause":"sending_too_fast","message":"m"}})"};
  agent_.On("POST /v1/user-events", busy);
  agent_.On("POST /v1/user-events", kSent);
  agent_.On("POST /v1/user-events", busy);
  EXPECT_EQ(OutputOf("send a"), "0f3a:3-118\n");
  EXPECT_EQ(Run("send a"), ExitCode::kError);
}

TEST_F(SendTest, EveryOptionReachesTheAgent) {
  agent_.On("POST /v1/user-events", kSent);
  process_.input = "from a pipe";
  Run("send a - --key=k --retain --wait=90% --timeout=2s");
  EXPECT_EQ(agent_.requests().back(),
            R"(POST /v1/user-events {"name":"a","payload":"from a pipe","key":"k","retain":true,)"
            R"("wait":"90%","timeout":"2000ms"})");
  EXPECT_GT(agent_.last_timeout(), Duration::Seconds(2))
      << "the agent answers at the end of this time";
}

TEST_F(SendTest, OtherBytesThanTextAreSentAsBase64) {
  agent_.On("POST /v1/user-events", kSent);
  process_.input = std::string("\xff\x00", 2);
  Run("send a -");
  EXPECT_EQ(agent_.requests().back(),
            R"(POST /v1/user-events {"name":"a","payload_base64":"/wA="})");
}

TEST_F(SendTest, OnlyTextLosesWhatAnEditorHasAdded) {
  agent_.On("POST /v1/user-events", kSent);
  process_.input = "\xef\xbb\xbf# a\r\nb\r\n";
  Run("send a -");
  EXPECT_TRUE(agent_.requests().back().ends_with("\xbf# a\\r\\nb\\r\\n\"}"));
  EXPECT_EQ(err_, "warning: the payload begins with a byte order mark; --text removes it\n");
  Run("send a - --text");
  EXPECT_TRUE(agent_.requests().back().ends_with(R"("payload":"# a\nb"})"));
  process_.input = std::string("\xff\xfe#\0", 4);
  EXPECT_EQ(Run("send a - --text"), ExitCode::kUsage);
  EXPECT_EQ(agent_.requests().size(), 2u);
}

TEST_F(SendTest, TooMuchInputIsRefusedWithItsSize) {
  agent_.On("POST /v1/user-events", kSent);
  for (const std::string flags : {"", " --text", " --key=k --retain"}) {
    const size_t max = UserEvent::PayloadBytesMax(flags.ends_with("retain"));
    for (const size_t size : {max + 1, size_t{5'000'000}}) {
      process_.input = std::string(size, 'x');
      EXPECT_EQ(Run("send a -" + flags), ExitCode::kError);
      EXPECT_TRUE(HasPart(err_, "the payload has " + std::to_string(size) + " bytes"));
      EXPECT_TRUE(HasPart(err_, "the limit is " + std::to_string(max) + " bytes"));
      EXPECT_TRUE(HasPart(err_, size == 65'537 ? "add --key KEY --retain" : "elsewhere"));
    }
    process_.input = std::string(max, 'x');
    EXPECT_EQ(Run("send a -" + flags), ExitCode::kOk);
  }
  EXPECT_EQ(agent_.requests().size(), 3u);
}

TEST_F(SendTest, ARemovalSaysSo) {
  agent_.On("POST /v1/user-events", kSent);
  const std::string id = OutputOf("send a b --key=k --retain");
  EXPECT_EQ(err_, "");
  EXPECT_EQ(OutputOf("send a -"), id);
  EXPECT_EQ(err_, "");
  EXPECT_EQ(OutputOf("send a --key=k --retain"), id);
  EXPECT_TRUE(HasPart(err_, "removes the value 'a' with the key 'k' on all members"));
  EXPECT_FALSE(err_.starts_with("warning")) << err_;
  for (const std::string flags : {"", " --text"}) {
    process_.input = flags.empty() ? "" : "\n";
    EXPECT_EQ(OutputOf("send a - --key=k --retain" + flags), id);
    EXPECT_TRUE(HasPart(err_, "warning: standard input is empty, so this event removes the value"));
  }
}

TEST_F(SendTest, ReceiptsInWords) {
  agent_.On("POST /v1/user-events",
            R"({"id":"0f:3-1","enough":true,"received":31,"expected":32,)"
            R"("missing":[{"name":"web-7","id":"07","address":null,"status":"suspect"}]})");
  EXPECT_EQ(OutputOf("send a --wait=90%"), "0f:3-1\n");
  EXPECT_EQ(err_, "received by 31 of 32; not confirmed by: web-7 (suspect)\n");
}

TEST_F(SendTest, TooFewReceiptsAreExitCodeFour) {
  std::string missing;
  for (int i = 0; i < 25; ++i) {
    missing += (i == 0 ? "" : ",") + std::string(R"({"name":"","id":"1f","status":"unknown"})");
  }
  agent_.On(
      "POST /v1/user-events",
      R"({"id":"0f:3-1","enough":false,"received":1,"expected":26,"missing":[)" + missing + "]}");
  EXPECT_EQ(Run("send a --wait=all"), ExitCode::kTimedOut);
  EXPECT_EQ(out_, "0f:3-1\n") << "it was sent all the same";
  EXPECT_TRUE(HasPart(err_, "error: received by 1 of 26; not confirmed by: 1f (unknown), "));
  EXPECT_TRUE(HasPart(err_, " and 5 others\n"));
}

TEST_F(SendTest, BadNamesNeedNoAgent) {
  EXPECT_FALSE(CheckOptions(Typed({"send", std::string(64, 'a')})));
  for (const std::string& name : Words{std::string(65, 'a'), "a b", "a\xff"}) {
    EXPECT_EQ(Run(Typed({"send", name})), ExitCode::kUsage) << name;
    EXPECT_TRUE(HasPart(err_, "'" + TerminalSafe(name) + "'"));
  }
}

TEST(PayloadTest, LongOnesAreCutBetweenCharacters) {
  api::UserEventAnswer event;
  event.payload = std::string(199, 'x') + "\xe2\x82\xac" + std::string(10, 'y');
  EXPECT_EQ(FormatPayload(event), std::string(199, 'x') + "... (212 bytes)");
  event.payload_base64 = "/wA=";
  EXPECT_EQ(FormatPayload(event), "(2 bytes)");
}

constexpr char kBatch[] = "POST /v1/user-events/batch";

TEST_F(SendTest, EachLineIsAnEvent) {
  agent_.On(kBatch, R"({"ids":["s:1-1","s:1-2","s:1-3"]})");
  process_.input =
      "\xef\xbb\xbf"
      "a\r\n\r\nb\r\n";
  EXPECT_EQ(Run("send n - --lines --text"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(),
            std::string(kBatch) +
                R"( {"events":[{"name":"n","payload":"a"},{"name":"n","payload":""},)"
                R"({"name":"n","payload":"b"}]})");
  EXPECT_EQ(out_, "s:1-1\ns:1-2\ns:1-3\n");
  Run("send n - --lines");
  EXPECT_TRUE(HasPart(err_, "--text removes them"));
  EXPECT_EQ(Run("send n x --lines"), ExitCode::kUsage);
  EXPECT_EQ(Run("send n - --lines --retain --key k"), ExitCode::kUsage);
}

TEST_F(SendTest, LinesThatFindNoRoomAreSentAgainAndAnErrorNamesItsLine) {
  agent_.On(kBatch,
            Reply{429, R"({"error":{"code":"busy","cause":"sending_too_fast","message":"m"},)"
                       R"("ids":["s:1-1"]})"});
  agent_.On(kBatch, R"({"ids":["s:1-2"]})");
  process_.input = "a\n\xff\n" + std::string(UserEvent::kPayloadBytesMax + 1, 'x') + "\nd";
  EXPECT_NE(Run("send n - --lines"), ExitCode::kOk);
  EXPECT_EQ(agent_.requests().back(),
            std::string(kBatch) + R"( {"events":[{"name":"n","payload_base64":"/w=="}]})");
  EXPECT_EQ(out_, "s:1-1\ns:1-2\n");
  EXPECT_TRUE(HasPart(err_, "line 3 and later lines were not sent"));
}

}  // namespace
}  // namespace muster::cli
