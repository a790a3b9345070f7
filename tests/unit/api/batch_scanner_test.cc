#include "src/api/requests/batch_scanner.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "src/api/schema/json.h"
#include "src/api/schema/shared_limits.h"

namespace muster::api {
namespace {

// If the scanner accepts the body, the general parser must find the same events.
bool ScansLikeTheParser(const std::string& body) {
  const auto scanned = ScanBatch(body);
  if (!scanned) return false;
  const auto parsed = ReadRequest<BatchRequest>(body);
  EXPECT_TRUE(parsed.ok() && ToJson(parsed->events) == ToJson(*scanned)) << body;
  return true;
}

TEST(BatchScannerTest, AgreesWithTheGeneralParserAfterAnyChangeOfOneByte) {
  const std::string body = R"({"events": [{"name":"a","payload":"\"\\\/\b\f\n\r\t)"
                           "\xe2\x82\xac"
                           R"(","key":"","retain":true}, )"
                           R"({"retain":false,"name":"b","payload_base64":"","name":"c"}]} )";
  EXPECT_TRUE(ScansLikeTheParser(body));
  for (size_t at = 0; at < body.size(); ++at) {
    ScansLikeTheParser(body.substr(0, at));
    ScansLikeTheParser(std::string(body).erase(at, 1));
    for (int byte = 0; byte < 256; ++byte) {
      ScansLikeTheParser(std::string(body).replace(at, 1, 1, static_cast<char>(byte)));
    }
  }
}

TEST(BatchScannerTest, LeavesOtherBodiesToTheGeneralParser) {
  const auto scan = [](const std::string& list) {
    return ScanBatch(R"({"events":[)" + list + "]}").has_value();
  };
  for (const char* list : {"", "{}", R"({"key":"k"})", R"({"name":1})", R"({"name":"\u0061"})",
                           R"({"name":"a",})", R"({"name":"a"},)", R"({"name":"a","key":null})"}) {
    EXPECT_FALSE(scan(list)) << list;
  }
  std::string full = R"({"name":"a"})";
  for (size_t i = 1; i < kBatchEventsMax; ++i) full += R"(,{"name":"a"})";
  EXPECT_TRUE(scan(full));
  EXPECT_FALSE(scan(full + R"(,{"name":"a"})"));
}

}  // namespace
}  // namespace muster::api
