// Sends each request of src/manual/api-examples.md to a real agent, in the order of the page. The
// answers on the page may leave out fields, but must not invent any. The reference must have each
// field of the real answers, with its type.

#include "tests/testing/api_examples.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <regex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "src/api/client/client.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

using Json = nlohmann::json;

// What `shown` has and `real` lacks; empty if the answer could be real. A null stands for any type.
std::string Invented(const Json& shown, const Json& real) {
  if (shown.is_null() || real.is_null()) return "";
  if (shown.is_number() != real.is_number() ||
      (!shown.is_number() && shown.type() != real.type())) {
    return shown.dump() + " instead of " + real.dump();
  }
  if (shown.is_array() && !real.empty()) {
    for (const Json& item : shown) {
      if (const std::string found = Invented(item, real[0]); !found.empty()) return found;
    }
  }
  if (!shown.is_object()) return "";
  for (const auto& [key, value] : shown.items()) {
    if (key == "tags") continue;  // users name them
    if (!real.contains(key)) return "there is no '" + key + "' in " + real.dump();
    if (const std::string found = Invented(value, real[key]); !found.empty()) return found;
  }
  return "";
}

// The answers in src/manual/api-routes.md, as a reader finds them there.
class Reference {
 public:
  Reference() {
    const std::regex row(R"(\| `(\S+)` \| (.*?) \|.*)");
    std::ifstream page("src/manual/api-routes.md");
    std::string title;
    bool is_answer = false;
    for (std::string line; std::getline(page, line);) {
      std::smatch cells;
      if (line.starts_with("### ")) {
        title = line.substr(4);
        sections_[AnchorOf(title)].title = title;
      } else if (line.starts_with("The response is ") && !LinkIn(line).empty()) {
        sections_[AnchorOf(title)].same_as = LinkIn(line);
      } else if (line.ends_with("| meaning |")) {
        is_answer = line.starts_with("| response field") || line.starts_with("| field");
      } else if (is_answer && std::regex_match(line, cells, row)) {
        sections_[AnchorOf(title)].types[cells[1]] = cells[2];
      }
    }
  }

  // The section of a request's route; empty if there is none.
  std::string SectionOf(const ApiExample& example) const {
    const std::string route =
        example.method + " " + example.target.substr(0, example.target.find('?'));
    for (const auto& [anchor, section] : sections_) {
      const std::regex pattern(absl::StrReplaceAll(section.title, {{"{name}", "[^/]+"}}));
      if (std::regex_match(route, pattern)) return section.same_as.value_or(anchor);
    }
    return "";
  }

  // What `real` has and the section lacks; empty if there is nothing. A list stands for its items.
  std::string Lacking(const std::string& anchor, const Json& real,
                      const std::string& prefix = "") const {
    if (!sections_.contains(anchor)) return "the section '" + anchor + "'";
    std::string lacking;
    if (real.is_array()) {
      for (const Json& item : real) lacking += Lacking(anchor, item, prefix);
    }
    if (!real.is_object()) return lacking;
    const std::map<std::string, std::string>& types = sections_.at(anchor).types;
    for (const auto& [key, value] : real.items()) {
      const std::string path = prefix + key;
      const std::string type = types.contains(path) ? types.at(path) : "";
      if (!Fits(type, value)) {
        lacking += anchor + ": " + path + " as in " + value.dump() + "\n";
      } else if (const std::string link = LinkIn(type); !link.empty()) {
        lacking += Lacking(link, value);
      } else if (!type.starts_with("map")) {
        lacking += Lacking(anchor, value, path + (value.is_array() ? "[]." : "."));
      }
    }
    return lacking;
  }

 private:
  struct Section {
    std::string title;
    std::map<std::string, std::string> types;  // by the path of the field
    std::optional<std::string> same_as;        // the section that has its fields
  };

  static std::string AnchorOf(const std::string& title) {
    return absl::StrReplaceAll(absl::AsciiStrToLower(title),
                               {{" ", "-"}, {"/", ""}, {"{", ""}, {"}", ""}});
  }
  // The target of the first link within the page.
  static std::string LinkIn(const std::string& text) {
    const size_t at = text.find("](#");
    return at == std::string::npos ? "" : text.substr(at + 3, text.find(')', at) - at - 3);
  }
  static bool Fits(const std::string& type, const Json& value) {
    if (value.is_null()) return type.find("or null") != std::string::npos;
    if (value.is_array()) return type.starts_with("list");
    if (value.is_object() && (type.starts_with("map") || type.starts_with("["))) return true;
    return type.starts_with(value.type_name());
  }

  std::map<std::string, Section> sections_;  // by anchor
};

TEST(ApiReference, ShowsWhatItLacks) {
  const Reference reference;
  const auto lacking = [&reference](const char* answer) {
    return reference.Lacking(reference.SectionOf({"GET", "/v1/services?name=a", "", ""}),
                             Json::parse(answer));
  };
  EXPECT_EQ(lacking(R"({"services": [{"member": {"address": null}, "tags": {"a": "b"}}]})"), "");
  EXPECT_EQ(lacking(R"({"services": [{"member": {"new": 1}}]})"), "service: member.new as in 1\n");
  EXPECT_EQ(lacking(R"({"version": 1})"), "get-v1services: version as in 1\n");
  EXPECT_EQ(lacking(R"({"version": null})"), "get-v1services: version as in null\n");
}

// The cluster of the page: web-1, which gets the requests, web-2, and db-2, which has failed.
class ApiExamples : public testing::Test {
 protected:
  void SetUp() override {
    const CommandResult key = RunMuster({"keygen"});
    ASSERT_EQ(key.exit_code, 0) << key.err;
    for (const std::string name : {"web-1", "web-2", "db-2"}) {
      const std::string keys = cluster_.folder().path() + "/keys-" + name;
      std::ofstream(keys) << key.out;
      ASSERT_EQ(chmod(keys.c_str(), 0600), 0);
      const size_t index = cluster_.Add(
          cluster_.size() == 0 ? std::vector<size_t>() : std::vector<size_t>{0},
          {"--name=" + name, "--tag=role=" + name.substr(0, name.find('-')), "--key-file=" + keys,
           "--datastore=sqlite:" + cluster_.folder().path() + "/shared.db",
           "--check-output=local"});
      ASSERT_OK(cluster_.StartAgent(index));
    }
    const auto shows = [this](const std::string& name, const std::string& status) {
      return WaitUntil(kTestDeadline, [&] { return agent().StatusOf(name) == status; });
    };
    ASSERT_TRUE(shows("web-2", "alive") && shows("db-2", "alive")) << agent().Log();
    ASSERT_TRUE(WaitUntil(kTestDeadline, [this] {
      const absl::StatusOr<Json> rows = agent().Get("/v1/presence");
      return rows.ok() && (*rows)["rows"].size() == 3;
    }));
    cluster_[2].Kill();
    ASSERT_TRUE(shows("db-2", "failed")) << agent().Log();
  }
  Agent& agent() { return cluster_[0]; }

  // The first line of the event stream.
  std::string FirstEvent(const std::string& target) {
    std::string first;
    absl::StatusOr<api::Client> client = api::Client::Create(agent().url());
    if (!client.ok()) return "";
    const auto read = client->Stream(target, kTestDeadline, [&first](std::string_view line) {
      first = line;
      return false;
    });
    return read.ok() ? first : std::string(read.status().message());
  }
  // The id that the page gives to its user event.
  std::string IdOfUserEvent() {
    absl::StatusOr<api::Client> client = api::Client::Create(agent().url());
    std::string id;
    if (!client.ok()) return id;
    const auto read = client->Stream("/v1/events?type=user&from_start=1&cursor=cache",
                                     kTestDeadline, [&id](std::string_view line) {
                                       const Json event = Json::parse(line, nullptr, false);
                                       if (event.value("type", "") != "user") return true;
                                       id = event.value("id", "");
                                       return false;
                                     });
    EXPECT_TRUE(read.ok()) << read.status();
    return id;
  }
  // Answers the query that another client asks meanwhile. Returns its line and the agent's reply.
  std::pair<std::string, std::string> AnswerAQuery(const std::string& body) {
    std::pair<std::string, std::string> seen;
    absl::StatusOr<api::Client> client = api::Client::Create(agent().url());
    absl::StatusOr<api::Client> asker = api::Client::Create(agent().url());
    if (!client.ok() || !asker.ok()) return seen;
    std::jthread asking;
    const auto read =
        client->Stream("/v1/queries?name=version", kTestDeadline, [&](std::string_view line) {
          const Json query = Json::parse(line);
          if (query["type"] == "hello") {
            asking = std::jthread([&asker] {
              EXPECT_TRUE(
                  asker->Call("POST", "/v1/queries", R"({"name": "version"})", kTestDeadline).ok());
            });
            return true;
          }
          const std::string target = "/v1/queries/" + query.value("id", "") + "/answer";
          seen = {std::string(line), RealAnswer({"POST", target, body, ""})};
          return false;
        });
    EXPECT_TRUE(read.ok()) << read.status();
    return seen;
  }
  // Describes the check of a service while it is held, and saves the explanation of that service.
  std::string DescribeOwnCheck(const ApiExample& example) {
    std::string described;
    absl::StatusOr<api::Client> holder = api::Client::Create(agent().url());
    if (!holder.ok()) return described;
    const auto while_held = [&](std::string_view /*line*/) {
      described = Send(example);
      explanation_ = Send({"GET", "/v1/services/shop/why", "", ""});
      return false;
    };
    const auto read =
        holder->Stream("PUT", "/v1/services/shop:8080?hold=1",
                       R"({"status": "down", "reason": "no db"})", kTestDeadline, while_held);
    EXPECT_TRUE(read.ok()) << read.status();
    return described;
  }
  std::string RealAnswer(const ApiExample& example) {
    if (example.target == "/v1/services/shop:8080/check") return DescribeOwnCheck(example);
    if (example.target == "/v1/services/shop/why") return explanation_;
    if (example.target == "/v1/events") return FirstEvent(example.target);
    if (example.target == "/v1/queries?name=version") return AnswerAQuery("{}").first;
    if (example.target == "/v1/queries/7-52/answer") return AnswerAQuery(example.body).second;
    return Send(example);
  }
  std::string Send(const ApiExample& example) {
    std::string body = absl::StrReplaceAll(example.body, {{"10.0.1.1", "127.0.7."}});
    if (body.find("3-118") != std::string::npos) {
      body = absl::StrReplaceAll(body, {{"3-118", IdOfUserEvent()}});
    }
    absl::StatusOr<api::Client> client = api::Client::Create(agent().url());
    if (!client.ok()) return std::string(client.status().message());
    const absl::StatusOr<api::Response> answer =
        client->Call(example.method, example.target, body, kTestDeadline);
    EXPECT_TRUE(answer.ok() && answer->status == 200);
    return answer.ok() ? answer->body : std::string(answer.status().message());
  }

  Cluster cluster_{"local", kFailOnlyKilled};
  std::string explanation_;
};

TEST_F(ApiExamples, TheReferenceHasAllFieldsOfEventsAndErrors) {
  const Reference reference;
  absl::StatusOr<api::Client> client = api::Client::Create(agent().url());
  ASSERT_OK(client.status());
  RealAnswer({"PUT", "/v1/services/web:8080", "{}", ""});
  RealAnswer({"POST", "/v1/user-events",
              R"({"name": "a", "key": "b", "retain": true, "payload_base64": "/w=="})", ""});
  std::set<std::string> types;
  const auto read =
      client->Stream("/v1/events?from_start=1", kTestDeadline, [&](std::string_view line) {
        const Json event = Json::parse(line);
        const std::string type = event.value("type", "");
        const char* const section = type == "hello"  ? "hello"
                                    : type == "user" ? "user-event"
                                                     : "event";
        EXPECT_EQ(reference.Lacking(section, event), "");
        types.insert(type);
        return !types.contains("user") || !types.contains("service.up");
      });
  EXPECT_TRUE(read.ok()) << read.status();
  EXPECT_TRUE(types.contains("member.failed") && types.contains("user"));

  const absl::StatusOr<api::Response> error =
      client->Call("GET", "/v1/members/x", "", kTestDeadline);
  ASSERT_OK(error.status());
  EXPECT_EQ(error->status, 404);
  EXPECT_EQ(reference.Lacking("error", Json::parse(error->body)), "");
}

TIMING_TEST_F(ApiExamples, AreReal, kDiskStall) {
  const std::vector<ApiExample> examples = ReadApiExamples("src/manual/api-examples.md");
  const Reference reference;
  ASSERT_GT(examples.size(), 20u);
  for (const ApiExample& example : examples) {
    SCOPED_TRACE(example.method + " " + example.target);
    const std::string real = RealAnswer(example);
    if (!example.target.starts_with("/v1")) {  // texts: all lines begin like these
      const std::vector<std::string> lines =
          absl::StrSplit(example.answer, '\n', absl::SkipEmpty());
      for (const std::string& line : lines) {
        EXPECT_NE(real.find("\n" + line.substr(0, line.find(' ') + 1)), std::string::npos) << line;
      }
      continue;
    }
    const Json shown_json = Json::parse(example.answer, nullptr, false);
    const Json real_json = Json::parse(real, nullptr, false);
    ASSERT_TRUE(shown_json.is_structured()) << example.answer;
    ASSERT_TRUE(real_json.is_structured()) << real;
    EXPECT_EQ(Invented(shown_json, real_json), "");
    // The OpenAPI standard defines these fields, and tests/js/openapi checks them against it.
    if (example.target == "/v1/openapi.json") continue;
    EXPECT_EQ(reference.Lacking(reference.SectionOf(example), real_json), "");
  }
  EXPECT_EQ(agent().WaitExit(), 0) << "the last request is the leave";
}

}  // namespace
}  // namespace muster::e2e
