#include "src/api/requests/routes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "src/api/schema/schema.h"
#include "tests/testing/api_examples.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

std::string NameOf(const Route& route) {
  return std::string(route.method) + " " + std::string(route.pattern);
}

const Route* RouteOf(const ApiExample& example) {
  const absl::StatusOr<RequestTarget> target = RequestTarget::Parse(example.target);
  std::string subject;
  for (const Route& route : Routes()) {
    const bool fits = target.ok() && route.method == example.method &&
                      MatchesPattern(*target, route.pattern, &subject);
    if (fits) return &route;
  }
  return nullptr;
}

TEST(RoutesTest, TheApiListsAllItsRoutes) {
  ServiceHarness harness;
  const auto call = harness.Get("/v1");
  ASSERT_EQ(call->status(), 200);
  const auto answer = ReadAnswer<RoutesAnswer>(DumpJson(call->body()));
  ASSERT_TRUE(answer);
  ASSERT_EQ(answer->routes.size(), Routes().size());
  for (size_t i = 0; i < Routes().size(); ++i) {
    EXPECT_EQ(answer->routes[i].method + " " + answer->routes[i].path, NameOf(Routes()[i]));
    EXPECT_FALSE(answer->routes[i].summary.empty()) << NameOf(Routes()[i]);
  }
  EXPECT_EQ(DumpJson(call->body()["routes"][2]),
            R"({"method":"GET","path":"/v1/members/{name}","parameters":["wait","index"],)"
            R"("right":"read","summary":"shows one member"})");
}

// tests/e2e/api_examples_test.cc compares the answers with real ones.
TEST(RoutesTest, TheManualHasAnExampleOfEachRoute) {
  const std::vector<ApiExample> examples = ReadApiExamples("src/manual/api-examples.md");
  for (const ApiExample& example : examples) {
    EXPECT_NE(RouteOf(example), nullptr) << example.method << " " << example.target;
  }
  for (const Route& route : Routes()) {
    const bool is_shown =
        std::any_of(examples.begin(), examples.end(),
                    [&](const ApiExample& example) { return RouteOf(example) == &route; });
    EXPECT_TRUE(is_shown) << "api-examples.md has no example of " << NameOf(route);
  }
}

TEST(RoutesTest, TheReferenceHasEachRoute) {
  std::ifstream page("src/manual/api-routes.md");
  std::set<std::string> lines;
  for (std::string line; std::getline(page, line);) lines.insert(line);
  for (const Route& route : Routes()) {
    EXPECT_TRUE(lines.contains("### " + NameOf(route))) << NameOf(route) << ": run tools/api/write";
  }
}

}  // namespace
}  // namespace muster::api
