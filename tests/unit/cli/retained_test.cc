#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kEvent[] =
    R"({"time":"2026-11-20T11:59:57.000Z","type":"user","from":{"name":"web-1","id":"0f"},)"
    R"("name":"config","payload":"on","key":"dark","retained":true,"sequence":"3-7"})";

using RetainedTest = CommandTest;

TEST_F(RetainedTest, TableAndOtherFormats) {
  const std::string body = std::string(R"({"events":[)") + kEvent + "]}";
  agent_.On("GET /v1/retained", body);
  EXPECT_EQ(OutputOf("retained"),
            "NAME    KEY   AGE  FROM   PAYLOAD\n"
            "config  dark  3s   web-1  on\n"
            "1 retained event\n");
  EXPECT_EQ(OutputOf("retained conf* -o json"), body + "\n");
  EXPECT_EQ(agent_.requests().back(), "GET /v1/retained?name=conf%2A");
  EXPECT_EQ(OutputOf("retained -o jsonl"), std::string(kEvent) + "\n");
  EXPECT_EQ(OutputOf("retained -o name"), "config\n");
}

TEST_F(RetainedTest, RawPrintsOneValueByteForByte) {
  agent_.On("GET /v1/retained",
            std::string(R"({"events":[)") + kEvent +
                R"(,{"name":"config","key":"bytes","payload_base64":"AP8K"}]})");
  EXPECT_EQ(OutputOf("retained config --key dark --raw"), "on");
  EXPECT_EQ(OutputOf("retained config --key bytes --raw"), std::string("\0\xff\n", 3));
  EXPECT_EQ(OutputOf("retained --key dark -o json"),
            std::string(R"({"events":[)") + kEvent + "]}\n");
  EXPECT_EQ(Run("retained config --key other --raw"), ExitCode::kNoMatch);
  EXPECT_EQ(Run("retained config --raw"), ExitCode::kUsage);
  EXPECT_EQ(Run("retained conf* --key dark --raw"), ExitCode::kUsage);
}

TEST_F(RetainedTest, NoneIsAnAnswer) {
  agent_.On("GET /v1/retained", R"({"events":[]})");
  EXPECT_EQ(OutputOf("retained x*"), "0 retained events\n");
}

}  // namespace
}  // namespace muster::cli
