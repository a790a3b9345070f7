#include "src/member/services/service_settings.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "src/base/error.h"

namespace muster::member {
namespace {

// All problems, one after the other.
std::string ProblemsOf(const std::vector<ServiceConfig>& configs) {
  std::vector<absl::Status> problems;
  ResolveServices(configs, &problems);
  std::string text;
  for (const absl::Status& problem : problems) {
    EXPECT_EQ(problem.code(), absl::StatusCode::kInvalidArgument);
    const Error error = Error::Of(problem);
    text += error.what + "\n" + error.fact + "\n" + error.remedy + "\n";
  }
  return text;
}

TEST(ServiceSettingsTest, BecomeAnOrder) {
  std::vector<absl::Status> problems;
  const std::vector<ServiceSettings> services = ResolveServices(
      {{"web", "8080", "http:/health", "500ms", {"b=2=2", "a=1"}}, {"web", "8081"}}, &problems);
  EXPECT_TRUE(problems.empty()) << problems[0];
  ASSERT_EQ(services.size(), 2u);
  EXPECT_EQ(services[0].order.port, 8080);
  EXPECT_EQ(services[0].order.check, "http:/health");
  EXPECT_EQ(services[0].order.every, Duration::Millis(500));
  EXPECT_EQ(services[0].order.tags, (wire::Tags{{"a", "1"}, {"b", "2=2"}}));
  EXPECT_EQ(services[1].order.check, "tcp");
}

TEST(ServiceSettingsTest, MistakesAreNamed) {
  struct Case {
    ServiceConfig config;
    std::string fact;
  };
  for (const Case& c :
       {Case{{"", "80"}, "service ''"}, Case{{"a b", "80"}, "'a b'"},
        Case{{"web", ""}, "port '' is not a number from 1 to 65535"},
        Case{{"web", "65536"}, "port '65536'"}, Case{{"web", "0"}, "port '0'"},
        Case{{"web", "80", "ping"},
             "'ping' is not a valid health check\nwrite tcp, http:/PATH, https:/PATH"},
        Case{{"web", "80", "tcp", "2"}, "every '2' is not a duration"},
        Case{{"web", "80", "tcp", "10ms"},
             "interval 10ms is out of range\nwrite a duration from 100ms to 1h"},
        Case{{"web", "80", "tcp", "2s", {"=x"}}, "tag key"}}) {
    const std::string problems = ProblemsOf({{"ok", "1"}, c.config});
    EXPECT_TRUE(absl::StartsWith(problems, "bad [[service]], number 2 in the config file\n"))
        << problems;
    EXPECT_TRUE(absl::StrContains(problems, c.fact)) << c.fact << " is not in\n" << problems;
  }
}

TEST(ServiceSettingsTest, EachServiceIsThereOnceAndThereAreAtMost64) {
  std::vector<ServiceConfig> configs;
  for (int port = 1; port <= 64; ++port) configs.push_back({"web", std::to_string(port)});
  EXPECT_EQ(ProblemsOf(configs), "");
  configs.push_back({"web", "7"});
  EXPECT_TRUE(absl::StartsWith(
      ProblemsOf(configs),
      "bad [[service]], number 65 in the config file\n"
      "web:7 is already defined by [[service]] number 7 in the config file\nremove one"))
      << ProblemsOf(configs);
  configs.back().port = "65";
  EXPECT_EQ(ProblemsOf(configs),
            "too many services in the config file: 65\nthe limit is 64 per host, and the last "
            "[[service]] is number 65 "
            "in the config file\n"
            "remove those that no other host needs\n");
}

}  // namespace
}  // namespace muster::member
