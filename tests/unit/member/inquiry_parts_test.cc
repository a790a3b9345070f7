#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "src/core/asking/port.h"
#include "src/member/queries/inquiries.h"
#include "src/member/queries/inquiry_messages.h"

namespace muster::member {
namespace {

using core::Evidence;
using core::PingPath;

constexpr TimePoint kAsked = TimePoint::FromMicros(100'000'000);
constexpr HostId kSubject = {0xabcdef0123456789, 7};

Evidence Example() {
  Evidence evidence;
  evidence.subject = kSubject;
  evidence.is_accuser = true;
  evidence.end = Evidence::End::kFailed;
  evidence.tcp = Evidence::Tcp::kRefused;
  evidence.began = kAsked - Duration::Seconds(9);
  evidence.last_try = kAsked - Duration::Millis(4250);
  evidence.last_answer = kAsked - Duration::Seconds(10);
  evidence.pings = 14;
  evidence.streams = 4;
  evidence.votes = {3, 1, 2, 5};
  evidence.relays = {{{1, 0}, true}, {{2, 0}, false}};
  evidence.reached_by = {{3, 0}};
  return evidence;
}

TEST(InquiryMessagesTest, EvidenceArrivesAsItWasSent) {
  Evidence other = Example();
  other.subject = {9, 9};
  const std::string text = EvidenceText({Example(), other}, kSubject, kAsked);
  const TimePoint later = kAsked + Duration::Seconds(5);  // by the clock of another host
  const auto read = ParseEvidence(text, kSubject, later);
  ASSERT_TRUE(read) << text;
  ASSERT_EQ(read->size(), 1u) << "only that member's";
  const Evidence& evidence = read->front();
  EXPECT_EQ(evidence.subject, kSubject);
  EXPECT_EQ(later - evidence.began, Duration::Seconds(9));
  EXPECT_EQ(later - evidence.last_try, Duration::Millis(4250));
  EXPECT_EQ(evidence.ended, TimePoint()) << "not set";
  EXPECT_EQ(evidence.votes.missing, 5u);
  ASSERT_EQ(evidence.relays.size(), 2u);
  EXPECT_EQ(evidence.relays[0].id, (HostId{1, 0}));
  EXPECT_EQ(evidence.reached_by, std::vector<HostId>({{3, 0}}));
  EXPECT_EQ(EvidenceText(*read, kSubject, later), text);
}

TEST(InquiryMessagesTest, TheNewestRecordsFitIntoAnAnswer) {
  std::vector<Evidence> all(40, Example());
  all.back().pings = 99;
  const std::string text = EvidenceText(all, kSubject, kAsked);
  EXPECT_LE(text.size(), core::asking::kBodyBytesMax);
  const auto read = ParseEvidence(text, kSubject, kAsked);
  ASSERT_TRUE(read);
  EXPECT_GT(read->size(), 3u);
  EXPECT_EQ(read->front().pings, 99u);
}

TEST(InquiryMessagesTest, RefusesWhatIsNoEvidence) {
  const std::string good = EvidenceText({Example()}, kSubject, kAsked);
  EXPECT_TRUE(ParseEvidence("", kSubject, kAsked)->empty());
  for (size_t size = 1; size < good.size(); ++size) {
    EXPECT_FALSE(ParseEvidence(good.substr(0, size), kSubject, kAsked)) << size;
  }
  EXPECT_FALSE(ParseEvidence("on 00000000\n", kSubject, kAsked));
  EXPECT_FALSE(ParseEvidence("+" + good, kSubject, kAsked));
}

TEST(InquiryMessagesTest, Questions) {
  const auto why = ParseInquiry(ToText({Inquiry::Kind::kEvidence, kSubject}));
  ASSERT_TRUE(why);
  EXPECT_EQ(why->subject, kSubject);
  EXPECT_EQ(ParseInquiry(ToText(Inquiry()))->kind, Inquiry::Kind::kReach);
  for (const char* text : {"", "list", "why", "why 12", "reach ", "add KEY"}) {
    EXPECT_FALSE(ParseInquiry(text)) << text;
  }
  const auto reach = ParseReachAnswer(ToText(ReachAnswer{true, false, 1'795'176'000'000'000}));
  ASSERT_TRUE(reach);
  EXPECT_TRUE(reach->has_udp);
  EXPECT_FALSE(reach->has_tcp);
  EXPECT_EQ(reach->unix_us, 1'795'176'000'000'000);
  EXPECT_FALSE(ParseReachAnswer("1 0"));
  EXPECT_FALSE(ParseReachAnswer("1 2 3"));
}

TEST(PathTrialTest, APathFailsAfterThreePings) {
  std::vector<std::pair<PingPath, std::function<void(bool)>>> open;
  int done = 0;
  PathsFound found;
  const PathPing ping = [&open](const HostId&, PingPath path, std::function<void(bool)> ended) {
    open.emplace_back(path, std::move(ended));
    return absl::OkStatus();
  };
  TryPaths(ping, kSubject, [&](const PathsFound& result) {
    ++done;
    found = result;
  });
  int udp = 0, tcp = 0;
  while (!open.empty()) {
    const auto [path, ended] = std::exchange(open.back(), {});
    open.pop_back();
    ++(path == PingPath::kStream ? tcp : udp);
    ended(path == PingPath::kStream && tcp == 2);
  }
  EXPECT_EQ(udp, 3);
  EXPECT_EQ(tcp, 3);
  EXPECT_EQ(done, 1);
  EXPECT_FALSE(found.has_udp);
  EXPECT_TRUE(found.has_tcp);
}

TEST(PathTrialTest, AMemberThatCannotBePingedAnswersNothing) {
  int done = 0;
  TryPaths([](const HostId&, PingPath,
              const std::function<void(bool)>&) { return absl::NotFoundError("gone"); },
           kSubject, [&done](const PathsFound& found) { done += found.has_udp ? 0 : 1; });
  EXPECT_EQ(done, 1);
}

}  // namespace
}  // namespace muster::member
