#include "src/member/services/service_file.h"

#include <gtest/gtest.h>

#include <string>

#include "src/base/error.h"
#include "tests/testing/temp_folder.h"

namespace muster::member {
namespace {

class ServiceFileTest : public testing::Test {
 protected:
  static SavedServices One(const std::string& name) {
    return {17, false, {{name, 80, "api", "tcp", 2000, "down", "exit code 1", -5, {{"a", "b"}}}}};
  }
  absl::StatusOr<SavedServices> Read() const { return ReadServices(folder_.path()); }

  const TempFolder folder_;
};

TEST_F(ServiceFileTest, KeepsTheLastVersion) {
  EXPECT_TRUE(Read()->services.empty()) << "there is no file";
  for (const char* name : {"a", "b"}) ASSERT_TRUE(WriteServices(folder_.path(), One(name))().ok());
  ASSERT_TRUE(Read().ok()) << Read().status();
  EXPECT_EQ(model::DumpJson(model::ToJson(*Read())), model::DumpJson(model::ToJson(One("b"))));
}

TEST_F(ServiceFileTest, DamageIsAnError) {
  for (const std::string text : {"", "{", "[]", "{}", R"({"x":3})"}) {
    const std::string path = folder_.Write("services.json", text);
    EXPECT_EQ(Error::Of(Read().status()).fact, path + " is damaged") << text;
  }
}

TEST_F(ServiceFileTest, FieldsOfALaterVersionAreKept) {
  folder_.Write("services.json",
                R"({"format":2,"saved_us":1,"services":[{"name":"a","port":80,"weight":{"x":3},)"
                R"("status":"up"}]})");
  absl::StatusOr<SavedServices> saved = Read();
  ASSERT_TRUE(saved.ok()) << saved.status();
  ASSERT_EQ(saved->services.size(), 1u);
  EXPECT_EQ(saved->services[0].port, 80);
  saved->services[0].status = "down";
  saved->services.push_back(One("b").services[0]);
  saved->unread = {R"({"name":"c","port":"all"})"};
  ASSERT_TRUE(WriteServices(folder_.path(), *saved)().ok());
  const std::string text = folder_.Read("services.json");
  for (const char* part :
       {R"({"name":"a","port":80,"weight":{"x":3},"status":"down",)",
        R"({"name":"b","port":80,"owner":"api")", R"(,{"name":"c","port":"all"}])"}) {
    EXPECT_NE(text.find(part), std::string::npos) << text;
  }
}

}  // namespace
}  // namespace muster::member
