#include "src/api/requests/routes.h"

#include <gtest/gtest.h>

#include <algorithm>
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
TEST(RoutesTest, EachPageHasAnExampleOfEachRoute) {
  for (const std::string page : {"src/api/README.md", "src/api/EXAMPLES.md"}) {
    const std::vector<ApiExample> examples = ReadApiExamples(page);
    for (const ApiExample& example : examples) {
      EXPECT_NE(RouteOf(example), nullptr) << page << ": " << example.method << example.target;
    }
    for (const Route& route : Routes()) {
      const bool is_shown =
          std::any_of(examples.begin(), examples.end(),
                      [&](const ApiExample& example) { return RouteOf(example) == &route; });
      EXPECT_TRUE(is_shown) << page << " has no example of " << NameOf(route);
    }
  }
}

}  // namespace
}  // namespace muster::api
