#include <gtest/gtest.h>

#include "src/cli/common/command_context.h"

namespace muster::cli {
namespace {

using api::DumpJson;
using api::Json;
using api::ParseJson;
using api::ReadAnswer;

TEST(Json, RefusesWhatIsNoneAndWhatIsTooDeep) {
  for (const char* text : {"", "{", "nul", "{\"a\":1}}", "[1,]", "\xff"}) {
    EXPECT_FALSE(ParseJson(text).ok()) << text;
  }
  EXPECT_TRUE(ParseJson(std::string(32, '[') + std::string(32, ']')).ok());
  EXPECT_FALSE(ParseJson(std::string(33, '[') + std::string(33, ']')).ok());
  EXPECT_FALSE(ParseJson(std::string(100'000, '[')).ok());
}

struct Odd {
  std::string s, n, z, none;
  int64_t ok = 0, big = 0, bad = 0, f = 0;
  bool b = false;
  MUSTER_JSON_FIELDS(s, n, z, none, ok, big, bad, f, b)
};
struct Even {
  int64_t n = 0;
  uint64_t big = 0;
  double f = 0;
  bool ok = false;
  MUSTER_JSON_FIELDS(n, big, f, ok)
};

TEST(Json, FieldsOfAnyTypeAreReadSafely) {
  constexpr std::string_view kText =
      R"({"s":"x","n":7,"big":"18446744073709551615","ok":"-5","f":1.5,)"
      R"("b":true,"z":null,"bad":"7x"})";
  const Odd odd = *ReadAnswer<Odd>(kText);
  EXPECT_EQ(odd.s, "x");
  EXPECT_EQ(odd.n, "7");
  EXPECT_EQ(odd.z, "");
  EXPECT_EQ(odd.none, "");
  EXPECT_EQ(odd.ok, -5);
  EXPECT_EQ(odd.big, 0) << "does not fit";
  EXPECT_EQ(odd.bad, 0);
  EXPECT_EQ(odd.f, 0);
  EXPECT_TRUE(odd.b);
  const Even even = *ReadAnswer<Even>(kText);
  EXPECT_EQ(even.n, 7);
  EXPECT_EQ(even.big, 18'446'744'073'709'551'615u);
  EXPECT_EQ(even.f, 1.5);
  EXPECT_FALSE(even.ok);
  EXPECT_FALSE(ReadAnswer<Odd>("[]").has_value());
}

TEST(Json, DumpReplacesWhatIsNoUtf8) {
  Json json;
  json["a"] = "x\xff";
  EXPECT_EQ(DumpJson(json), "{\"a\":\"x\xef\xbf\xbd\"}");
}

TEST(ReadMembers, ReadsEveryField) {
  const auto members = ReadAnswer<Members>(
      R"({"cluster":"c","self":"aa","version":"9007199254740993","members":[{"name":"n","id":"aa",)"
      R"("address":"1.2.3.4:5","status":"alive","incarnation":"50331649",)"
      R"("since":"1970-01-01T00:00:01.000Z","tags":{"b":"2","a":"1"},"rtt_ms":0.25,"health":3,)"
      R"("self":true,"new_field":[1]}]})");
  ASSERT_TRUE(members.has_value());
  EXPECT_EQ(members->cluster, "c");
  EXPECT_EQ(members->version, 9'007'199'254'740'993u);
  ASSERT_EQ(members->members.size(), 1u);
  const Member& member = members->members[0];
  EXPECT_EQ(member.name, "n");
  EXPECT_EQ(member.address, "1.2.3.4:5");
  EXPECT_EQ(member.incarnation, "50331649");
  EXPECT_EQ(api::ParseTime(member.since), 1'000'000);
  EXPECT_EQ(member.tags,
            (std::vector<std::pair<std::string, std::string>>{{"b", "2"}, {"a", "1"}}));
  EXPECT_EQ(member.rtt_ms, 0.25);
  EXPECT_EQ(member.health, 3);
  EXPECT_TRUE(member.self);
  EXPECT_TRUE(member.json.ends_with(R"("new_field":[1]})")) << "unknown fields are passed on";
}

TEST(ReadMembers, ToleratesMissingAndOddFields) {
  const auto members =
      ReadAnswer<Members>(R"({"members":[{},7,{"tags":"x","since":"soon","rtt_ms":null}]})");
  ASSERT_TRUE(members.has_value());
  ASSERT_EQ(members->members.size(), 3u);
  EXPECT_EQ(api::ParseTime(members->members[2].since), std::nullopt);
  EXPECT_EQ(members->members[2].rtt_ms, std::nullopt);
}

TEST(ReadAnswers, OfTheWrongKindAreNone) {
  for (const char* body : {"", "7", "[]", "{}", "null", "\"members\""}) {
    EXPECT_FALSE(ReadAnswer<Members>(body).has_value()) << body;
    EXPECT_FALSE(ReadAnswer<Member>(body).has_value()) << body;
    EXPECT_FALSE(ReadAnswer<api::StatusAnswer>(body).has_value()) << body;
    EXPECT_FALSE(ReadAnswer<api::JoinAnswer>(body).has_value()) << body;
    EXPECT_FALSE(ReadAnswer<api::LeaveAnswer>(body).has_value()) << body;
    EXPECT_FALSE(ReadAnswer<api::ReachabilityAnswer>(body).has_value()) << body;
    EXPECT_FALSE(ReadAnswer<api::EventAnswer>(body).has_value()) << body;
    EXPECT_FALSE(ReadAnswer<api::ErrorAnswer>(body).has_value()) << body;
  }
}

}  // namespace
}  // namespace muster::cli
