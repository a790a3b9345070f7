#include "src/cli/ask/commands.h"
#include "tests/unit/cli/fake_agent.h"

namespace muster::cli {
namespace {

constexpr char kEvent[] =
    R"({"time":"2026-11-20T11:59:57.000Z","type":"user","from":{"name":"web-1","id":"0f"},)"
    R"("name":"config","payload":"on","key":"dark","retained":true,"sequence":"3-7"})";

class RetainedTest : public CommandTest {
 protected:
  ExitCode Retained(const std::string& glob = "") {
    return Run([&](Context& context) { return RunRetained(context, {glob}); });
  }
};

TEST_F(RetainedTest, TableAndOtherFormats) {
  const std::string body = std::string(R"({"events":[)") + kEvent + "]}";
  agent_.On("GET /v1/retained", body);
  EXPECT_EQ(Retained(), ExitCode::kOk);
  EXPECT_EQ(out_,
            "NAME    KEY   AGE  FROM   PAYLOAD\n"
            "config  dark  3s   web-1  on\n"
            "1 retained event\n");
  options_.format = Format::kJson;
  Retained("conf*");
  EXPECT_EQ(out_, body + "\n");
  EXPECT_EQ(agent_.requests().back(), "GET /v1/retained?name=conf%2A");
  options_.format = Format::kJsonl;
  Retained();
  EXPECT_EQ(out_, std::string(kEvent) + "\n");
  options_.format = Format::kName;
  Retained();
  EXPECT_EQ(out_, "config\n");
}

TEST_F(RetainedTest, NoneIsAnAnswer) {
  agent_.On("GET /v1/retained", R"({"events":[]})");
  EXPECT_EQ(Retained("x*"), ExitCode::kOk);
  EXPECT_EQ(out_, "0 retained events\n");
}

}  // namespace
}  // namespace muster::cli
