// The parts of `muster run` that need no program.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "src/cli/run/health.h"
#include "src/cli/run/plan.h"

namespace muster::cli {
namespace {

constexpr char kIpv4[] =
    "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid\n"
    "   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0\n"
    "   1: 0B01000A:1F91 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0\n"
    "   2: 0B01000A:1F90 0C01000A:D431 01 00000000:00000000 00:00000000 00000000     0\n"
    "   3: nonsense\n";
constexpr char kIpv6[] =
    "  sl  local_address                         remote_address                        st\n"
    "   0: 000080FE000000000000000001000000:1F90 00000000000000000000000000000000:0000 0A\n"
    "   1: 00000000000000000000000000000000:0016 00000000000000000000000000000000:0000 0A\n";

TEST(ListenersTest, ReadsTheTablesOfTheKernel) {
  EXPECT_EQ(ReadListeners(kIpv4, 8080), std::vector<Address>{*Address::Parse("127.0.0.1:8080")});
  EXPECT_EQ(ReadListeners(kIpv4, 8081), std::vector<Address>{*Address::Parse("10.0.1.11:8081")});
  EXPECT_EQ(ReadListeners(kIpv6, 8080), std::vector<Address>{*Address::Parse("[fe80::1]:8080")});
  EXPECT_EQ(ReadListeners(kIpv6, 22), std::vector<Address>{*Address::Parse("[::]:22")});
  EXPECT_TRUE(ReadListeners("", 8080).empty());
}

TEST(ListenersTest, SayWhyNobodyReachesAProgram) {
  const Address where = *Address::Parse("10.0.1.11:8080");
  EXPECT_EQ(ReasonOfSilence({}, where), "no program listens on port 8080");
  EXPECT_EQ(ReasonOfSilence({*Address::Parse("127.0.0.1:8080")}, where),
            "the program listens on 127.0.0.1:8080, where other hosts cannot reach it: let it "
            "listen on 10.0.1.11 or on 0.0.0.0");
  for (const char* const good : {"10.0.1.11:8080", "0.0.0.0:8080", "[::]:8080"}) {
    EXPECT_EQ(ReasonOfSilence({*Address::Parse(good)}, where), "") << good;
  }
  EXPECT_TRUE(ReasonOfSilence({*Address::Parse("0.0.0.0:8080")}, *Address::Parse("[fd00::1]:8080"))
                  .ends_with("let it listen on fd00::1 or on [::]"));
}

TEST(PlanTest, Defaults) {
  const Result<Plan> plan =
      ReadPlan({.service = "web:443", .tags = {"b=1", "a=2"}, .command = {"x"}});
  ASSERT_TRUE(plan.ok());
  EXPECT_EQ(plan->port, 443);
  EXPECT_EQ(plan->tags[0].first, "a") << "they can come in any order";
  EXPECT_EQ(plan->check.kind, runtime::CheckTarget::Kind::kTcp);
  EXPECT_EQ(plan->every, Duration::Seconds(2));
  EXPECT_EQ(plan->drain, Duration::Seconds(1));
}

TEST(PlanTest, MistakesAreNamed) {
  struct Mistake {
    RunOptions options;
    std::string part;
  };
  const std::vector<Mistake> mistakes = {
      {{.service = "web"}, "'web'"},
      {{.service = ":80"}, "':80'"},
      {{.service = "web:0"}, "'web:0'"},
      {{.service = "web:65536"}, "'web:65536'"},
      {{.service = "web:http"}, "'web:http'"},
      {{.service = "web:80x"}, "'web:80x'"},
      {{.service = "a:b:80"}, "'a:b:80' cannot be a service\n  service 'a:b'"},
      {{.service = "my web:80"}, "'my web:80'"},
      {{.service = std::string(129, 'x') + ":80"}, "129 bytes"},
      {{.service = "web:80", .check = "udp"}, "'udp'"},
      {{.service = "web:80", .every = Duration::Millis(1)}, "1ms"},
      {{.service = "web:80", .failures = 0}, "--failures: 0"},
      {{.service = "web:80", .stop_signal = "STOP"}, "'STOP'"},
      {{.service = "web:80", .on_isolation = "stop"}, "'stop'"},
      {{.service = "web:80", .tags = {"role"}}, "'role'"},
      {{.service = "web:80", .tags = {"my role=a"}}, "a tag key must"},
      {{.service = "web:80", .tags = {"role=a", "role=b"}}, "'role' is given twice"},
      {{.service = "web:80", .tags = {"a=" + std::string(512, 'x')}}, "512 bytes"},
  };
  for (const Mistake& mistake : mistakes) {
    const Result<Plan> plan = ReadPlan(mistake.options);
    ASSERT_FALSE(plan.ok()) << mistake.part;
    EXPECT_EQ(plan.failure().exit, ExitCode::kUsage);
    const std::string text = FormatFailure(plan.failure());
    EXPECT_NE(text.find(mistake.part), std::string::npos) << text;
    EXPECT_NE(text.find("try: "), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace muster::cli
