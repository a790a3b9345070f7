#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "src/member/queries/query_texts.h"

namespace muster::member {
namespace {

TEST(CheckReports, TimestampsAreEncodedRelativeToTheSendTime) {
  const TimePoint sent = TimePoint::FromMicros(50'000'000);
  const TimePoint received = TimePoint::FromMicros(900'000'000);
  model::CheckReport report;
  report.key = {"", 80, *model::ParseServiceIp("10.0.0.7")};
  report.failure = {.at = sent - Duration::Seconds(3), .reason = "HTTP status 503"};
  const auto read = DecodeCheckReports(EncodeCheckReports({report}, sent), received);
  ASSERT_TRUE(read && read->size() == 1);
  EXPECT_EQ(read->front().key, report.key);
  EXPECT_EQ(read->front().failure.at, received - Duration::Seconds(3));
  EXPECT_EQ(read->front().checked_at, TimePoint());
}

TEST(CheckReports, TheLargestReportsOfAHostAreTruncatedToFitOneResponse) {
  const std::string text(model::CheckFailure::kTextBytesMax, 'x');
  model::CheckReport report;
  report.check = text;
  report.failure = {{}, text, text, text, std::string(model::CheckFailure::kOutputBytesMax, 'y')};
  const std::string data = EncodeCheckReports(std::vector(64, report), TimePoint());
  EXPECT_LE(data.size(), core::asking::kQueryBytesMax);
  EXPECT_EQ(DecodeCheckReports(data, TimePoint())->size(), 20U);
}

}  // namespace
}  // namespace muster::member
