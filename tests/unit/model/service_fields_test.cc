#include "src/model/service_fields.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "src/api/schema/services.h"
#include "src/member/services/service_file.h"
#include "src/model/json.h"

namespace muster::model {
namespace {

// Returns a valid, non-default value for each attribute.
Json Examples() {
  return {{"address", "10.1.0.2"},
          {"check", "https:/"},
          {"check_host", "web.test"},
          {"check_ca", "/ca.pem"},
          {"check_insecure", true},
          {"check_status", "204"},
          {"check_timeout", "3s"},
          {"every", "5000000us"},
          {"failures", 7},
          {"start_period", "300000000us"},
          {"weight", 9}};
}

// The values that remain after a copy into the struct T.
template <typename T>
Json KeptBy(const Json& values) {
  T value;
  ReadJson(values, &value);
  return ToJson(value);
}

TEST(ServiceFieldsTest, EachFieldHasAUniqueKeyAndRoundTripsThroughJson) {
  for (const ServiceField& field : ServiceFields()) {
    EXPECT_EQ(std::ranges::count(ServiceFields(), field.key, &ServiceField::key), 1) << field.key;
    const std::string key = field.json_key();
    ASSERT_TRUE(Examples().contains(key)) << "add an example for " << key;
    const Json one = {{key, Examples()[key]}};
    ServiceAttributes attributes;
    EXPECT_TRUE(ReadServiceFields(one, CheckSource::kApi, &attributes).ok()) << key;
    EXPECT_EQ(DumpJson(WriteServiceFields(attributes)), DumpJson(one));
    EXPECT_EQ(field.is_switch(), one[key].is_boolean()) << key;
  }
}

TEST(ServiceFieldsTest, TheStartPeriodIsAtMostADay) {
  const auto is_valid = [](const char* text) {
    ServiceAttributes attributes;
    return ReadServiceFields({{"start_period", text}}, CheckSource::kApi, &attributes).ok();
  };
  for (const char* text : {"", "0s", "24h"}) EXPECT_TRUE(is_valid(text)) << text;
  for (const char* text : {"-1s", "86401s", "90"}) EXPECT_FALSE(is_valid(text)) << text;
}

TEST(ServiceFieldsTest, WritesATimeoutThatOlderVersionsRead) {
  const ServiceAttributes attributes = {.check_options = {.timeout = "1m0s"}};
  EXPECT_EQ(DumpJson(WriteServiceFields(attributes)), R"({"check_timeout":"60000000us"})");
}

// Both structs are copied by name, so a missing field would silently lose its value.
TEST(ServiceFieldsTest, TheRequestAndTheSavedEntryMatchTheTable) {
  const Json request = KeptBy<api::ServiceRequest>(Examples());
  const Json saved = KeptBy<member::SavedServices::Entry>(Examples());
  for (const ServiceField& field : ServiceFields()) {
    const std::string key = field.json_key();
    const bool is_in_api = field.setters != ServiceField::kConfigAndRun;
    EXPECT_EQ(request.contains(key), is_in_api) << key;
    EXPECT_EQ(saved.contains(key), is_in_api && key != "every") << key;  // saved as every_ms
  }
}

}  // namespace
}  // namespace muster::model
