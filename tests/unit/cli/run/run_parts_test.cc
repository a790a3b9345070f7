// The parts of `muster run` that need no program.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "src/cli/run/plan.h"

namespace muster::cli {
namespace {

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
      {{.service = "a:b:80"}, "'a:b:80' is not a valid service\n  service 'a:b'"},
      {{.service = "my web:80"}, "'my web:80'"},
      {{.service = std::string(129, 'x') + ":80"}, "129 bytes"},
      {{.service = "web:80", .check = "udp"}, "'udp'"},
      {{.service = "web:80", .every = Duration::Millis(1)}, "1ms"},
      {{.service = "web:80", .failures = 0}, "--failures: 0"},
      {{.service = "web:80", .stop_signal = "STOP"}, "'STOP'"},
      {{.service = "web:80", .on_isolation = "stop"}, "'stop'"},
      {{.service = "web:80", .tags = {"=web"}}, "a tag key must"},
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
